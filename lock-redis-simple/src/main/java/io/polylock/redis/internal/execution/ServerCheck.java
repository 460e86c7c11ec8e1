// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.EvictionWarning;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Reads the version, the role and the eviction policy of a server before the first script, by one INFO. Locks need Redis 6.2.
 * Thread-safe.
 */
public final class ServerCheck {

    /** A server that does not reply to INFO must leave time for the script. */
    private static final Duration TIME_LIMIT = Duration.ofMillis(200);

    private static final Pattern VERSION = Pattern.compile("(?m)^redis_version:(([0-9]{1,4})\\.([0-9]{1,4})\\S*)");

    private final EvictionWarning eviction = new EvictionWarning();
    private volatile boolean done;

    /** Returns true until one check has ended. A server that is refused is checked again before each script. */
    public boolean isPending() {
        return !done;
    }

    /**
     * Checks the server.
     *
     * @throws LockBackendException if the server is too old or a writable replica, or expects TLS on a connection without TLS
     */
    public void run(ConnectionPool pool, Deadline deadline) {
        RedisConnection connection = pool.borrow(deadline);
        boolean answered = false;
        try {
            check(connection, pool.serverName(), deadline.within(TIME_LIMIT));
            answered = true;
        } catch (JedisException _) {
            // the script that follows reports the error
        } finally {
            if (answered) {
                pool.release(connection);
            } else {
                pool.discard(connection);
            }
        }
        if (!answered) {
            pool.failIfServerExpectsTls(deadline.within(TIME_LIMIT));
        }
    }

    private void check(RedisConnection connection, String serverName, Deadline deadline) {
        String info;
        try {
            info = ReplyValues.text(connection.exchange(new CommandArguments(Command.INFO), deadline));
        } catch (JedisException e) {
            if (e instanceof JedisDataException error && RedisErrors.isConnectionRejected(error)) {
                throw RedisErrors.refused(serverName, error);
            }
            done = true;
            if (e instanceof JedisDataException) {
                return; // INFO is not permitted
            }
            throw e;
        }
        Matcher version = VERSION.matcher(info);
        if (version.find() && isTooOld(version) && !supportsGetex(connection, deadline)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    serverName + " is Redis " + version.group(1) + ", which is too old: locks need Redis 6.2 or later");
        }
        if (info.contains("slave_read_only:0")) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    serverName
                            + " is a replica that accepts writes, which its master does not get; connect to the master");
        }
        done = true;
        eviction.check(serverName, info);
    }

    private static boolean isTooOld(Matcher version) {
        int major = Integer.parseInt(version.group(2));
        return major < 6 || (major == 6 && Integer.parseInt(version.group(3)) < 2);
    }

    /** Some managed services report an older version than they support. */
    private static boolean supportsGetex(RedisConnection connection, Deadline deadline) {
        try {
            var _ = connection.exchange(new CommandArguments(Command.GETEX), deadline);
            return true;
        } catch (JedisDataException error) {
            return !RedisErrors.isUnknownCommand(error);
        }
    }
}
