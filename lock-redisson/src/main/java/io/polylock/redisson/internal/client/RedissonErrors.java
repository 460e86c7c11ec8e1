// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Causes;
import io.polylock.redissupport.internal.ConnectionErrors;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.ServerErrors;
import java.net.MalformedURLException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.redisson.RedissonShutdownException;
import org.redisson.client.RedisConnectionException;
import org.redisson.client.RedisException;
import org.redisson.client.RedisMovedException;
import org.redisson.client.RedisNoScriptException;
import org.redisson.client.RedisNodeNotFoundException;
import org.redisson.client.RedisOutOfMemoryException;
import org.redisson.client.RedisRedirectException;
import org.redisson.client.RedisResponseTimeoutException;
import org.redisson.client.RedisTimeoutException;
import org.redisson.client.RedisWrongPasswordException;
import org.redisson.client.WriteRedisConnectionException;

/** Converts failures of Redisson to exceptions with one sentence and the outcome of the request. */
public final class RedissonErrors {

    private static final ServerErrors SERVER_ERRORS = new ServerErrors(
            "the key of the lock, and ~polylock*",
            "&redisson_lock__channel:*",
            "+publish +spublish",
            "Redisson's sentinelServersConfig (redisson:file.yaml)");

    private RedissonErrors() {}

    /** Converts the failure of a request. */
    public static LockBackendException of(String serverName, Throwable failure) {
        return serverError(serverName, failure).orElseGet(() -> clientError(serverName, failure));
    }

    private static LockBackendException clientError(String serverName, Throwable failure) {
        Throwable cause = root(failure);
        if (cause instanceof RedissonShutdownException) {
            return unknown(serverName + ": its client was shut down during a request", cause);
        }
        if (isBeforeSending(failure)) {
            return noConnection(serverName, failure);
        }
        if (isMoved(failure) || cause instanceof RedisRedirectException) {
            return new LockBackendException(
                    Outcome.NOT_APPLIED, serverName + " is moving this lock to another master (MOVED)", cause);
        }
        if (cause instanceof RedisResponseTimeoutException) {
            return noAnswer(serverName, cause);
        }
        if (cause instanceof RedisNoScriptException) {
            return new LockBackendException(
                    Outcome.NOT_APPLIED, serverName + " does not have a lock script in its cache", cause);
        }
        if (cause.getClass() == RedisException.class) {
            return unknown(serverName + " answered with an error: " + firstPart(cause), cause);
        }
        return unknown(serverName + " was lost during a request (" + firstPart(cause) + ")", cause);
    }

    /** Corrects the outcome of a failure after the request was withdrawn. */
    public static LockBackendException notSent(String serverName, LockBackendException failure) {
        Throwable cause = root(failure);
        if (cause instanceof InterruptedException) {
            return RequestFailures.interrupted(serverName, cause);
        }
        if (cause instanceof RedissonShutdownException) {
            return shutDown(serverName);
        }
        return cause instanceof TimeoutException
                ? noFreeConnection(serverName, cause)
                : noConnection(serverName, failure);
    }

    public static LockBackendException noFreeConnection(String serverName, Throwable cause) {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "all connections to " + serverName + " are in use, or none can be made; give the client a larger pool",
                cause);
    }

    /** Converts a failure before the request was sent. */
    public static LockBackendException noConnection(String serverName, Throwable failure) {
        return serverError(serverName, failure).orElseGet(() -> connectionError(serverName, failure));
    }

    private static LockBackendException connectionError(String serverName, Throwable failure) {
        Throwable cause = root(failure);
        if (isWithoutConnection(cause)) {
            return noFreeConnection(serverName, cause);
        }
        if (isInvalidAddress(failure)) {
            return new LockBackendException(
                    Outcome.REFUSED,
                    "no connection to " + serverName + ": an address of its client is not redis://host:port");
        }
        return new LockBackendException(
                Causes.of(failure).has(NotSslRecordException.class) ? Outcome.REFUSED : Outcome.NOT_APPLIED,
                "no connection to " + serverName + ": " + reason(failure),
                cause);
    }

    /**
     * The exception for an attempt to connect that has not ended yet.
     *
     * @param last the failure of the previous attempt, which explains this one but does not decide its outcome
     */
    public static LockBackendException notConnectedInTime(String serverName, Throwable last) {
        LockBackendException before = noConnection(serverName, last);
        return new LockBackendException(Outcome.NOT_APPLIED, String.valueOf(before.getMessage()), before);
    }

    /**
     * True if Redisson could not parse the address of a server. Its exception is not passed on, because it quotes the address,
     * password included.
     */
    private static boolean isInvalidAddress(Throwable failure) {
        return Causes.of(failure).chain().stream()
                .anyMatch(each -> each instanceof MalformedURLException
                        || String.valueOf(each.getMessage()).startsWith("URLDecoder:"));
    }

    private static String reason(Throwable failure) {
        String remedy =
                "; for a connection without TLS, the URL must begin with redisson:// (in a file of Redisson: redis://)";
        if (Causes.of(failure).has(NotSslRecordException.class)) {
            return "it does not speak TLS" + remedy;
        }
        if (Causes.of(failure).has(SslHandshakeTimeoutException.class)) {
            return "it does not answer a TLS handshake" + remedy;
        }
        String text = firstPart(root(failure));
        return ConnectionErrors.reason(Causes.of(failure), text).orElse(text);
    }

    /** True if the server answered that the key is on another server. */
    public static boolean isMoved(Throwable failure) {
        return Causes.of(failure).chain().stream()
                .anyMatch(each -> each instanceof RedisMovedException
                        || String.valueOf(each.getMessage()).startsWith("MOVED redirection loop"));
    }

    /** The exception for such an answer if the client is not configured for a cluster. */
    public static LockBackendException clusterNode(String serverName) {
        return new LockBackendException(
                Outcome.REFUSED,
                serverName
                        + " is a node of a cluster, and this lock is on another node (MOVED): configure the cluster in a file of"
                        + " Redisson, as clusterServersConfig (redisson:file.yaml), or by Config.useClusterServers");
    }

    public static LockBackendException noAnswer(String serverName, Throwable cause) {
        return unknown(serverName + " did not answer in time", cause);
    }

    public static LockBackendException closedBeforeSending(String serverName, Throwable failure) {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "the backend of " + serverName + " was closed before the request was sent",
                root(failure));
    }

    public static LockBackendException shutDown(String serverName) {
        return new LockBackendException(
                Outcome.REFUSED, serverName + ": its client was shut down; close the lock manager before its client");
    }

    /** True if the server has answered with an error that it would also give to a repetition of the command. */
    public static boolean isRefusal(LockBackendException failure) {
        return failure.outcome() == Outcome.REFUSED
                || (failure.outcome() == Outcome.UNKNOWN
                        && failure.getCause() instanceof RedisException error
                        && error.getClass() == RedisException.class
                        && !serverMessage(error).matches("(?s)UNBLOCKED.*|.*(replica|slave) inst.*"));
    }

    /** Restores the interrupt of the thread, which the manager converts to an {@link InterruptedException}. */
    public static LockBackendException interrupted(String serverName, Throwable cause) {
        Thread.currentThread().interrupt();
        return unknown("interrupted while waiting for " + serverName, cause);
    }

    /** True if the server does not know the digest of a script, so that it has done nothing. */
    public static boolean isUnknownScript(LockBackendException failure) {
        return failure.getCause() instanceof RedisNoScriptException;
    }

    /** True if Redisson gave up before it wrote the request to its connection. */
    public static boolean isUnwritten(@Nullable Throwable cause) {
        return isTimeout(cause, "Command still hasn't been written");
    }

    /** True if the server has refused a request because it is a replica. */
    public static boolean isFromReplica(LockBackendException failure) {
        return failure.getCause() instanceof RedisException error
                && Set.of("READONLY", "MASTERDOWN").contains(ServerErrors.code(serverMessage(error)));
    }

    /** True if Redisson has stopped waiting for a connection of its pool. */
    public static boolean isWithoutConnection(@Nullable Throwable cause) {
        return !(cause instanceof RedisResponseTimeoutException) && isTimeout(cause, "Unable to acquire connection");
    }

    private static boolean isTimeout(@Nullable Throwable cause, String beginning) {
        return cause instanceof RedisTimeoutException
                && String.valueOf(cause.getMessage()).startsWith(beginning);
    }

    /** True if a request was written to a connection and not answered. */
    public static boolean isMissingAnswer(LockBackendException failure) {
        return failure.getCause() instanceof RedisResponseTimeoutException
                || failure.getCause() instanceof TimeoutException;
    }

    private static LockBackendException unknown(String what, Throwable cause) {
        return new LockBackendException(Outcome.UNKNOWN, what + "; whether it was applied is unknown", cause);
    }

    /** The exception for an error of the server, which may be anywhere in the chain of causes. */
    private static Optional<LockBackendException> serverError(String serverName, Throwable failure) {
        return Causes.of(failure).chain().stream()
                .filter(RedisException.class::isInstance)
                .flatMap(error -> explain(serverName, error).stream())
                .findFirst();
    }

    private static Optional<LockBackendException> explain(String serverName, Throwable error) {
        return SERVER_ERRORS
                .meaning(serverMessage(error))
                .map(known -> quotesSecrets(error)
                        ? new LockBackendException(known.outcome(), serverName + " " + known.words())
                        : new LockBackendException(known.outcome(), serverName + " " + known.words(), error));
    }

    /** True if the message contains arguments of a command, as after a failed AUTH and for an unknown command. */
    private static boolean quotesSecrets(Throwable error) {
        return error instanceof RedisWrongPasswordException
                || String.valueOf(error.getMessage()).contains("args beginning with");
    }

    /** True if a request failed because it got no connection. A request that failed while it was written may have arrived. */
    private static boolean isBeforeSending(Throwable failure) {
        for (Throwable each : Causes.of(failure).chain()) {
            if (each instanceof WriteRedisConnectionException) {
                return false;
            }
            if (each.getClass() == RedisConnectionException.class
                    || each instanceof RedisNodeNotFoundException
                    || isWithoutConnection(each)
                    || isUnwritten(each)) {
                return true;
            }
        }
        return false;
    }

    /** The first part of a message. The rest is the whole command, owner tokens included. */
    private static String firstPart(Throwable failure) {
        String message = failure.getMessage();
        return message == null ? failure.getClass().getSimpleName() : message.split("\\. |, with args ", 2)[0];
    }

    private static Throwable root(Throwable failure) {
        return Causes.of(failure).root();
    }

    /** The part of a message that comes from the server. Redisson appends the channel and the command, and cuts off the code OOM. */
    private static String serverMessage(Throwable error) {
        return (error instanceof RedisOutOfMemoryException ? "OOM " : "")
                + String.valueOf(error.getMessage()).split("\\. channel: |params: ", 2)[0];
    }
}
