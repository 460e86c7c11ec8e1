// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.micrometer.observation.Observation;
import io.polylock.LockTimeoutException;
import io.polylock.spring.IfLocked;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.method.LockedMethod;
import io.polylock.spring.internal.support.LockThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;

/** The wait of one {@link Locked} call for its locks: its deadline, its observation, and the meaning of its end. */
public final class LockWait {

    private static final Log LOG = LogFactory.getLog(Locked.class);

    private final LockedCall call;
    private final LockedMethod method;
    private final Set<String> names;
    private final Attempts attempts;
    private final Observation observation;
    private final long startNanos = System.nanoTime();

    /** Starts the wait. The parent is the observation of the caller, if the thread does not know it. */
    public LockWait(LockedCall call, Optional<Observation> parent) {
        this.call = call;
        this.method = call.method();
        this.names = call.names();
        this.attempts = call.attempts();
        this.observation = Observation.createNotStarted("polylock.wait", call.observationRegistry());
        if (!observation.isNoop()) {
            observation
                    .contextualName("lock " + method.name())
                    .lowCardinalityKeyValue("lock", method.name())
                    .lowCardinalityKeyValue("outcome", "cancelled")
                    .highCardinalityKeyValue("lock.names", String.join(", ", names));
        }
        parent.ifPresent(observation::parentObservation);
        observation.start();
    }

    /** Returns the rest of the wait, or zero. */
    public Duration remaining() {
        Duration remaining = method.waitFor().minusNanos(System.nanoTime() - startNanos);
        return remaining.isNegative() ? Duration.ZERO : remaining;
    }

    /** Completes when the work of earlier calls under the same leases has ended, or fails at the deadline. */
    CompletableFuture<Void> after(Stream<CompletableFuture<?>> earlierWork) {
        CompletableFuture<Void> end = HeldLocks.endOf(earlierWork);
        return LockThreads.endWithin(end, remaining()).thenRun(() -> {
            if (!end.isDone()) {
                throw new LockTimeoutException(
                        names.iterator().next(),
                        method.waitFor(),
                        Optional.empty(),
                        Optional.of("the asynchronous work of an earlier call of the same caller"));
            }
        });
    }

    void acquired() {
        end("acquired");
    }

    void cancelled() {
        end("cancelled");
    }

    /** Returns if the call is to be skipped after this failure, and throws it otherwise. */
    void skipOrThrow(RuntimeException failure) {
        if (failure instanceof LockTimeoutException taken && method.ifLocked() == IfLocked.SKIP) {
            Optional<Throwable> hidden = attempts.failureHiddenBy(taken.lockName());
            if (hidden.isEmpty()) {
                LOG.debug(method + " is skipped: " + failure.getMessage());
                end("skipped");
                return;
            }
            failure.addSuppressed(new IllegalStateException(
                    method + " is not skipped, because its previous run has failed", hidden.get()));
        }
        if (!(failure instanceof LockTimeoutException)) {
            attempts.failed(failure); // The next attempt may meet the grant whose answer this one has missed.
        }
        observation.error(failure);
        end(failure instanceof LockTimeoutException ? "timeout" : "failed");
        throw failure instanceof LockTimeoutException timeout ? call.translate(timeout) : failure;
    }

    private void end(String outcome) {
        observation.lowCardinalityKeyValue("outcome", outcome).stop();
    }
}
