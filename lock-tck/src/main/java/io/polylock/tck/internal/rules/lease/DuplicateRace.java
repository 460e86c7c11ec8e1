// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Lets copies of a holder's request race with one release and with the successor. Without a proxy this finds most requests that have
 * two steps, because the end of a TTL rarely falls between two steps on a fast store.
 */
final class DuplicateRace {

    private static final int ROUNDS = 60;
    private static final int COPIES = 6;

    /** The time in which the threads of a round are started, so that they send their copies together. */
    private static final Duration START_DELAY = Duration.ofMillis(4);

    private final RuleGroup rule;
    private final LockBackend holder;
    private final LockBackend other;

    DuplicateRace(RuleGroup rule, LockBackend holder, LockBackend other) {
        this.rule = rule;
        this.holder = holder;
        this.other = other;
    }

    /**
     * Runs the races.
     *
     * @param copy sends one copy of the holder's request
     * @param check checks the lock of the successor, which has the TTL {@link TestTime#LONG_TTL}
     */
    void run(Consumer<LockRequest> copy, Consumer<LockRequest> check) {
        for (int round = 0; round < ROUNDS; round++) {
            LockRequest late = rule.environment().request(rule.environment().newLockName(), TestTime.LONG_TTL);
            rule.grantWithinTtl(holder, late);
            long created = rule.time().nanos();
            List<WorkerThread<LockRequest>> copies = Stream.generate(
                            () -> rule.threads().start(() -> {
                                awaitStart(created);
                                copy.accept(late);
                                return late;
                            }))
                    .limit(COPIES)
                    .toList();
            LockRequest successor = rule.environment().request(late.name().value(), TestTime.LONG_TTL);

            awaitStart(created);
            release(late);
            boolean granted = RuleGroup.grantIfAnswered(other, successor).isPresent();

            copies.forEach(thread -> rule.threads().join(thread, TestTime.TIMEOUT));
            if (granted) {
                check.accept(successor);
            } else {
                release(late); // the first release may have lost a conflict with the copies
            }
        }
    }

    private void awaitStart(long createdNanos) {
        rule.time().elapse(START_DELAY.minus(rule.time().since(createdNanos)));
    }

    private void release(LockRequest late) {
        Object _ = RuleGroup.ownershipIfAnswered(() -> other.release(late));
    }
}
