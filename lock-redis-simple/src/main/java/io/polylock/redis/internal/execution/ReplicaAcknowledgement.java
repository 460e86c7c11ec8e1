// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.spi.Deadline;
import java.time.Duration;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * The number of replicas that must acknowledge a grant or a renewal before it counts. Immutable.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/commands/wait/">WAIT</a>.
 *
 * @param count the number of replicas, 0 if none must, or a negative number for all that keep up
 * @param within the maximum time to wait for them
 */
public record ReplicaAcknowledgement(int count, Duration within) {

    /** The least time between the end of the WAIT and the deadline, so that the reply to the WAIT arrives in time. */
    private static final long LEAST_MARGIN_MILLIS = 5;

    boolean isAutomatic() {
        return count < 0;
    }

    /**
     * Waits until a fixed number of replicas have acknowledged all writes of the connection.
     *
     * @throws LockBackendException with an unknown outcome if they did not in time, because a replica without the write may become
     *     the master
     */
    void await(RedisConnection connection, Deadline deadline, String serverName) {
        long left = deadline.remainingMillis();
        long millis = Math.min(within.toMillis(), left - Math.max(LEAST_MARGIN_MILLIS, left / 8));
        if (millis <= 0) {
            throw unknown(serverName, "there was no time left for any of " + count + " replicas to acknowledge it");
        }
        if (!connection.connection().isConnected()) {
            // Jedis would connect again, and a new connection has no writes to wait for
            throw unknown(serverName, "its connection was closed before a replica acknowledged it");
        }
        Object reply;
        try {
            reply = connection.exchange(
                    new CommandArguments(Command.WAIT).addObjects(count).addObjects(millis), deadline);
        } catch (JedisDataException e) {
            if (!String.valueOf(e.getMessage()).startsWith("NOPERM")) {
                throw new JedisConnectionException("the WAIT for replicas failed: " + e.getMessage(), e);
            }
            throw new LockBackendException(
                    Outcome.UNKNOWN, serverName + " applied it, but does not wait for replicas: " + e.getMessage(), e);
        }
        if (!(reply instanceof Long acknowledged && acknowledged >= count)) {
            throw unknown(
                    serverName,
                    reply + " of " + count + " replicas acknowledged it within " + millis
                            + " ms (if they lag, raise replicasWithin and the timeout of requests)");
        }
    }

    private static LockBackendException unknown(String serverName, String what) {
        return new LockBackendException(
                Outcome.UNKNOWN,
                serverName + " applied it, but " + what + "; whether it would survive a failover is unknown");
    }
}
