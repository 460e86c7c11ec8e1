// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.spring.IfLocked;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.method.LockedMethod;
import io.polylock.spring.internal.method.ResultKind;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * The attempts of one call, which a retry or a new subscription repeats. It keeps their failure, because {@link IfLocked#SKIP} would
 * otherwise end the next attempt without an exception. Thread-safe.
 */
public final class Attempts {

    /** A later subscription is not a retry, but a new run, as those of a reactive scheduled method. */
    private static final Duration LONGEST_PAUSE_OF_A_SUBSCRIBER = Duration.ofMinutes(1);

    private final LockedMethod method;

    /** Whether an attempt must free its lock after a failure, because the next one would not wait for the minimum hold. */
    private final boolean freesAfterFailure;

    private volatile Optional<Throwable> failure = Optional.empty();
    private volatile long failedNanos;

    private Attempts(LockedMethod method, BooleanSupplier retriesOutsideOfLock) {
        this.method = method;
        this.freesAfterFailure = method.ifLocked() == IfLocked.SKIP && retriesOutsideOfLock.getAsBoolean();
    }

    /** The copies of an invocation, with which retry advice proceeds, share its attributes. */
    public static Attempts of(
            LockedMethod method, ProxyMethodInvocation invocation, BooleanSupplier retriesOutsideOfLock) {
        if (invocation.getUserAttribute(Attempts.class.getName()) instanceof Attempts earlier) {
            return earlier;
        }
        Attempts first = new Attempts(method, retriesOutsideOfLock);
        invocation.setUserAttribute(Attempts.class.getName(), first);
        return first;
    }

    public void started() {
        failure = Optional.empty();
    }

    public void failed(Throwable cause) {
        failedNanos = System.nanoTime();
        failure = Optional.of(cause);
    }

    boolean hasFailed() {
        return failure.isPresent();
    }

    /** The transaction of the caller has dropped the work of the attempt. */
    public void notCommitted() {
        if (failure.isEmpty() && method.ifLocked() == IfLocked.SKIP) {
            failed(new IllegalStateException("the transaction of the caller did not commit"));
        }
    }

    /** Removes the minimum hold of a failed attempt for its retry, or records that it stays. May wait for the store. */
    void beforeRelease(LockManager manager, Lease lease, LockSettings settings, long acquiredNanos) {
        if (method.ifLocked() != IfLocked.SKIP || settings.minHold().isZero()) {
            return;
        }
        failure.ifPresent(cause -> {
            if (freesAfterFailure) {
                settings.removeMinHold(manager, lease);
            } else {
                method.failedHolds().add(lease.lockName(), cause, acquiredNanos, settings.minHold());
            }
        });
    }

    /** Returns the failure that the caller would not see if this attempt were skipped because of that lock. */
    Optional<Throwable> failureHiddenBy(String takenLock) {
        boolean isReactive = method.resultKind() == ResultKind.MONO || method.resultKind() == ResultKind.FLUX;
        return failure.filter(cause ->
                        !isReactive || System.nanoTime() - failedNanos < LONGEST_PAUSE_OF_A_SUBSCRIBER.toNanos())
                .or(() -> method.failedHolds().failureOf(takenLock));
    }
}
