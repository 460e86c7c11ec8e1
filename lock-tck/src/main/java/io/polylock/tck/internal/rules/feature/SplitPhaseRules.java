// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.SplitPhase;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** SPL: requests whose answers are read later. */
@BackendRule
@SuppressWarnings("deprecation") // SplitPhase keeps working for the programs that call it.
public abstract class SplitPhaseRules extends RuleGroup {

    private static <T> T answer(SplitPhase.Pending<T> pending) {
        return pending.answer(TestTime.TIMEOUT).orElseThrow();
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "SPL-1 MUST give each request its own answer, the one that the operation would return, in whatever order the answers are read")
    void spl1_givesEachRequestItsAnswer() {
        LockBackend backend = environment().backend();
        SplitPhase split = environment().feature(backend, SplitPhase.class);
        LockRequest held = acquire(backend, freeLock(backend), TestTime.LONG_TTL);
        LockRequest free = environment().request(freeLock(backend), TestTime.LONG_TTL);
        LockRequest otherOwner = environment().request(held.name().value(), TestTime.LONG_TTL);

        SplitPhase.Pending<Acquisition> granted = split.tryAcquire(free);
        SplitPhase.Pending<Acquisition> contended = split.tryAcquire(otherOwner);
        SplitPhase.Pending<Ownership> otherOwners = split.renew(otherOwner);
        SplitPhase.Pending<Ownership> own = split.renew(held);

        assertHeld(answer(own));
        assertEquals(Ownership.OTHER_OWNER, answer(otherOwners));
        assertContended(answer(contended));
        assertGranted(answer(granted));
        assertHeld(answer(split.release(free)));
        assertEquals(Ownership.ABSENT, answer(split.release(free)));
        assertHeld(backend.release(held));
    }

    @Test
    @BreaksStore
    @DisplayName(
            "SPL-2 MUST NOT wait for the answer when it sends a request, and MUST NOT lose an answer that arrives after its caller stopped waiting")
    void spl2_sendsWithoutWaiting() {
        LockBackend backend = environment().backend();
        SplitPhase split = environment().feature(backend, SplitPhase.class);
        LockRequest owner = environment()
                .request(environment().newLockName(), TestTime.LONG_TTL)
                .withAnswerWithin(Duration.ofSeconds(10));
        assertGranted(answer(split.tryAcquire(owner)));
        environment().faults().pause();
        SplitPhase.Pending<Ownership> pending;
        try {
            long start = time().nanos();
            pending = assertDoesNotThrow(() -> split.renew(owner), "sending a renewal to a store that hangs");
            Optional<Ownership> none = pending.answer(Duration.ZERO);
            Optional<Ownership> still = pending.answer(Duration.ofMillis(20));
            Duration took = time().since(start);
            assertTrue(
                    took.compareTo(Duration.ofSeconds(5)) < 0,
                    "sending the request and reading the answer twice took " + took);
            assertEquals(List.of(Optional.empty(), Optional.empty()), List.of(none, still));
        } finally {
            environment().faults().resume();
        }

        assertHeld(pending.answer(Duration.ofSeconds(10)).orElseThrow());
        assertHeld(backend.release(owner));
    }

    @Test
    @BreaksStore
    @DisplayName(
            "SPL-3 MUST fail within its timeout, as the operation does, if no answer arrives, and MUST NOT give the late answer to another request")
    void spl3_failsWithinItsTimeLimit() {
        LockBackend backend = environment().backend();
        SplitPhase split = environment().feature(backend, SplitPhase.class);
        LockRequest owner = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        Duration bound = Duration.ofMillis(300);
        environment().faults().pause();
        try {
            SplitPhase.Pending<Ownership> pending = split.renew(owner.withAnswerWithin(bound));
            Outcome outcome = failureWithin(bound, () -> pending.answer(Duration.ofMinutes(1)))
                    .outcome();
            assertEquals(Outcome.UNKNOWN, outcome);
        } finally {
            environment().faults().resume();
        }

        List<Ownership> answers = new ArrayList<>();
        LockRequest otherOwner = environment().request(owner.name().value(), TestTime.LONG_TTL);
        for (int i = 0; i < 10; i++) {
            answers.add(answer(split.renew(otherOwner)));
        }
        assertTrue(
                answers.stream().allMatch(Ownership.OTHER_OWNER::equals),
                () -> "the answers to another owner were " + answers);
        assertHeld(backend.release(owner));
    }
}
