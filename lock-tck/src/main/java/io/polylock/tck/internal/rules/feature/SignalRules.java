// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.SignalCounter;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** SIG: release signals and subscriptions. */
@BackendRule
public abstract class SignalRules extends RuleGroup {

    @Test
    @DisplayName(
            "SIG-1 MUST signal a release that happens after the subscription was confirmed, and nothing after the subscription ended")
    void sig1_signalsAReleaseAfterTheConfirmation() {
        LockBackend backend = environment().backend();
        ReleaseSignals signals = environment().feature(backend, ReleaseSignals.class);
        SignalCounter counter = new SignalCounter();
        LockBackend other = environment().backend();
        LockRequest owner = acquire(environment().backend(), environment().newLockName(), TestTime.LONG_TTL);
        Subscription subscription = signals.watch(owner.name(), counter, TestTime.TIMEOUT);
        try (subscription) {
            long confirmed = time().nanos();
            assertSignalsRelease(backend, counter, owner, other::release);
            time().requireWithin(confirmed, time().ttl());
        }

        int before = counter.signals.get();
        LockRequest next = acquire(backend, owner.name().value(), TestTime.LONG_TTL);
        assertHeld(backend.release(next));
        time().elapse(Duration.ofMillis(100));
        assertEquals(before, counter.signals.get(), "signals after the subscription ended");
    }

    @Test
    @DisplayName(
            "SIG-2 MUST signal a release to another client than the one that released the lock, if another one has a subscription")
    @SuppressWarnings("ReferenceEquality")
    void sig2_signalsToAnotherClient() {
        LockBackend one = environment().backend();
        LockBackend two = environment().backend();
        SignalCounter first = new SignalCounter();
        SignalCounter second = new SignalCounter();
        LockName name = new LockName(environment().newLockName());
        try (Subscription here =
                        environment().feature(one, ReleaseSignals.class).watch(name, first, TestTime.TIMEOUT);
                Subscription there =
                        environment().feature(two, ReleaseSignals.class).watch(name, second, TestTime.TIMEOUT)) {
            assertTrue(here != there, "two clients have the same subscription");
            for (int round = 1; round <= 6; round++) {
                LockBackend releaser = round % 3 == 0 ? two : one;
                LockBackend waiting = round % 3 == 0 ? one : two;
                SignalCounter other = round % 3 == 0 ? first : second;
                LockRequest owner = acquire(releaser, name.value(), TestTime.LONG_TTL);
                int before = askUntilQuiet(waiting, other, name.value());
                assertHeld(releaser.release(owner));
                time().eventually(
                                "the other client receives a signal",
                                TestTime.TIMEOUT,
                                () -> other.signals.get() > before);
            }
        }
    }

    @Test
    @DisplayName("SIG-3 MUST end exactly one subscription when it is closed, once or twice, and continue the others")
    @SuppressWarnings("ReferenceEquality")
    void sig3_endsOneSubscriptionOnly() {
        LockBackend backend = environment().backend();
        ReleaseSignals signals = environment().feature(backend, ReleaseSignals.class);
        SignalCounter ended = new SignalCounter();
        SignalCounter continued = new SignalCounter();
        SignalCounter forOtherLock = new SignalCounter();
        LockName name = new LockName(environment().newLockName());
        LockRequest another = acquire(environment().backend(), environment().newLockName(), TestTime.LONG_TTL);
        Subscription first = signals.watch(name, ended, TestTime.TIMEOUT);
        try (Subscription third = signals.watch(another.name(), forOtherLock, TestTime.TIMEOUT);
                Subscription second = signals.watch(name, continued, TestTime.TIMEOUT)) {
            assertTrue(first != second && second != third, "two calls returned the same subscription");
            first.close();
            first.close();
            int before = 0;
            LockBackend other = environment().backend();
            for (int round = 0; round <= 3; round++) {
                LockRequest owner = acquire(other, name.value(), TestTime.LONG_TTL);
                int earlier = askUntilQuiet(backend, continued, name.value());
                assertHeld(other.release(owner));
                time().eventually(
                                "the other subscription receives a signal",
                                TestTime.TIMEOUT,
                                () -> continued.signals.get() > earlier);
                // a signal that was sent before the subscription ended may arrive during the first round
                before = round == 0 ? ended.signals.get() : before;
            }
            assertEquals(before, ended.signals.get(), "signals after the subscription ended");
            assertSignalsRelease(backend, forOtherLock, another, other::release);
        }
        first.close();
    }

    @Test
    @BreaksStore
    @DisplayName(
            "SIG-4 MUST NOT return from the call that subscribes without the store's confirmation: the call fails within its timeout and leaves nothing behind")
    void sig4_subscribesOnlyWithAConfirmation() {
        LockBackend backend = environment().backend();
        ReleaseSignals signals = environment().feature(backend, ReleaseSignals.class);
        LockBackend other = environment().backend();
        SignalCounter counter = new SignalCounter();
        Duration bound = Duration.ofMillis(500);
        LockRequest owner = acquire(other, environment().newLockName(), TestTime.LONG_TTL);

        environment().faults().pause();
        try {
            failureWithin(bound, () -> signals.watch(owner.name(), counter, bound));
        } finally {
            environment().faults().resume();
        }

        assertHeld(other.release(owner));
        time().elapse(Duration.ofMillis(100));
        assertEquals(0, counter.signals.get(), "signals for a subscription that failed");
    }

    @Test
    @DisplayName(
            "SIG-5 MUST signal the release of a lock whatever its name is: 255 code points, upper-case letters, characters beyond ASCII")
    void sig5_signalsUnderEveryName() {
        LockBackend releaser = environment().backend();
        LockBackend subscriber = environment().backend();
        ReleaseSignals signals = environment().feature(subscriber, ReleaseSignals.class);
        String unique = environment().newLockName();
        String longest = unique + "x".repeat(254 - unique.length());
        Map<LockRequest, SignalCounter> counters = new LinkedHashMap<>();
        for (String name : List.of(
                unique + "UPPER",
                unique + "upper",
                unique + "\u00e9\u0130\u00df \"'",
                longest + "a",
                longest + "b",
                unique + "\uD83D\uDD12".repeat(255 - unique.length()))) {
            counters.put(acquire(releaser, name, TestTime.LONG_TTL), new SignalCounter());
        }
        List<Subscription> open = new ArrayList<>();
        try {
            counters.forEach((owner, counter) -> open.add(signals.watch(owner.name(), counter, TestTime.TIMEOUT)));
            counters.forEach((owner, counter) -> assertSignalsRelease(subscriber, counter, owner, releaser::release));
        } finally {
            open.forEach(Subscription::close);
        }
    }
}
