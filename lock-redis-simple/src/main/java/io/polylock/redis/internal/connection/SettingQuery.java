// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.spi.Deadline;
import java.util.Map;
import redis.clients.jedis.BuilderFactory;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.CommandObject;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/** Reads settings of a server. Many servers forbid that, so a refusal is no error and leaves the other connections alone. */
public record SettingQuery(String pattern) {

    public Map<String, String> on(ConnectionPool pool, Deadline deadline) {
        RedisConnection connection;
        try {
            connection = pool.borrow(deadline);
        } catch (LockBackendException noConnection) {
            return Map.of();
        }
        Map<String, String> value;
        try {
            value = valuesIn(connection.exchange(command(), deadline));
        } catch (JedisDataException forbidden) {
            value = Map.of();
        } catch (RuntimeException closedOrIgnoredByAProxy) {
            pool.discard(connection);
            return Map.of();
        }
        pool.release(connection);
        return value;
    }

    /** Waits with the timeouts of the client. */
    public Map<String, String> through(UnifiedJedis client) {
        try {
            return valuesIn(client.executeCommand(new CommandObject<>(command(), BuilderFactory.RAW_OBJECT)));
        } catch (JedisException forbidden) {
            return Map.of();
        }
    }

    private CommandArguments command() {
        return new CommandArguments(Command.CONFIG).addObjects("GET", pattern);
    }

    private Map<String, String> valuesIn(Object reply) {
        return BuilderFactory.STRING_MAP.build(reply);
    }
}
