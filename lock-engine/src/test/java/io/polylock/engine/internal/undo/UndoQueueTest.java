// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.undo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Acquisition;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class UndoQueueTest {

    private static final int CAPACITY = 128;

    @AutoClose
    private final EngineFixture engineFixture = EngineFixture.withUndoCapacity(CAPACITY);

    @Test
    void theDefaultCapacityIsThatOfTheReference() {
        assertThat(EngineSettings.DEFAULTS.undo().capacity()).isEqualTo(16_384);
    }

    private void acquireWithUnknownOutcome() {
        acquireWithUnknownOutcome(engineFixture.lock);
    }

    private static void acquireWithUnknownOutcome(DistributedLock lock) {
        assertThatThrownBy(lock::tryAcquire)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    private void loseAcquireAnswers() {
        loseAcquireAnswers(engineFixture);
    }

    private static void loseAcquireAnswers(EngineFixture fixture) {
        fixture.backend.onAcquire(step -> {
            throw new LockBackendException(Outcome.UNKNOWN, "answer lost: " + step.get());
        });
    }

    @Test
    void releasesAtOnceAndAgainAfterTheTimeLimitOfTheRequest() {
        loseAcquireAnswers();
        acquireWithUnknownOutcome();
        engineFixture.clock.advance(Duration.ofHours(1));
        assertThat(engineFixture.backend.releases)
                .extracting(ScriptedBackend.Call::atNanos)
                .containsExactly(0L, EngineFixture.TIMEOUT.toNanos());
        assertThat(engineFixture.backend.releases)
                .allMatch(call -> call.request()
                        .owner()
                        .equals(engineFixture
                                .backend
                                .acquires
                                .getFirst()
                                .request()
                                .owner()));
    }

    @Test
    void freesALockThatIsGrantedAfterTheFirstRelease() {
        AtomicReference<Supplier<Acquisition>> late = new AtomicReference<>();
        engineFixture.backend.onAcquire(step -> {
            late.set(step);
            throw ScriptedBackend.noAnswer();
        });
        acquireWithUnknownOutcome();
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(late.get()).isNotNull().extracting(Supplier::get).isInstanceOf(Acquisition.Granted.class);
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void continuesUntilTheStoreIsReachableAgain() {
        loseAcquireAnswers();
        acquireWithUnknownOutcome();
        engineFixture.store.setNetwork(Network.REFUSES);
        engineFixture.clock.advance(Duration.ZERO);
        acquireALongTtlWithUnknownOutcome();
        engineFixture.clock.advance(Duration.ofMinutes(10));
        engineFixture.store.setNetwork(Network.UP);
        engineFixture.clock.advance(EngineFixture.TIMEOUT);
        assertThat(engineFixture.holder()).isEmpty();
    }

    private void acquireALongTtlWithUnknownOutcome() {
        engineFixture.store.setNetwork(Network.UP);
        engineFixture.store.evict(EngineFixture.NAME);
        acquireWithUnknownOutcome(engineFixture.lock.withTtl(Duration.ofHours(1)));
        engineFixture.store.setNetwork(Network.REFUSES);
    }

    @Test
    void sendsOneRequestEveryTwoSecondsDuringAnOutage() {
        loseAcquireAnswers();
        acquireWithUnknownOutcome(engineFixture.lock.withTtl(Duration.ofHours(1)));
        engineFixture.store.setNetwork(Network.REFUSES);
        engineFixture.clock.advance(Duration.ofMinutes(10));
        assertThat(engineFixture.backend.releases).hasSizeBetween(300, 310);
    }

    @Test
    void continuesAfterAnUnexpectedExceptionOfTheBackend() {
        loseAcquireAnswers();
        engineFixture.backend.onRelease(step -> {
            if (engineFixture.backend.releases.size() < 3) {
                throw new IllegalStateException("no connection in the pool");
            }
            return step.get();
        });
        acquireWithUnknownOutcome();
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void givesUpAfterTheTtlHasEnded() {
        loseAcquireAnswers();
        acquireWithUnknownOutcome();
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        engineFixture.clock.advance(Duration.ofSeconds(66));
        int requestsBefore = engineFixture.backend.releases.size();
        engineFixture.clock.advance(Duration.ofHours(1));
        assertThat(engineFixture.backend.releases).hasSize(requestsBefore).hasSizeGreaterThan(30);
    }

    @Test
    void doesNotUndoARequestThatWasNotApplied() {
        engineFixture.store.setNetwork(Network.REFUSES);
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(LockBackendException.class);
        engineFixture.clock.advance(Duration.ofHours(1));
        assertThat(engineFixture.backend.releases).isEmpty();
    }

    @Test
    void doesNotUndoAContendedRequest() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(engineFixture.lock.tryAcquire()).isEmpty();
        engineFixture.clock.advance(Duration.ofHours(1));
        assertThat(engineFixture.backend.releases).isEmpty();
    }

    @Test
    void dropsTheUndosAboveItsCapacity() {
        loseAcquireAnswers();
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        for (int i = 0; i < CAPACITY + 100; i++) {
            acquireWithUnknownOutcome(engineFixture.manager.lock("lock " + i));
        }
        engineFixture.clock.advance(Duration.ofMillis(100));
        assertThat(ownersOfReleases()).hasSize(CAPACITY);
    }

    @Test
    void undoesTheRequestsOfThousandsOfBlockingCallers() {
        try (EngineFixture usual = new EngineFixture()) {
            List<String> names =
                    IntStream.range(0, 4_000).mapToObj(i -> "lock " + i).toList();
            List<Lease> leases = names.subList(0, 2_000).stream()
                    .map(name -> usual.acquire(usual.manager.lock(name)))
                    .toList();
            loseAcquireAnswers(usual);
            usual.backend.onRelease(_ -> {
                throw ScriptedBackend.noAnswer();
            });
            names.subList(2_000, 4_000).forEach(name -> acquireWithUnknownOutcome(usual.manager.lock(name)));
            leases.forEach(Lease::release);

            usual.backend.onRelease(Supplier::get);
            usual.clock.advance(Duration.ofSeconds(1));

            assertThat(names.stream()
                            .filter(name -> usual.manager.holder(name).isPresent())
                            .count())
                    .isZero();
        }
    }

    @Test
    void aFailedReleaseDisplacesTheUndoOfAnAcquireRequest() {
        Lease lease = engineFixture.acquire();
        loseAcquireAnswers();
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        fillQueue();

        lease.release();
        engineFixture.backend.onRelease(Supplier::get);
        engineFixture.clock.advance(Duration.ofSeconds(1));

        assertThat(engineFixture.holder()).isEmpty();
        assertThat(ownersOfReleases()).hasSizeBetween(CAPACITY, CAPACITY + 1);
    }

    @Test
    void aNewUndoDisplacesOneThatTheStoreHasAnsweredOnce() {
        loseAcquireAnswers();
        fillQueue();
        engineFixture.clock.advance(Duration.ofSeconds(1));

        acquireWithUnknownOutcome();
        engineFixture.clock.advance(Duration.ZERO);

        assertThat(engineFixture.holder()).isEmpty();
    }

    private void fillQueue() {
        for (int i = 0; i < CAPACITY; i++) {
            acquireWithUnknownOutcome(engineFixture.manager.lock("lock " + i));
        }
    }

    @Test
    void aFinishedUndoMakesRoomForAnother() {
        loseAcquireAnswers();
        for (int i = 0; i < CAPACITY + 100; i++) {
            acquireWithUnknownOutcome(engineFixture.manager.lock("lock " + i));
            if (i == CAPACITY - 10) {
                engineFixture.clock.advance(Duration.ofSeconds(3));
            }
        }
        engineFixture.clock.advance(Duration.ofSeconds(3));
        assertThat(ownersOfReleases()).hasSize(CAPACITY + 100);
    }

    @Test
    void repeatedReleasesOfOneLeaseNeedOneUndo() {
        engineFixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        Lease lease = engineFixture.acquire();
        for (int i = 0; i < CAPACITY + 10; i++) {
            lease.release();
        }
        loseAcquireAnswers();
        acquireWithUnknownOutcome(engineFixture.manager.lock("another"));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(ownersOfReleases()).hasSize(2);
    }

    private Set<OwnerToken> ownersOfReleases() {
        return engineFixture.backend.releases.stream()
                .map(call -> call.request().owner())
                .collect(Collectors.toSet());
    }

    @Test
    void undoesARequestThatAResendingClientReportsAsNotApplied() {
        engineFixture.backend.declareResendingClient();
        engineFixture.backend.onAcquire(step -> {
            assertThat(step.get()).isNotNull(); // the first request was applied, and its repetition failed
            throw new LockBackendException(Outcome.NOT_APPLIED, "loading");
        });

        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(LockBackendException.class);
        engineFixture.clock.advance(Duration.ofSeconds(5));

        assertThat(engineFixture.holder()).isEmpty();
    }
}
