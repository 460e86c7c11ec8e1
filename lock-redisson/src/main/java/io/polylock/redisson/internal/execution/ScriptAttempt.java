// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.RedissonInternals.Sent;
import io.polylock.redisson.internal.client.ScriptRequest;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * A script that was sent and waits for its answer. A reply goes to the {@link ReplyHandler}. A failure is final, except in two cases
 * in which the server has certainly not run the script, so that a new attempt follows:
 *
 * <ul>
 *   <li>The server does not know the digest. The new attempt sends the text of the script.
 *   <li>The network thread was too busy to write the request, and Redisson gave up, maybe long before the deadline. The new attempt
 *       sends the digest again.
 * </ul>
 */
final class ScriptAttempt {

    /** Few, because a request that cannot be written although the network threads are free has a connection that is down. */
    private static final int MOST_ATTEMPTS = 4;

    /** The time that a repeated request needs, so that Redisson can still report that it was not written either. */
    private static final Duration LEAST_TIME = RedissonInternals.TIMER_DELAY.multipliedBy(2);

    private final ScriptExecutor executor;
    private final RedissonInternals internals;
    private final Sent sent;
    private final Supplier<ScriptRequest> asText;
    private final int number;

    /** Decides whether a reply ends its request, or the request needs another round trip. */
    interface ReplyHandler {

        /** Gets the attempt that the server has answered, which need not be the first. */
        ScriptProgress handle(Sent answered, Object reply);
    }

    private ScriptAttempt(
            ScriptExecutor executor,
            RedissonInternals internals,
            Sent sent,
            Supplier<ScriptRequest> asText,
            int number) {
        this.executor = executor;
        this.internals = internals;
        this.sent = sent;
        this.asText = asText;
        this.number = number;
    }

    /** @param asText the request that is sent if the server does not know the digest */
    static ScriptAttempt first(
            ScriptExecutor executor, RedissonInternals internals, Sent sent, Supplier<ScriptRequest> asText) {
        return new ScriptAttempt(executor, internals, sent, asText, 1);
    }

    /** Returns at once. The next step of the result waits for the answer. */
    ScriptProgress.Waiting expectReply(ReplyHandler handler) {
        return new ScriptProgress.Waiting(sent.reply(), () -> awaitAnswer(handler));
    }

    private ScriptProgress awaitAnswer(ReplyHandler handler) {
        Object reply;
        try {
            reply = executor.reply(sent);
        } catch (LockBackendException failure) {
            ScriptAttempt next = new ScriptAttempt(executor, internals, sendAgainOrThrow(failure), asText, number + 1);
            return next.expectReply(handler);
        }
        return handler.handle(sent, reply);
    }

    private Sent sendAgainOrThrow(LockBackendException failure) {
        if (number == MOST_ATTEMPTS) {
            throw failure;
        }
        ScriptRequest request = sent.request();
        if (RedissonErrors.isUnknownScript(failure)) {
            return internals.sendText(asText.get());
        }
        if (RedissonErrors.isUnwritten(failure.getCause()) && canWriteAgain(request)) {
            return internals.sendDigest(request);
        }
        throw failure;
    }

    /** Waits until the network threads are free. Returns false if too little time is left then. */
    private boolean canWriteAgain(ScriptRequest request) {
        Deadline latest = request.deadline().plus(LEAST_TIME.negated());
        return executor.awaitNetworkThreads(request, latest) && !latest.hasPassed() && !internals.isShutDown();
    }
}
