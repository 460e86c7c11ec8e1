// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import static io.polylock.engine.internal.ScriptedBackend.last;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.queue.WaitStep;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.memory.MemoryStore.Network;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests of hand-overs: a manager passes a released lock to its lease waiter in one request. */
class HandOverTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private void loseReleases() {
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
    }

    private ReleaseOutcome release(Lease lease) throws Exception {
        return engineFixture.run(lease::release);
    }

    @Test
    void aHandOverIsOneRequestAndGrantsANormalLease() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        engineFixture.clock.advance(Duration.ofSeconds(1));

        assertThat(release(lease)).isEqualTo(ReleaseOutcome.RELEASED);

        Lease newLease = engineFixture.clock.join(waiter, Duration.ZERO);
        assertThat(engineFixture.backend.handOvers).hasSize(1);
        assertThat(engineFixture.backend.acquires).hasSize(1);
        assertThat(engineFixture.backend.releases).isEmpty();
        assertThat(lease.isHeld()).isFalse();
        assertThat(newLease.remaining()).isEqualTo(EngineFixture.VALIDITY);
        assertThat(newLease.fencingToken().orElseThrow())
                .isGreaterThan(lease.fencingToken().orElseThrow());
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(3));
        assertThat(newLease.isHeld()).isTrue();
        lease.close();
        assertThat(release(newLease)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void validityIsCountedFromBeforeTheHandOverRequest() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onHandOver(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        release(lease);
        assertThat(engineFixture.clock.join(waiter, Duration.ZERO).remaining())
                .isEqualTo(EngineFixture.VALIDITY.minusSeconds(1));
    }

    @Test
    void theNewLeaseHasTheTtlOfTheWaiter() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.clock.fork(
                () -> engineFixture.lock.withTtl(Duration.ofSeconds(5)).acquire(MINUTE));
        engineFixture.clock.advance(Duration.ZERO);
        release(lease);
        assertThat(engineFixture.clock.join(waiter, Duration.ZERO).remaining()).isEqualTo(Duration.ofMillis(4_948));
        assertThat(engineFixture.holder().orElseThrow().remaining()).contains(Duration.ofSeconds(5));
    }

    @Test
    void aWaiterGetsAHandOverThatBeganBeforeItsDeadline() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(Duration.ofSeconds(1));
        engineFixture.clock.advance(Duration.ofMillis(980));
        engineFixture.backend.onHandOver(step -> {
            engineFixture.blockFor(Duration.ofMillis(249));
            return step.get();
        });

        assertThat(release(lease)).isEqualTo(ReleaseOutcome.RELEASED);

        assertThat(engineFixture.clock.join(waiter, Duration.ZERO).isHeld()).isTrue();
        assertThat(engineFixture.backend.handOvers).hasSize(1);
    }

    @Test
    void theNextWaiterGetsTheLockIfTheFirstTimesOutDuringTheHandOver() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> shortWait = engineFixture.startWaiter(Duration.ofMillis(30));
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        engineFixture.clock.advance(Duration.ofMillis(10)); // The overtime is no longer than the wait.
        engineFixture.backend.onHandOver(step -> {
            engineFixture.blockFor(Duration.ofMillis(engineFixture.backend.handOvers.size() == 1 ? 40 : 0));
            return step.get();
        });

        assertThat(release(lease)).isEqualTo(ReleaseOutcome.RELEASED);

        assertThat(shortWait)
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(LockTimeoutException.class);
        assertThat(engineFixture.clock.join(waiter, Duration.ZERO).isHeld()).isTrue();
        assertThat(engineFixture.backend.handOvers).hasSize(2);
    }

    @ParameterizedTest
    @EnumSource(names = {"LOSES_REQUESTS", "LOSES_REPLIES"})
    void aHandOverWithUnknownOutcomeIsUndoneAndTheWaiterAcquiresTheLock(Network fault) throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        engineFixture.backend.onHandOver(step -> {
            engineFixture.store.setNetwork(fault);
            try {
                return step.get();
            } finally {
                engineFixture.store.setNetwork(Network.UP);
            }
        });

        assertThat(release(lease)).isEqualTo(ReleaseOutcome.UNKNOWN);

        Lease newLease = engineFixture.clock.join(waiter, Duration.ofSeconds(1));
        assertThat(engineFixture.backend.handOvers.getFirst().request().owner())
                .isNotEqualTo(last(engineFixture.backend.acquires).request().owner());
        engineFixture.clock.advance(MINUTE);
        assertThat(newLease.isHeld()).isTrue();
        assertThat(release(newLease)).isEqualTo(ReleaseOutcome.RELEASED);
    }

    @Test
    void theHandOverIsUndoneOnlyAfterTheStoreHasAnsweredTheReleaseOfTheGiver() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        engineFixture.backend.onHandOver(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        loseReleases();
        var giver = engineFixture.backend.acquires.getFirst().request().owner();
        release(lease);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(engineFixture.backend.releases)
                .isNotEmpty()
                .allMatch(call -> call.request().owner().equals(giver));
        engineFixture.backend.onRelease(Supplier::get);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(waiter).isCompleted();
        var heir = engineFixture.backend.handOvers.getFirst().request().owner();
        assertThat(engineFixture.backend.releases)
                .filteredOn(call -> call.request().owner().equals(heir))
                .hasSize(2);
    }

    @Test
    void aRepeatedReleaseHandsNothingOver() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        engineFixture.backend.onHandOver(step -> {
            if (engineFixture.backend.handOvers.size() > 1) {
                assertThat(step.get()).isNotNull();
            }
            throw ScriptedBackend.noAnswer();
        });
        loseReleases();
        assertThat(release(lease)).isEqualTo(ReleaseOutcome.UNKNOWN);
        assertThat(release(lease)).isEqualTo(ReleaseOutcome.UNKNOWN);
        engineFixture.backend.onRelease(Supplier::get);
        assertThat(engineFixture.clock.join(waiter, Duration.ofSeconds(10)).isHeld())
                .isTrue();
        assertThat(engineFixture.backend.handOvers).hasSize(1);
    }

    @Test
    void aWaiterIsWokenToSendARequestAfterAFailedHandOver() {
        ActiveLease giver = giver();
        WaitQueues waitQueues = engineFixture.newWaitQueues();
        AtomicBoolean woken = new AtomicBoolean();
        Waiter heir = new Waiter(giver.slot(), LockOptions.DEFAULTS, 0, MINUTE, () -> woken.set(true));
        waitQueues.join(heir);
        assertThat(waitQueues.startHandover(giver)).contains(heir);
        assertThat(waitQueues.nextStep(heir)).isEqualTo(new WaitStep.Pause(MINUTE.toNanos()));
        waitQueues.cancelHandover(heir);
        assertThat(woken).isTrue();
        assertThat(waitQueues.nextStep(heir)).isInstanceOf(WaitStep.Ask.class);
    }

    @Test
    void leavingTheQueueReturnsALeaseThatIsAcceptedAtTheSameTime() throws Exception {
        ActiveLease giver = giver();
        LeaseHandle lease = (LeaseHandle) engineFixture.acquire();
        CyclicBarrier start = new CyclicBarrier(2);
        ExecutorService other = Executors.newFixedThreadPool(2);
        try {
            for (int round = 0; round < 5_000; round++) {
                WaitQueues waitQueues = engineFixture.newWaitQueues();
                Waiter heir = new Waiter(giver.slot(), LockOptions.DEFAULTS, 0, MINUTE, () -> {});
                waitQueues.join(heir);
                assertThat(waitQueues.startHandover(giver)).contains(heir);
                Future<Boolean> given = other.submit(() -> {
                    start.await();
                    return waitQueues.completeHandover(heir, lease);
                });
                // this thread competes for the monitor of the queue, because otherwise the two calls never overlap
                Future<?> competitor = other.submit(() -> {
                    while (!given.isDone()) {
                        waitQueues.size();
                    }
                });
                start.await();
                Optional<LeaseHandle> taken = waitQueues.leave(heir);
                assertThat(taken.isPresent()).isEqualTo(given.get());
                competitor.get();
            }
        } finally {
            other.shutdownNow();
        }
    }

    private ActiveLease giver() {
        return EngineFixture.lease(EngineFixture.newEngineContext(engineFixture.backend, engineFixture.clock));
    }

    @Test
    void aRevokedLockIsNotHandedOver() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        engineFixture.store.evict(EngineFixture.NAME);
        assertThat(release(lease)).isEqualTo(ReleaseOutcome.NOT_HELD);
        assertThat(engineFixture.clock.join(waiter, Duration.ZERO).isHeld()).isTrue();
    }

    @Test
    void aLockWithLessThanTheMinimumValidityAfterTheHandOverIsReleased() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.clock.fork(() -> engineFixture
                .lock
                .withTtl(Duration.ofSeconds(10))
                .withMinValidity(Duration.ofSeconds(9))
                .acquire(MINUTE));
        engineFixture.clock.advance(Duration.ZERO);
        engineFixture.backend.onHandOver(step -> {
            var answer = step.get();
            engineFixture.blockFor(Duration.ofMillis(1_500));
            return answer;
        });
        assertThat(release(lease)).isEqualTo(ReleaseOutcome.RELEASED);
        Lease newLease = engineFixture.clock.join(waiter, Duration.ZERO);
        assertThat(newLease.remaining()).isGreaterThan(Duration.ofSeconds(9));
        assertThat(engineFixture.backend.acquires).hasSize(2);
    }

    @Test
    void aClosingManagerHandsNothingOver() throws Exception {
        Lease lease = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.startWaiter(MINUTE);
        CompletableFuture<Void> closing = engineFixture.clock.fork(() -> {
            engineFixture.manager.close();
            return null;
        });
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(waiter).isCompletedExceptionally();
        assertThat(release(lease)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.backend.handOvers).isEmpty();
        engineFixture.clock.join(closing, EngineFixture.CLOSE_GRACE);
        assertThat(engineFixture.holder()).isEmpty();
    }
}
