// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.MongoExecutionTimeoutException;
import com.mongodb.MongoSecurityException;
import com.mongodb.MongoTimeoutException;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import java.io.IOException;
import java.util.Set;
import java.util.regex.Pattern;

/** Translates the exceptions of the driver. */
final class Failures {

    /** Ends the message of a write that was sent and not confirmed in time. */
    static final String LAG = "; if the cause is replication lag, raise the manager's answerWithin above that lag";

    static final int NAMESPACE_NOT_FOUND = 26;

    private static final int UNAUTHORIZED = 13;
    private static final int AUTHENTICATION_FAILED = 18;
    private static final int ILLEGAL_OPERATION = 20;
    private static final int SHARD_KEY_NOT_FOUND = 61;
    private static final int DOCUMENT_VALIDATION_FAILURE = 121;
    private static final int COMMAND_NOT_SUPPORTED_ON_VIEW = 166;
    private static final int MECHANISM_UNAVAILABLE = 334;
    private static final int USER_WRITES_BLOCKED = 371;
    private static final int ATLAS_ERROR = 8000;
    private static final int DUPLICATE_KEY = 11000;
    private static final int SHARD_KEY_UPDATE_WITHOUT_FULL_KEY = 31025;
    private static final int NO_CHANGE_STREAMS = 40573;
    private static final int UNKNOWN_FIELD_OF_FIND_AND_MODIFY = 51177;
    private static final int BAD_VALUE = 2;
    private static final int COMMAND_NOT_FOUND = 59;
    private static final int COMMAND_NOT_SUPPORTED = 115;
    private static final int NOT_IN_STABLE_API = 323;

    /** The errors of a check that cannot run. */
    static final Set<Integer> NOT_OFFERED =
            Set.of(BAD_VALUE, UNAUTHORIZED, COMMAND_NOT_FOUND, COMMAND_NOT_SUPPORTED, NOT_IN_STABLE_API, ATLAS_ERROR);

    /** The driver ends each search for a server with a timeout. Only its message shows a server that has failed in another way. */
    private static final Pattern FAILED_SERVER = Pattern.compile("exception=\\{(?!(?:(?!address=).)*TimeoutException)");

    private Failures() {}

    /**
     * A step-down keeps the outcome of its request, because the server also reports it after a write.
     *
     * @param otherwise the outcome unless the error says that nothing was changed
     */
    static LockBackendException of(MongoException failure, Outcome otherwise, String serverName) {
        if (failure.getCause() instanceof MongoSecurityException login) {
            return of(login, otherwise, serverName); // a login in the background has failed and cleared the pool
        }
        int code = code(failure);
        if (failure instanceof MongoSecurityException
                && (code == AUTHENTICATION_FAILED || code == MECHANISM_UNAVAILABLE || code == ATLAS_ERROR)) {
            return refused(
                    "the login for " + serverName + " failed; check the user, the password and authSource, which is the"
                            + " database of the user and often admin");
        }
        if (code == SHARD_KEY_NOT_FOUND
                || code == SHARD_KEY_UPDATE_WITHOUT_FULL_KEY
                || (code == ILLEGAL_OPERATION
                        && String.valueOf(failure.getMessage()).contains("shard key"))) {
            return refused(serverName + " has a shard key that a grant changes; shard it by _id or not at all");
        }
        return switch (code) {
            // These messages of the server may repeat the command, with its owner token.
            case UNAUTHORIZED ->
                refused("the client lacks a privilege on " + serverName
                        + "; log in as a user with the role readWrite on its database");
            case DOCUMENT_VALIDATION_FAILURE, COMMAND_NOT_SUPPORTED_ON_VIEW ->
                refused(serverName + " is a view or has a validator; use a collection only for locks");
            case UNKNOWN_FIELD_OF_FIND_AND_MODIFY ->
                refused("the server of " + serverName + " is too old; use MongoDB 7.0 or newer");
            case NO_CHANGE_STREAMS -> refused(serverName + " has no change stream, which needs a replica set");
            case USER_WRITES_BLOCKED, DUPLICATE_KEY -> failed(Outcome.NOT_APPLIED, failure, serverName);
            default -> failed(otherwise, failure, serverName);
        };
    }

    /** The code of the server's error, or 0. */
    static int code(MongoException failure) {
        Throwable reason = failure instanceof MongoSecurityException ? failure.getCause() : failure;
        return reason instanceof MongoCommandException error ? error.getErrorCode() : 0;
    }

    private static LockBackendException refused(String message) {
        return new LockBackendException(Outcome.REFUSED, message);
    }

    private static LockBackendException failed(Outcome outcome, MongoException failure, String serverName) {
        String reason = failure instanceof MongoCommandException error ? error.getErrorMessage() : failure.getMessage();
        boolean isLate = failure instanceof MongoTimeoutException || failure instanceof MongoExecutionTimeoutException;
        if (failure instanceof MongoTimeoutException
                && failure.getSuppressed().length == 0
                && FAILED_SERVER.matcher(String.valueOf(reason)).find()) {
            failure.addSuppressed(new IOException("a server has refused the connection or answered with an error"));
        }
        String remedy = isLate && outcome == Outcome.UNKNOWN ? LAG : "";
        return new LockBackendException(outcome, "a request to " + serverName + " failed: " + reason + remedy, failure);
    }
}
