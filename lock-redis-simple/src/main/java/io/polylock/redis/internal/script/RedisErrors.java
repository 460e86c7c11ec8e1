// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Causes;
import io.polylock.redissupport.internal.ConnectionErrors;
import io.polylock.redissupport.internal.ServerErrors;
import io.polylock.redissupport.internal.master.MasterAddress;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.exceptions.JedisValidationException;

/** Translates errors of Redis and Jedis into exceptions with a one-sentence message and the outcome of the request. */
public final class RedisErrors {

    private static final ServerErrors SERVER_ERRORS = new ServerErrors(
            "the keys of locks, which begin with their prefix, and ~polylock*",
            "&polylock:*",
            "+get +getex",
            "redis+sentinel://host:port/service");

    private static final String OTHER_NODE =
            "is a node of a cluster and keeps this lock, or a part of it, on another node:"
                    + " open the cluster by redis+cluster://host:port, or rediss+cluster:// for TLS";

    private static final String SPLIT_BY_PREPROCESSOR =
            "gets the keys of a lock in different slots from the client's key"
                    + " preprocessor: give its prefix a hash tag, such as {shop}:, or use a client without one, or a URL";

    private RedisErrors() {}

    /** An error while a connection was opened. Nothing of the request was sent. */
    public static LockBackendException noConnection(String serverName, Throwable cause) {
        Optional<LockBackendException> known =
                find(cause, JedisDataException.class).flatMap(error -> known(serverName, error));
        if (known.isPresent()) {
            return known.get();
        }
        Optional<JedisValidationException> setting = find(cause, JedisValidationException.class);
        if (setting.isPresent()) {
            return failure(
                    Outcome.REFUSED,
                    "no connection to " + serverName + ": the given client has an invalid setting: "
                            + setting.get().getMessage(),
                    cause);
        }
        String text = String.valueOf(causes(cause).root().getMessage());
        if (text.contains("multiple hash slots") || text.contains("same hashslot")) {
            return failure(Outcome.REFUSED, serverName + " " + SPLIT_BY_PREPROCESSOR, cause);
        }
        String reason = TlsErrors.reason(cause)
                .or(() -> ConnectionErrors.reason(causes(cause), text))
                .orElse(text);
        Outcome outcome = TlsErrors.isWithoutTls(cause) ? Outcome.REFUSED : Outcome.NOT_APPLIED;
        return failure(outcome, "no connection to " + serverName + ": " + reason, cause);
    }

    /** An error that the server sent as its reply. */
    public static LockBackendException refused(String serverName, JedisDataException error) {
        return known(serverName, error)
                .orElseGet(() ->
                        failure(Outcome.UNKNOWN, serverName + " answered with an error: " + error.getMessage(), error));
    }

    /** An error after the request may have been sent. */
    public static LockBackendException noAnswer(String serverName, Throwable cause) {
        String problem = isTimeout(cause)
                ? " did not answer in time"
                : " was lost during a request (" + causes(cause).root().getMessage() + ")";
        return failure(Outcome.UNKNOWN, serverName + problem + "; whether it was applied is unknown", cause);
    }

    /** Refused, because a closed client cannot be opened again. */
    public static LockBackendException closed(Throwable cause) {
        return new LockBackendException(Outcome.REFUSED, "the given Redis client is closed", cause);
    }

    public static LockBackendException allInUse(String serverName) {
        return new LockBackendException(Outcome.NOT_APPLIED, inUse(serverName));
    }

    public static LockBackendException allInUse(String serverName, Throwable cause) {
        return new LockBackendException(Outcome.NOT_APPLIED, inUse(serverName), cause);
    }

    public static LockBackendException queuedTooLong(String serverName) {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "the connections to " + serverName
                        + " were in use, or not yet open, until the time for the answer was over; nothing was sent");
    }

    private static String inUse(String serverName) {
        return "all connections to " + serverName + " are in use; give the client a larger pool";
    }

    /** Returns whether the error concerns the server, so that other connections to it would get it too. */
    public static boolean concernsServer(LockBackendException failure) {
        if (failure.getCause() instanceof MasterAddress.UnconfirmedMaster) {
            return true;
        }
        return failure.getCause() instanceof JedisDataException error
                && (List.of("READONLY", "MASTERDOWN", "LOADING", "NOAUTH", "WRONGPASS")
                                .contains(code(error))
                        || isConnectionRejected(error)
                        || String.valueOf(error.getMessage()).startsWith("ERR Protocol error"));
    }

    /** Returns whether the server has closed a new connection with this error, without reading from it. */
    public static boolean isConnectionRejected(JedisDataException error) {
        return String.valueOf(error.getMessage()).startsWith(ServerErrors.TOO_MANY_CLIENTS)
                || code(error).equals("DENIED");
    }

    /** Returns whether a node has only some of the keys, because their slot is being moved. Nothing was applied. */
    public static boolean isSlotMoving(LockBackendException failure) {
        return failure.getCause() instanceof JedisDataException error
                && code(error).equals("TRYAGAIN");
    }

    /** Returns whether a node of a cluster cannot serve now, but it or another node soon may. Nothing was applied. */
    public static boolean isOutOfService(LockBackendException failure) {
        return failure.getCause() instanceof JedisDataException error
                && List.of("CLUSTERDOWN", "LOADING", "READONLY", "MASTERDOWN").contains(code(error));
    }

    /** Returns whether the server does not have a command, because of its version. */
    public static boolean isUnknownCommand(JedisDataException error) {
        return String.valueOf(error.getMessage()).startsWith("ERR unknown command");
    }

    public static boolean isTimeout(Throwable failure) {
        Throwable root = causes(failure).root();
        return root instanceof SocketTimeoutException || root instanceof TimeoutException;
    }

    private static Optional<LockBackendException> known(String serverName, JedisDataException error) {
        String message = String.valueOf(error.getMessage());
        if (List.of("CROSSSLOT", "MOVED", "ASK").contains(code(error))) {
            return Optional.of(
                    failure(Outcome.REFUSED, serverName + " " + OTHER_NODE + " (" + code(error) + ")", error));
        }
        if (message.contains("Unknown Redis command called from")) {
            String words = " does not support a command that locks need: it must be Redis 6.2 or later";
            return Optional.of(failure(Outcome.REFUSED, serverName + words, error));
        }
        return SERVER_ERRORS
                .meaning(message)
                .map(known -> failure(known.outcome(), serverName + " " + known.words(), error));
    }

    private static String code(JedisDataException error) {
        return ServerErrors.code(String.valueOf(error.getMessage()));
    }

    /** Drops the cause if the server repeats the arguments of the command in it, because they may contain a password. */
    private static LockBackendException failure(Outcome outcome, String message, Throwable cause) {
        for (Throwable each : causes(cause).chain()) {
            if (String.valueOf(each.getMessage()).contains("args beginning with")) {
                return new LockBackendException(outcome, withoutArguments(message));
            }
        }
        return new LockBackendException(outcome, withoutArguments(message), cause);
    }

    private static String withoutArguments(String message) {
        int arguments = message.indexOf(", with args beginning with");
        return arguments < 0 ? message : message.substring(0, arguments);
    }

    /** The first exception of a type among an exception and its causes. */
    public static <T extends Throwable> Optional<T> find(Throwable failure, Class<T> type) {
        return causes(failure).find(type);
    }

    static Causes causes(Throwable failure) {
        return Causes.of(failure, RedisErrors::causeOf);
    }

    /**
     * Jedis attaches the cause as a suppressed exception after several attempts or addresses. A failure to return the broken
     * connection to its pool is suppressed too, but is no cause.
     */
    private static Optional<Throwable> causeOf(Throwable failure) {
        return Optional.ofNullable(failure.getCause())
                .or(() -> Arrays.stream(failure.getSuppressed())
                        .filter(each -> failure instanceof JedisException
                                && !String.valueOf(each.getMessage()).startsWith("Could not return"))
                        .findFirst());
    }
}
