// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.failure;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.LockRequest;
import io.polylock.tck.FaultInjector.HeldMessage;
import io.polylock.tck.FaultInjector.Way;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.Optional;

/** A request of which one message is held on its way to the store. Used by one thread. */
final class DelayedRequest {

    /** The time that the store needs for a message whose answer no client waits for. */
    static final Duration DELIVERY_TIME = Duration.ofMillis(100);

    private final RuleGroup rule;
    private final Way connection;
    private final RequestKind kind;
    private final WorkerThread<Object> sender;
    private int number;
    private HeldMessage message;

    private DelayedRequest(RuleGroup rule, Way connection, RequestKind kind, LockRequest request, int number) {
        this.rule = rule;
        this.connection = connection;
        this.kind = kind;
        this.number = number;
        this.message = connection.holdMessage(number);
        this.sender = rule.threads().start(() -> {
            try {
                return kind.send(connection.backend(), request);
            } catch (LockBackendException failure) {
                return failure;
            }
        });
    }

    /** Sends a request, and waits until its message with this number is held. Empty if the request has ended with fewer messages. */
    static Optional<DelayedRequest> send(
            RuleGroup rule, Way connection, RequestKind kind, LockRequest request, int number) {
        long sent = rule.time().nanos();
        DelayedRequest delayed = new DelayedRequest(rule, connection, kind, request, number);
        if (delayed.awaitMessage()) {
            return Optional.of(delayed);
        }
        if (delayed.result() instanceof LockBackendException failure) {
            if (failure.outcome() != Outcome.REFUSED && request.answerWithin().compareTo(TestTime.TIMEOUT) < 0) {
                throw new TooLateException("a request with a short timeout failed: " + failure.getMessage());
            }
            rule.time().requireNoTimeout(failure, sent, request.answerWithin());
            rule.time().requireNoTimeout(failure, sent, request.ttl());
            throw failure;
        }
        return Optional.empty();
    }

    /** Delivers the message, and holds the next one. Returns false if the request has ended instead. */
    boolean holdNextMessage() {
        number++;
        message = connection.holdMessage(1);
        return awaitMessage();
    }

    private boolean awaitMessage() {
        rule.time()
                .eventually(kind + " is sent", TestTime.TIMEOUT.multipliedBy(2), () -> message.isSent() || hasEnded());
        boolean held = message.isSent();
        if (!held) {
            connection.letGo();
        }
        return held;
    }

    private boolean hasEnded() {
        return sender.result().isDone();
    }

    /** Waits for the end of the request, and returns its answer or its {@link LockBackendException}. */
    Object result() {
        return rule.threads().join(sender, TestTime.TIMEOUT.multipliedBy(2));
    }

    /** Breaks the connection of the client. The message stays held. */
    void disconnectClient() {
        message.disconnectClient();
    }

    /** Delivers the message, and waits until the store has processed it and the request has ended. */
    void deliver() {
        boolean endedBefore = hasEnded();
        connection.letGo();
        if (endedBefore || result() instanceof LockBackendException) {
            rule.time().elapse(DELIVERY_TIME);
        }
    }

    /** Names the message, as in "message 2 (DEL) of a release". */
    @Override
    public String toString() {
        return "message " + number
                + message.command().map(word -> " (" + word + ")").orElse("") + " of " + kind;
    }
}
