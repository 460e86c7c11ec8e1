// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.spi.Deadline;
import java.util.Optional;
import redis.clients.jedis.BuilderFactory;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.CommandObject;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/** Reads a setting of a server. Many servers forbid that, so a refusal is no error and leaves the other connections alone. */
record SettingQuery(String name) {

    Optional<String> on(ConnectionPool pool, Deadline deadline) {
        RedisConnection connection;
        try {
            connection = pool.borrow(deadline);
        } catch (LockBackendException noConnection) {
            return Optional.empty();
        }
        Optional<String> value;
        try {
            value = valueIn(connection.exchange(command(), deadline));
        } catch (JedisDataException forbidden) {
            value = Optional.empty();
        } catch (RuntimeException closedOrIgnoredByAProxy) {
            pool.discard(connection);
            return Optional.empty();
        }
        pool.release(connection);
        return value;
    }

    /** Waits with the timeouts of the client. */
    Optional<String> through(UnifiedJedis client) {
        try {
            return valueIn(client.executeCommand(new CommandObject<>(command(), BuilderFactory.RAW_OBJECT)));
        } catch (JedisException forbidden) {
            return Optional.empty();
        }
    }

    private CommandArguments command() {
        return new CommandArguments(Command.CONFIG).addObjects("GET", name);
    }

    private Optional<String> valueIn(Object reply) {
        return Optional.ofNullable(BuilderFactory.STRING_MAP.build(reply).get(name));
    }
}
