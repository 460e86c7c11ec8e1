// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** The questions to the {@link Arbiter} about one master. Concurrent requests share a question. Thread-safe. */
final class Confirmations {

    /** The time for which a denial stands. */
    static final Duration DENIAL = Duration.ofMillis(200);

    private static final Duration TIME_LIMIT = Duration.ofSeconds(2);

    private final BackendThreads threads;
    private final Predicate<Deadline> arbiter;
    private final ExpiringFlag wasJustDenied;
    private volatile Optional<Question> last = Optional.empty();
    private volatile boolean isInDoubt;
    private volatile String reason = "";

    private record Question(long startNanos, CompletableFuture<Boolean> answer) {}

    Confirmations(BackendThreads threads, Predicate<Deadline> arbiter) {
        this.threads = threads;
        this.arbiter = arbiter;
        this.wasJustDenied = new ExpiringFlag(threads.clock());
    }

    /** Returns true from a denial until the next confirmation. */
    boolean isInDoubt() {
        return isInDoubt;
    }

    boolean wasJustDenied() {
        return isInDoubt && wasJustDenied.isSet();
    }

    /** The end of a message: why the last question had no answer, or an empty text. */
    String reason() {
        return reason;
    }

    void inheritFrom(Confirmations former) {
        isInDoubt = former.isInDoubt;
    }

    /** Returns whether the arbiter confirms the master in answer to a question that began no earlier than a given time. */
    boolean confirmedSince(long nanos, Deadline deadline) {
        return threads.await(questionSince(nanos), threads.remaining(deadline)).orElse(false);
    }

    /** The question has its own thread and time limit, so that a request in a hurry puts no master in doubt. */
    private CompletableFuture<Boolean> questionSince(long nanos) {
        Question question = new Question(threads.clock().nanoTime(), new CompletableFuture<>());
        synchronized (this) {
            if (last.isPresent() && last.get().startNanos - nanos >= 0) {
                return last.get().answer;
            }
            last = Optional.of(question);
        }
        if (!threads.tryExecute("arbiter", () -> ask(question))) {
            question.answer.complete(false);
        }
        return question.answer;
    }

    private void ask(Question question) {
        boolean confirms = false;
        try {
            confirms = arbiter.test(threads.deadlineIn(TIME_LIMIT));
            reason = "";
        } catch (RuntimeException noAnswer) {
            reason = noAnswer instanceof LockBackendException ? " (" + noAnswer.getMessage() + ")" : "";
            SafeLog.log(Level.DEBUG, "a question for the current master failed", noAnswer);
        } finally {
            if (last.orElseThrow().startNanos == question.startNanos) {
                wasJustDenied.setFor(DENIAL);
                isInDoubt = !confirms;
            }
            question.answer.complete(confirms);
        }
    }
}
