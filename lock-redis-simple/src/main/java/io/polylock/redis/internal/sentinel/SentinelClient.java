// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.connection.ConnectionSettings;
import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.sentinel.Sentinel.Master;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.master.SentinelView;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;

/** Queries one sentinel about a service, and keeps the connection for the next query. Thread-safe. */
public final class SentinelClient implements Sentinel {

    private final String service;
    private final DirectConnectionPool pool;

    /**
     * Creates the object without connecting.
     *
     * @param service the name of the master in the configuration of the sentinel
     */
    public SentinelClient(Host address, String service, ConnectionSettings settings) {

        this.service = service;
        this.pool = new DirectConnectionPool("the sentinel at " + address, address, settings);
    }

    @Override
    public Master master(Deadline deadline) {
        // only the first command names the new master while the replicas are being reconfigured; only the second has
        // the epoch
        List<Object> replies = query(deadline, "GET-MASTER-ADDR-BY-NAME", "MASTER");
        return parse(replies.get(0), replies.get(1));
    }

    @Override
    public boolean hasQuorum(Deadline deadline) {
        try {
            return !query(deadline, "CKQUORUM").isEmpty();
        } catch (LockBackendException noQuorum) {
            return false;
        }
    }

    @Override
    public void close() {
        pool.close();
    }

    SentinelView view(Deadline deadline) {
        return new SentinelView(fields(query(deadline, "MASTER").getFirst()), mayReachQuorum(deadline));
    }

    /** A user without the permission for the question cannot know better. */
    private boolean mayReachQuorum(Deadline deadline) {
        try {
            return !query(deadline, "CKQUORUM").isEmpty();
        } catch (LockBackendException e) {
            return e.outcome() == Outcome.REFUSED;
        }
    }

    private List<Object> query(Deadline deadline, String... subcommands) {
        RedisConnection connection = pool.borrow(deadline);
        boolean answered = false;
        try {
            connection.setDeadline(deadline);
            for (String subcommand : subcommands) {
                connection.send(new CommandArguments(Command.SENTINEL)
                        .addObjects(subcommand)
                        .addObjects(service));
            }
            List<Object> replies = new ArrayList<>();
            while (replies.size() < subcommands.length) {
                replies.add(connection.receive());
            }
            answered = true;
            return replies;
        } catch (JedisDataException e) {
            throw String.valueOf(e.getMessage()).startsWith("ERR No such master")
                    ? new LockBackendException(
                            Outcome.REFUSED, pool.serverName() + " knows no master '" + service + "'", e)
                    : RedisErrors.refused(pool.serverName(), e);
        } catch (RuntimeException e) {
            if (!RedisErrors.isTimeout(e)) {
                pool.failIfServerExpectsTls(deadline);
            }
            throw RedisErrors.noConnection(pool.serverName(), e);
        } finally {
            if (answered) {
                pool.release(connection);
            } else {
                pool.discard(connection);
            }
        }
    }

    private static Map<String, String> fields(Object masterReply) {
        Map<String, String> fields = new HashMap<>();
        if (masterReply instanceof List<?> parts) {
            for (int i = 0; i + 1 < parts.size(); i += 2) {
                fields.put(ReplyValues.text(parts.get(i)), ReplyValues.text(parts.get(i + 1)));
            }
        }
        return fields;
    }

    private Master parse(Object addressReply, Object masterReply) {
        Map<String, String> fields = fields(masterReply);
        String epoch = fields.getOrDefault("config-epoch", "");
        if (addressReply instanceof List<?> parts && parts.size() == 2 && epoch.matches("[0-9]{1,18}")) {
            String port = ReplyValues.text(parts.get(1));
            if (port.matches("[0-9]{1,5}")) {
                return new Master(
                        new Host(ReplyValues.text(parts.get(0)), OptionalInt.of(Integer.parseInt(port))),
                        Long.parseLong(epoch));
            }
        }
        throw new LockBackendException(
                Outcome.NOT_APPLIED, pool.serverName() + " does not name the address of the master");
    }
}
