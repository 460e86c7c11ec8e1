// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.master.Masters;
import io.polylock.redissupport.internal.master.ServerFacts;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Reads the version and the role of a server before the first script, by one INFO. Locks need Redis 6.2. The check also finds a proxy, which
 * answers scripts but shows no master. Thread-safe.
 */
public final class ServerCheck {

    /** A server that does not reply to INFO must leave time for the script. */
    private static final Duration TIME_LIMIT = Duration.ofMillis(200);

    private static final Pattern VERSION = Pattern.compile("(?m)^redis_version:(([0-9]{1,4})\\.([0-9]{1,4})\\S*)");

    /** An operator may permit INFO later. */
    private static final Duration WHILE_HIDDEN = Duration.ofMinutes(10);

    private final Masters masters;
    private final ExpiringFlag wasJustChecked = new ExpiringFlag();
    private volatile boolean done;
    private volatile boolean isHidden;

    public ServerCheck(Masters masters) {
        this.masters = masters;
    }

    /** Returns true until one check has ended. A server that is refused is checked again before each script. */
    public boolean isPending() {
        return !done || (isHidden && wasJustChecked.trySetFor(WHILE_HIDDEN));
    }

    /** Returns whether the server has refused INFO, or has answered without the id of a master. */
    boolean isHidden() {
        return isHidden;
    }

    /**
     * Checks the server.
     *
     * @throws LockBackendException if the server is too old or a writable replica, or expects TLS on a connection without TLS
     */
    public void run(ConnectionPool pool, Deadline deadline) {
        Consumer<RedisConnection> info =
                connection -> check(connection, pool.serverName(), deadline.within(TIME_LIMIT));
        Ending first = attempt(pool, deadline, info);
        if (first != Ending.ANSWERED) {
            pool.failIfServerExpectsTls(deadline.within(TIME_LIMIT));
        }
        // A server that has just stopped closes connections too, but not only those with INFO.
        if (first == Ending.CLOSED
                && attempt(pool, deadline, connection -> runAScript(connection, deadline)) == Ending.ANSWERED
                && attempt(pool, deadline, info) == Ending.CLOSED) {
            ended(new ServerFacts(""));
        }
        done |= first == Ending.SILENT; // the check of each script does without this one
    }

    private enum Ending {
        ANSWERED,
        CLOSED,
        SILENT
    }

    private static Ending attempt(ConnectionPool pool, Deadline deadline, Consumer<RedisConnection> question) {
        RedisConnection connection = pool.borrow(deadline);
        Ending ending = Ending.SILENT;
        try {
            question.accept(connection);
            ending = Ending.ANSWERED;
        } catch (JedisException e) { // the script that follows reports the error
            ending = RedisErrors.isTimeout(e) ? Ending.SILENT : Ending.CLOSED;
        } finally {
            if (ending == Ending.ANSWERED) {
                pool.release(connection);
            } else {
                pool.discard(connection);
            }
        }
        return ending;
    }

    private static void runAScript(RedisConnection connection, Deadline deadline) {
        var _ = connection.exchange(ScriptCalls.nothing().byText(), deadline.within(TIME_LIMIT));
    }

    private void check(RedisConnection connection, String serverName, Deadline deadline) {
        String info = "";
        try {
            info = ReplyValues.text(connection.exchange(new CommandArguments(Command.INFO), deadline));
        } catch (JedisDataException error) {
            LockBackendException refusal = RedisErrors.refused(serverName, error);
            if (RedisErrors.concernsServer(refusal) || refusal.outcome() == Outcome.NOT_APPLIED) {
                throw refusal; // says nothing about INFO
            }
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
        ServerFacts facts = new ServerFacts(info);
        masters.checkSettings(facts, serverName);
        ended(facts);
    }

    private void ended(ServerFacts facts) {
        wasJustChecked.setFor(WHILE_HIDDEN);
        isHidden = facts.id().isEmpty();
        done = true;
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
