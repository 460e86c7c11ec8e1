// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockEvent;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.LeaseKind;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class MinHoldTest {

    private static final Duration MIN_HOLD = Duration.ofSeconds(20);
    private static final Duration EARLY = Duration.ofSeconds(5);
    private static final Duration MILLISECOND = Duration.ofMillis(1);

    private final RecordingListener listener = new RecordingListener();

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture(listener);

    private final DistributedLock lock = engineFixture.lock.withMinHold(MIN_HOLD);

    private void advanceTo(Duration time) {
        engineFixture.clock.advance(time.minusNanos(engineFixture.clock.nanoTime()));
    }

    private void assertFreeFrom(Duration time) {
        advanceTo(time.minus(MILLISECOND));
        assertThat(engineFixture.holder()).isPresent();
        advanceTo(time);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLockThatIsReleasedEarlyIsFreeAtTheEndOfItsMinimumHold() {
        Lease lease = engineFixture.acquire(lock);
        advanceTo(EARLY);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(lease.isHeld()).isFalse();
        assertThat(engineFixture.backend.releases).isEmpty();
        assertFreeFrom(MIN_HOLD);
        assertThat(engineFixture.backend.releases).hasSize(1);
        assertThat(engineFixture.backend.renewals).isEmpty();
    }

    @Test
    void aLockThatIsReleasedLateIsFreeAtOnce() {
        Lease lease = engineFixture.acquire(lock);
        advanceTo(MIN_HOLD);
        assertThat(engineFixture.holder()).isPresent();
        lease.close();
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void theMinimumHoldIsCountedFromTheGrant() throws Exception {
        engineFixture.backend.onAcquire(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });
        engineFixture.run(() -> engineFixture.acquire(lock).release());
        assertFreeFrom(MIN_HOLD.plusSeconds(1));
    }

    @Test
    void aShorterTtlIsRaisedToTheMinimumHold() {
        engineFixture.acquire(engineFixture.lock.withMinHold(Duration.ofMinutes(2)));
        engineFixture.acquire(engineFixture.manager.lock("short").withMinHold(EARLY));
        assertThat(engineFixture.backend.acquires)
                .extracting(call -> call.request().ttl())
                .containsExactly(Duration.ofMinutes(2), EngineFixture.TTL);
    }

    @Test
    void aRenewalCoversOnlyTheRestOfTheMinimumHold() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withMinHold(Duration.ofMinutes(1)));
        engineFixture.clock.advance(Duration.ofMinutes(2));
        assertThat(lease.isHeld()).isTrue();
        assertThat(engineFixture.backend.renewals).allSatisfy(call -> {
            Duration rest = Duration.ofMinutes(1).minusNanos(call.atNanos());
            Duration expected = rest.compareTo(EngineFixture.TTL) > 0 ? rest : EngineFixture.TTL;
            assertThat(call.request().ttl()).isEqualTo(expected);
        });
        engineFixture.close();
        assertThat(engineFixture.holder().flatMap(Holder::remaining).orElse(Duration.ZERO))
                .isLessThanOrEqualTo(EngineFixture.TTL);
    }

    @Test
    void aRepeatedReleaseChangesNothing() {
        Lease lease = engineFixture.acquire(lock);
        lease.release();
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
        assertThatCode(lease::close).doesNotThrowAnyException();
        assertFreeFrom(MIN_HOLD);
        assertThat(engineFixture.backend.releases).hasSize(1);
        assertThat(listener.eventsOf(LockEvent.Released.class)).hasSize(1);
    }

    @Test
    void aReleaseDoesNotWaitForARenewalInFlight() throws Exception {
        DistributedLock longer = engineFixture.lock.withMinHold(EngineFixture.TTL);
        Lease lease = engineFixture.acquire(longer);
        engineFixture.backend.onRenew(step -> {
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            return step.get();
        });
        while (engineFixture.backend.renewals.isEmpty()) {
            engineFixture.clock.advance(Duration.ofMillis(100));
        }
        long before = engineFixture.clock.nanoTime();
        assertThat(engineFixture.run(lease::release)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.clock.nanoTime()).isEqualTo(before);
        assertFreeFrom(EngineFixture.TTL);
    }

    @Test
    void aWaitingCallOfTheSameManagerGetsTheLockAtTheEndOfTheMinimumHold() throws Exception {
        Lease lease = engineFixture.acquire(lock);
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(Duration.ofHours(1));
        advanceTo(EARLY);
        engineFixture.run(lease::release);
        advanceTo(MIN_HOLD.minus(MILLISECOND));
        assertThat(waiter).isNotDone();
        advanceTo(MIN_HOLD);
        assertThat(waiter).isCompleted();
    }

    @Test
    void aClosingManagerDoesNotWaitAndLeavesTheLockToItsTtlWithoutHandOvers() {
        EngineFixture without = EngineFixture.withoutFeature(Handover.class);
        without.acquire(without.lock.withMinHold(MIN_HOLD)).release();
        without.close();
        assertThat(without.clock.nanoTime()).isZero();
        assertThat(without.holder().flatMap(Holder::remaining)).contains(EngineFixture.TTL);
    }

    @ParameterizedTest
    @EnumSource
    void aClosingManagerDoesNotWaitAndLetsTheStoreEndTheMinimumHold(LeaseKind kind) {
        Lease lease = engineFixture.acquire(kind.of(lock));
        advanceTo(EARLY);
        lease.release();
        engineFixture.close();
        assertThat(engineFixture.clock.nanoTime()).isEqualTo(EARLY.toNanos());
        advanceTo(MIN_HOLD.minus(MILLISECOND));
        assertThat(engineFixture.takenLocks()).hasSize(1);
        advanceTo(MIN_HOLD);
        assertThat(engineFixture.takenLocks()).isEmpty();
    }

    @Test
    void aClosingManagerLeavesTheMinimumHoldOfTheNextHolderAlone() {
        engineFixture.acquire(lock).release();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        engineFixture.close();
        assertFreeFrom(EngineFixture.TTL);
    }

    @Test
    void aLeaseThatWasLostShortlyBeforeTheMinimumHoldKeepsItsLockUntilThen() {
        Lease lease = engineFixture.acquire(
                engineFixture.lock.withMinHold(EngineFixture.TTL).withoutRenewal());
        advanceTo(EngineFixture.VALIDITY);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.NOT_HELD);
        assertThatThrownBy(lease::close).isInstanceOf(LeaseLostException.class);
        assertFreeFrom(EngineFixture.TTL);
    }

    @Test
    void aRenewalThatIsAnsweredTooLateDoesNotEndTheMinimumHold() {
        engineFixture.acquire(engineFixture.lock.withMinHold(EngineFixture.TTL));
        engineFixture.backend.onRenew(step -> {
            var found = step.get();
            engineFixture.blockFor(EngineFixture.VALIDITY.plusMillis(100).minusNanos(engineFixture.clock.nanoTime()));
            return found;
        });
        assertFreeFrom(EngineFixture.TTL);
    }

    @Test
    void aReleaseWithoutAnAnswerIsRepeated() {
        engineFixture.acquire(lock).release();
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        advanceTo(MIN_HOLD);
        assertThat(engineFixture.holder()).isPresent();
        engineFixture.backend.onRelease(Supplier::get);
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aGrantThatTheApplicationNeverGotIsReleasedAtOnce() throws Exception {
        engineFixture.backend.onAcquire(step -> {
            var answer = step.get();
            engineFixture.blockFor(Duration.ofMillis(5));
            return answer;
        });
        CompletableFuture<Lease> cancelled = lock.acquireAsync(Duration.ofHours(1));
        engineFixture.clock.advance(MILLISECOND);
        assertThat(engineFixture.holder()).isPresent();
        cancelled.cancel(true);
        engineFixture.clock.advance(Duration.ofMillis(4));
        assertThat(engineFixture.holder()).isEmpty();

        engineFixture.acquireByOtherClient(Duration.ofHours(1));
        assertThat(engineFixture.failureOf(() -> engineFixture.manager.acquireAll(
                        List.of("a", EngineFixture.NAME), Duration.ofSeconds(1), each -> each.withMinHold(MIN_HOLD))))
                .isInstanceOf(LockTimeoutException.class);
        engineFixture.run(() -> engineFixture.acquire(engineFixture.manager.lock("a")));
    }

    @Test
    void refusesAMinimumHoldThatNoLeaseCanHave() {
        assertThatThrownBy(() -> lock.withMinHold(Duration.ofNanos(-1))).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> lock.withMinHold(Duration.ofDays(365).plusNanos(1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(lock.withMaxHold(MIN_HOLD.minusNanos(1))::tryAcquire)
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(lock.withTtl(Duration.ofMillis(299))::tryAcquire)
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(engineFixture.backend.acquires).isEmpty();
        assertThatCode(() -> engineFixture.acquire(lock.withMaxHold(MIN_HOLD))).doesNotThrowAnyException();
    }

    @Test
    void aLongMinimumHoldEndsByItsTtlWithoutARelease() {
        Duration hour = Duration.ofHours(1);
        Lease lease = engineFixture.acquire(engineFixture.lock.withMinHold(hour));
        advanceTo(Duration.ofMinutes(1));

        lease.close();

        assertFreeFrom(hour);
        assertThat(engineFixture.backend.releases).isEmpty();
    }
}
