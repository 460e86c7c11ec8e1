// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.function.Consumer;

/** Lets a request of a holder race with its successor, at many moments around the end of the holder's TTL. */
final class ExpiryRace {

    private static final int ROUNDS = 70;

    /** The first moment, before the end of the TTL. */
    private static final Duration EARLIEST = Duration.ofNanos(1_500_000);

    /** The time between the first and the last moment. */
    private static final Duration WINDOW = Duration.ofNanos(3_500_000);

    private static final Duration POLL_INTERVAL = Duration.ofNanos(50_000);

    private final RuleGroup rule;
    private final LockBackend holder;
    private final LockBackend other;

    ExpiryRace(RuleGroup rule, LockBackend holder, LockBackend other) {
        this.rule = rule;
        this.holder = holder;
        this.other = other;
    }

    /**
     * Runs the races. Ends the attempt as too late if the holder's request was sent in time in only a few of them.
     *
     * @param lateRequest sends the request of the holder
     * @param check checks the lock of the successor, which has the TTL {@link TestTime#LONG_TTL}
     */
    void run(Consumer<LockRequest> lateRequest, Consumer<LockRequest> check) {
        TestTime time = rule.time();
        if (time.lag().isPositive()) {
            return; // The moment of the expiry is unknown. The other race and WAY-15 remain.
        }
        Duration ttl = time.scaled(Duration.ofMillis(10));
        int timely = 0;
        for (int round = 0; round < ROUNDS; round++) {
            LockRequest late = rule.environment().request(rule.environment().newLockName(), ttl);
            long start = time.nanos();
            try {
                rule.grantWithinTtl(holder, late);
            } catch (TooLateException noRace) {
                continue;
            }
            WorkerThread<LockRequest> next = rule.threads()
                    .start(() -> rule.acquireWhenFree(other, late.name().value(), TestTime.LONG_TTL, POLL_INTERVAL));
            Duration moment =
                    ttl.minus(EARLIEST).plus(WINDOW.multipliedBy(round).dividedBy(ROUNDS));
            time.elapse(moment.minus(time.since(start)));
            timely += time.since(start).compareTo(ttl.plus(WINDOW)) < 0 ? 1 : 0;

            lateRequest.accept(late);

            check.accept(rule.threads().join(next, TestTime.TIMEOUT));
        }
        if (timely < ROUNDS / 4) {
            throw new TooLateException("only " + timely + " of " + ROUNDS
                    + " requests were sent at the end of a TTL of " + TestTime.millis(ttl));
        }
    }
}
