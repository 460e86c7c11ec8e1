// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockEvent.UndoStep;
import io.polylock.LockEvent.WokenBy;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class EventPublisherTest {

    private static final int UNDO_CAPACITY = 16;

    private final RecordingListener listener = new RecordingListener();

    @AutoClose
    private final EngineFixture engineFixture = EngineFixture.withUndoCapacity(UNDO_CAPACITY, listener);

    private void deliverEvents() {
        engineFixture.clock.advance(Duration.ZERO);
    }

    /** Returns the identifier of the first lease, which depends on the tests before. */
    private long leaseId() {
        return listener.eventsOf(LockEvent.Acquired.class).getFirst().leaseId();
    }

    @Test
    void allEventsAboutALeaseHaveItsIdentifier() {
        Lease lease = engineFixture.acquire();
        engineFixture.clock.advance(EngineFixture.TTL);
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL);
        lease.release();
        deliverEvents();
        long id = leaseId();
        assertThat(id).isPositive();
        assertThat(listener.eventsOf(LockEvent.Renewed.class))
                .isNotEmpty()
                .extracting(LockEvent.Renewed::leaseId)
                .containsOnly(id);
        assertThat(listener.eventsOf(LockEvent.Lost.class))
                .extracting(LockEvent.Lost::leaseId)
                .containsExactly(id);
        assertThat(listener.eventsOf(LockEvent.Released.class))
                .extracting(LockEvent.Released::leaseId)
                .containsExactly(id);
    }

    @Test
    void eachLeaseHasItsOwnIdentifier() {
        engineFixture.acquire().release();
        engineFixture.acquire().release();
        engineFixture.acquire(engineFixture.manager.lock("another lock"));
        deliverEvents();
        assertThat(listener.eventsOf(LockEvent.Acquired.class))
                .extracting(LockEvent.Acquired::leaseId)
                .hasSize(3)
                .doesNotHaveDuplicates();
    }

    @Test
    void reportsALockThatWasAcquiredAtOnce() {
        Lease lease = engineFixture.acquire();
        deliverEvents();
        assertThat(listener.events)
                .containsExactly(new LockEvent.Acquired(
                        EngineFixture.NAME, Duration.ZERO, WokenBy.FIRST_ASK, lease.fencingToken(), leaseId()));
    }

    @Test
    void theWaitOfTryAcquireIsTheDurationOfItsRequest() throws Exception {
        engineFixture.backend.onAcquire(step -> {
            engineFixture.blockFor(Duration.ofMillis(7));
            return step.get();
        });
        engineFixture.run(() -> engineFixture.acquire());
        deliverEvents();
        assertThat(listener.eventsOf(LockEvent.Acquired.class))
                .extracting(LockEvent.Acquired::waited)
                .containsExactly(Duration.ofMillis(7));
    }

    @Test
    void reportsContentionOncePerWaitAndThenTheDurationOfTheWait() throws Exception {
        var before = engineFixture.acquireByOtherClient(EngineFixture.TTL);
        var waiter = engineFixture.clock.fork(() -> engineFixture.lock.acquire(Duration.ofHours(1)));
        engineFixture.clock.advance(Duration.ofSeconds(5));
        engineFixture.otherClient.release(before);
        Lease lease = engineFixture.clock.join(waiter, EngineFixture.TTL);
        Duration waited = Duration.ofNanos(engineFixture.clock.nanoTime());
        deliverEvents();
        assertThat(listener.events)
                .containsExactly(
                        new LockEvent.Contended(EngineFixture.NAME, Optional.of(EngineFixture.TTL)),
                        new LockEvent.Acquired(
                                EngineFixture.NAME, waited, WokenBy.SIGNAL, lease.fencingToken(), leaseId()));
        assertThat(waited).isEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void reportsThatTheEndOfTheHoldersTtlWokeTheWaiter() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofMillis(20));
        Lease lease = engineFixture.run(() -> engineFixture.lock.acquire(Duration.ofHours(1)));
        deliverEvents();
        assertThat(listener.eventsOf(LockEvent.Acquired.class)).singleElement().satisfies(acquired -> {
            assertThat(acquired.wokenBy()).isEqualTo(WokenBy.HOLDER_EXPIRY);
            assertThat(acquired.waited()).isBetween(Duration.ofMillis(21), Duration.ofMillis(22));
            assertThat(acquired.fencingToken()).isEqualTo(lease.fencingToken());
        });
    }

    @Test
    void reportsContentionOfTryAcquire() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(engineFixture.lock.tryAcquire()).isEmpty();
        deliverEvents();
        assertThat(listener.events)
                .containsExactly(new LockEvent.Contended(EngineFixture.NAME, Optional.of(EngineFixture.TTL)));
    }

    @Test
    void reportsATimeout() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ofSeconds(3))))
                .isInstanceOf(LockTimeoutException.class);
        deliverEvents();
        assertThat(listener.events)
                .containsExactly(
                        new LockEvent.Contended(EngineFixture.NAME, Optional.of(EngineFixture.TTL)),
                        new LockEvent.TimedOut(EngineFixture.NAME, Duration.ofSeconds(3)));
    }

    @Test
    void doesNotReportAStoreFailureAsATimeout() throws Exception {
        engineFixture.store.setNetwork(Network.REFUSES);
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ofSeconds(3))))
                .isInstanceOf(LockBackendException.class);
        deliverEvents();
        assertThat(listener.events)
                .containsExactly(new LockEvent.Failed(EngineFixture.NAME, Outcome.NOT_APPLIED, Duration.ofSeconds(3)));
    }

    @Test
    void reportsTheRemainingValidityWhenARenewalIsAnswered() {
        engineFixture.backend.onRenew(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });
        engineFixture.acquire();
        engineFixture.clock.advance(Duration.ofSeconds(12));
        Duration sent =
                Duration.ofNanos(engineFixture.backend.renewals.getFirst().atNanos());
        assertThat(listener.eventsOf(LockEvent.Renewed.class))
                .containsExactly(new LockEvent.Renewed(
                        EngineFixture.NAME,
                        EngineFixture.VALIDITY.minus(sent).minusSeconds(1),
                        EngineFixture.TTL,
                        leaseId()));
    }

    @Test
    void reportsNoRemainingValidityAfterTheMachineWasSuspended() {
        engineFixture.acquire();
        engineFixture.clock.moveWallClock(Duration.ofMinutes(1));
        engineFixture.clock.advance(Duration.ofSeconds(11));
        assertThat(listener.eventsOf(LockEvent.Renewed.class))
                .containsExactly(
                        new LockEvent.Renewed(EngineFixture.NAME, Duration.ZERO, EngineFixture.TTL, leaseId()));
    }

    @Test
    void reportsALossWithItsCauseAndTheTimeHeld() {
        engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(listener.eventsOf(LockEvent.Lost.class))
                .containsExactly(
                        new LockEvent.Lost(EngineFixture.NAME, LossCause.EXPIRED, EngineFixture.VALIDITY, leaseId()));
    }

    @Test
    void reportsALossThatARenewalHasFound() {
        engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL);
        Duration renewed =
                Duration.ofNanos(engineFixture.backend.renewals.getFirst().atNanos());
        assertThat(listener.eventsOf(LockEvent.Lost.class))
                .containsExactly(new LockEvent.Lost(EngineFixture.NAME, LossCause.REVOKED, renewed, leaseId()));
    }

    @Test
    void reportsARepeatedReleaseOnce() {
        Lease lease = engineFixture.acquire();
        engineFixture.clock.advance(Duration.ofSeconds(3));
        lease.release();
        engineFixture.clock.advance(Duration.ofSeconds(1));
        lease.release();
        lease.close();
        deliverEvents();
        assertThat(listener.eventsOf(LockEvent.Released.class))
                .containsExactly(new LockEvent.Released(
                        EngineFixture.NAME, ReleaseOutcome.RELEASED, Duration.ofSeconds(3), leaseId()));
    }

    @Test
    void reportsAReleaseThatFoundNoLock() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        lease.release();
        deliverEvents();
        assertThat(listener.eventsOf(LockEvent.Released.class))
                .containsExactly(
                        new LockEvent.Released(EngineFixture.NAME, ReleaseOutcome.NOT_HELD, Duration.ZERO, leaseId()));
    }

    @Test
    void theTimeHeldOfALostLeaseEndsWithTheLoss() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.advance(Duration.ofMinutes(5));
        lease.release();
        deliverEvents();
        assertThat(listener.events)
                .containsExactly(
                        new LockEvent.Acquired(
                                EngineFixture.NAME, Duration.ZERO, WokenBy.FIRST_ASK, lease.fencingToken(), leaseId()),
                        new LockEvent.Lost(EngineFixture.NAME, LossCause.EXPIRED, EngineFixture.VALIDITY, leaseId()),
                        new LockEvent.Released(
                                EngineFixture.NAME, ReleaseOutcome.NOT_HELD, EngineFixture.VALIDITY, leaseId()));
    }

    @Test
    void reportsAnUnknownReleaseAndTheOutcomeOfItsRepetition() {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        lease.release();
        engineFixture.backend.onRelease(step -> step.get());
        lease.release();
        deliverEvents();
        assertThat(listener.eventsOf(LockEvent.Released.class))
                .extracting(LockEvent.Released::outcome)
                .containsExactly(ReleaseOutcome.UNKNOWN, ReleaseOutcome.RELEASED);
    }

    private void acquireWithUnknownOutcome(String name) {
        engineFixture.backend.onAcquire(step -> {
            throw new LockBackendException(Outcome.UNKNOWN, "answer lost: " + step.get());
        });
        assertThatThrownBy(engineFixture.manager.lock(name)::tryAcquire).isInstanceOf(LockBackendException.class);
    }

    @Test
    void reportsTheStartAndTheEndOfAnUndo() {
        acquireWithUnknownOutcome(EngineFixture.NAME);
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(listener.eventsOf(LockEvent.Undo.class))
                .containsExactly(new LockEvent.Undo(EngineFixture.NAME, UndoStep.STARTED));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(listener.eventsOf(LockEvent.Undo.class))
                .containsExactly(
                        new LockEvent.Undo(EngineFixture.NAME, UndoStep.STARTED),
                        new LockEvent.Undo(EngineFixture.NAME, UndoStep.DONE));
    }

    @Test
    void reportsAnUndoThatIsGivenUp() {
        acquireWithUnknownOutcome(EngineFixture.NAME);
        engineFixture.store.setNetwork(Network.REFUSES);
        engineFixture.clock.advance(Duration.ofSeconds(70));
        assertThat(listener.eventsOf(LockEvent.Undo.class))
                .containsExactly(
                        new LockEvent.Undo(EngineFixture.NAME, UndoStep.STARTED),
                        new LockEvent.Undo(EngineFixture.NAME, UndoStep.GIVEN_UP));
    }

    @Test
    void reportsAnUndoThatEndsWhenTheManagerIsClosed() {
        acquireWithUnknownOutcome(EngineFixture.NAME);
        engineFixture.close();
        assertThat(listener.eventsOf(LockEvent.Undo.class))
                .containsExactly(
                        new LockEvent.Undo(EngineFixture.NAME, UndoStep.STARTED),
                        new LockEvent.Undo(EngineFixture.NAME, UndoStep.GIVEN_UP));
    }

    @Test
    void reportsAnUndoThatExceedsTheCapacity() {
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        for (int i = 0; i < UNDO_CAPACITY; i++) {
            acquireWithUnknownOutcome("lock " + i);
        }
        acquireWithUnknownOutcome("one more");
        deliverEvents();
        assertThat(listener.eventsOf(LockEvent.Undo.class)).endsWith(new LockEvent.Undo("one more", UndoStep.GIVEN_UP));
        assertThat(listener.eventsOf(LockEvent.Undo.class))
                .filteredOn(undo -> undo.lockName().equals("one more"))
                .hasSize(1);
    }

    @Test
    void reportsASignalGap() {
        EventPublisher eventPublisher = EventPublisher.of(List.of(listener), engineFixture.clock);
        eventPublisher.signalGap(new LockName(EngineFixture.NAME));
        deliverEvents();
        assertThat(listener.events).containsExactly(new LockEvent.SignalGap(EngineFixture.NAME));
        eventPublisher.close();
    }

    @Test
    void reportsTheReleaseThatEndsTheCloseGrace() throws Exception {
        Lease lease = engineFixture.acquire();
        var closing = engineFixture.clock.fork(() -> {
            engineFixture.manager.close();
            return true;
        });
        deliverEvents();
        lease.release();
        engineFixture.clock.join(closing, Duration.ZERO);
        assertThat(listener.eventsOf(LockEvent.Released.class)).hasSize(1);
    }

    @Test
    void reportsTheLossesWhenTheCloseGraceEnds() {
        engineFixture.acquire();
        engineFixture.close();
        assertThat(listener.eventsOf(LockEvent.Lost.class))
                .containsExactly(
                        new LockEvent.Lost(EngineFixture.NAME, LossCause.CLOSED, EngineFixture.CLOSE_GRACE, leaseId()));
    }

    @Test
    void reportsNothingAfterTheManagerIsClosed() {
        Lease lease = engineFixture.acquire();
        engineFixture.close();
        int before = listener.events.size();
        lease.release();
        deliverEvents();
        assertThat(listener.events).hasSize(before);
    }
}
