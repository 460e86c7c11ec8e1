// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockMode;
import io.polylock.ReleaseOutcome;
import io.polylock.ThreadLocks;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests of readers and writers in one manager, with the requests that they send. */
class ReadLeasesTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration ROUND_TRIP = Duration.ofMillis(10);

    private final EngineFixture fixture = new EngineFixture();
    private final DistributedLock read = fixture.lock.withMode(LockMode.READ);

    @AfterEach
    void close() {
        fixture.close();
    }

    private CompletableFuture<Lease> startReader() {
        CompletableFuture<Lease> reader = fixture.clock.fork(() -> read.acquire(MINUTE));
        fixture.clock.advance(Duration.ZERO);
        return reader;
    }

    private List<CompletableFuture<Lease>> startReaders(int count) {
        return Stream.generate(this::startReader).limit(count).toList();
    }

    private void delayAcquires() {
        fixture.backend.onAcquire(request -> {
            fixture.blockFor(ROUND_TRIP);
            return request.get();
        });
    }

    @Test
    void readersShareTheLockAndItsToken() throws Exception {
        Lease first = fixture.acquire(read);
        Lease second = fixture.acquire(read);

        assertThat(second.mode()).isEqualTo(LockMode.READ);
        assertThat(second.fencingToken()).isEqualTo(first.fencingToken());
        assertThat(fixture.holder().flatMap(Holder::label)).contains("readers (2)");
        assertThat(fixture.lock.tryAcquire()).isEmpty();
        assertThat(fixture.backend.holdBacks)
                .as("requests of tryAcquire to hold back readers")
                .isEmpty();

        first.close();
        second.close();
        Lease writer = fixture.acquire();
        assertThat(writer.mode()).isEqualTo(LockMode.WRITE);
        assertThat(writer.fencingToken().orElseThrow())
                .isGreaterThan(first.fencingToken().orElseThrow());
    }

    @Test
    void impossibleOptionsAreRefusedBeforeAnyRequest() {
        assertThatThrownBy(() -> read.withPermits(2)).hasMessageContaining("READ and 2 permits");
        assertThatThrownBy(() -> fixture.lock.withPermits(2).withMode(LockMode.READ))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(read::lead).hasMessageContaining("remove withMode(READ)");
        try (EngineFixture without = EngineFixture.withoutFeature(ReadLeases.class)) {
            assertThatThrownBy(() -> without.lock.withMode(LockMode.READ))
                    .isInstanceOf(UnsupportedOperationException.class)
                    .hasMessageContaining("ReadLeases");
            assertThat(without.lock.withMode(LockMode.WRITE).name()).isEqualTo(EngineFixture.NAME);
        }
        assertThat(fixture.backend.reads).isEmpty();
    }

    @Test
    void aLeaseIsExtendedOnlyInItsMode() {
        Lease reader = fixture.acquire(read);

        assertThatThrownBy(() -> fixture.lock.extend(reader)).hasMessageContaining("a lease keeps its mode");
        read.withTtl(MINUTE).extend(reader);
        assertThat(fixture.holder().flatMap(Holder::remaining)).contains(MINUTE);
    }

    @Test
    void readersAreRenewedSinglyBesideABatchOfWriters() {
        List<Lease> leases = List.of(
                fixture.acquire(read),
                fixture.acquire(read),
                fixture.acquire(fixture.manager.lock("a")),
                fixture.acquire(fixture.manager.lock("b")));

        fixture.clock.advance(MINUTE.multipliedBy(2));

        assertThat(leases).allMatch(Lease::isHeld);
        assertThat(fixture.backend.batches).isNotEmpty().allMatch(batch -> batch.size() == 2);
    }

    @Test
    void aLostAnswerIsUndoneForItsReaderOnly() {
        fixture.acquire(read);
        fixture.backend.onAcquire(request -> {
            var _ = request.get();
            throw ScriptedBackend.noAnswer();
        });

        assertThatThrownBy(read::tryAcquire).isInstanceOf(LockBackendException.class);
        fixture.clock.advance(Duration.ZERO);

        assertThat(fixture.holder().flatMap(Holder::label)).contains("readers (1)");
    }

    @Test
    void readersOfAFreeLockAskInParallel() {
        delayAcquires();
        List<CompletableFuture<Lease>> readers = startReaders(20);

        fixture.clock.advance(ROUND_TRIP);

        assertThat(readers).allMatch(CompletableFuture::isDone);
        assertThat(fixture.backend.reads).hasSize(20);
    }

    @Test
    void onlyTheFirstReaderAsksWhileAWriterHoldsTheLock() {
        LockRequest writer = fixture.acquireByOtherClient(MINUTE);
        List<CompletableFuture<Lease>> readers = startReaders(31);
        assertThat(fixture.backend.reads)
                .as("before and after the subscription")
                .hasSize(2);
        delayAcquires();

        var _ = fixture.otherClient.release(writer);
        fixture.clock.advance(ROUND_TRIP.multipliedBy(5));

        assertThat(readers).allMatch(CompletableFuture::isDone);
        assertThat(fixture.backend.reads).hasSize(2 + 31);
    }

    @Test
    void aReaderDoesNotOvertakeAWriterOfItsManager() {
        Lease first = fixture.acquire(read);
        CompletableFuture<Lease> writer = fixture.startWaiter(MINUTE);
        CompletableFuture<Lease> reader = startReader();

        first.close();
        fixture.clock.advance(Duration.ofSeconds(10));
        assertThat(writer).isDone();
        assertThat(reader).isNotDone();

        writer.join().close();
        fixture.clock.advance(Duration.ofMillis(5));
        assertThat(reader).isDone();
        assertThat(fixture.backend.handOvers).isEmpty();
    }

    @Test
    void aWriterHoldsBackReadersWithTwoRequestsEachSecond() throws Exception {
        fixture.acquire(read);
        CompletableFuture<Lease> writer = fixture.startWaiter(MINUTE);
        fixture.backend.acquires.clear();
        fixture.backend.holdBacks.clear();

        for (int i = 0; i < 21; i++) {
            fixture.clock.advance(Duration.ofMillis(500));
            assertThat(read.tryAcquire()).isEmpty();
        }

        assertThat(writer).isNotDone();
        assertThat(fixture.backend.acquires).hasSize(10);
        assertThat(fixture.backend.holdBacks).hasSize(10);
    }

    @Test
    void readersReturnAtTheDeadlineOfTheWriter() throws Exception {
        fixture.acquire(read);
        CompletableFuture<Lease> writer = fixture.startWaiter(Duration.ofMillis(2_500));

        fixture.clock.advance(Duration.ofMillis(2_500));

        assertThat(writer)
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .withMessageContaining("readers (1)");
        assertThat(read.tryAcquire()).isPresent();
    }

    @Test
    void theNextWriterHoldsBackReadersWhenTheFirstGivesUp() throws Exception {
        fixture.acquire(read);
        CompletableFuture<Lease> first = fixture.startWaiter(Duration.ofMillis(100));
        CompletableFuture<Lease> second = fixture.startWaiter(MINUTE);

        fixture.clock.advance(Duration.ofMillis(102));

        assertThat(first).isCompletedExceptionally();
        assertThat(second).isNotDone();
        assertThat(read.tryAcquire()).isEmpty();
    }

    @Test
    void aWriterBehindAnExclusiveHolderHoldsNobodyBack() {
        fixture.acquireByOtherClient(MINUTE);
        CompletableFuture<Lease> writer = fixture.startWaiter(MINUTE);

        fixture.clock.advance(Duration.ofSeconds(20));

        assertThat(writer).isNotDone();
        assertThat(fixture.backend.holdBacks).isEmpty();
    }

    @Test
    void aWriterFollowsTheLastReaderOfItsManagerWithoutSignals() {
        try (EngineFixture polling = EngineFixture.withoutFeature(ReleaseSignals.class)) {
            Lease reader = polling.acquire(polling.lock.withMode(LockMode.READ));
            CompletableFuture<Lease> writer = polling.startWaiter(MINUTE);
            polling.clock.advance(Duration.ofSeconds(5));

            reader.close();
            polling.clock.advance(Duration.ZERO);

            assertThat(writer).isCompleted();
        }
    }

    @Test
    void aReleaseDoesNotWaitBehindAsynchronousReaders() {
        Lease lease = fixture.acquire(read);
        delayAcquires();
        List<CompletableFuture<Lease>> readers =
                Stream.generate(() -> read.acquireAsync(MINUTE)).limit(20).toList();
        fixture.clock.advance(Duration.ZERO);

        CompletableFuture<ReleaseOutcome> released = lease.releaseAsync();
        fixture.clock.advance(Duration.ZERO);

        assertThat(released).isCompletedWithValue(ReleaseOutcome.RELEASED);
        assertThat(readers).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void aWriterNoticesTheEndOfItsOwnReadersDuringItsRequest() {
        try (EngineFixture polling = EngineFixture.withoutFeature(ReleaseSignals.class)) {
            DistributedLock shared = polling.lock.withMode(LockMode.READ);
            List<Lease> readers = List.of(polling.acquire(shared), polling.acquire(shared));
            CompletableFuture<Lease> writer = polling.startWaiter(MINUTE);
            polling.clock.advance(Duration.ofSeconds(5));
            polling.backend.onAcquire(request -> {
                Acquisition answer = request.get();
                polling.blockFor(ROUND_TRIP);
                return answer;
            });

            readers.get(0).close();
            polling.clock.advance(Duration.ZERO);
            readers.get(1).close();
            polling.clock.advance(ROUND_TRIP.multipliedBy(3));

            assertThat(writer).isCompleted();
        }
    }

    @Test
    void aWriterAsksWhenTheReaderBeforeItGivesUp() {
        Lease member = fixture.acquire(read);
        CompletableFuture<Lease> cancelled = fixture.lock.acquireAsync(MINUTE);
        fixture.clock.advance(Duration.ZERO);
        cancelled.cancel(true);
        member.close();
        fixture.clock.advance(Duration.ofMillis(300));
        CompletableFuture<Lease> reader = read.acquireAsync(Duration.ofMillis(200));
        CompletableFuture<Lease> writer = fixture.startWaiter(Duration.ofSeconds(1));

        fixture.clock.advance(Duration.ofMillis(200));

        assertThat(reader).isCompletedExceptionally();
        assertThat(writer).isCompleted();
    }

    @Test
    void aWriterBehindAGrantedReaderPollsOftenAgain() throws Exception {
        try (EngineFixture polling = EngineFixture.withoutFeature(ReleaseSignals.class)) {
            LockRequest other = polling.acquireByOtherClient(MINUTE);
            CompletableFuture<Lease> reader =
                    polling.lock.withMode(LockMode.READ).acquireAsync(MINUTE);
            CompletableFuture<Lease> writer = polling.startWaiter(MINUTE);
            polling.clock.advance(Duration.ofSeconds(10));
            var _ = polling.otherClient.release(other);
            assertThat(polling.otherClient.tryAcquire(other.withMode(LockMode.READ)))
                    .isInstanceOf(Acquisition.Granted.class);
            polling.run(() -> {
                while (!reader.isDone()) {
                    polling.blockFor(Duration.ofMillis(1));
                }
                return reader.join().release();
            });
            polling.clock.advance(Duration.ZERO);

            assertThat(polling.otherClient.release(other.withMode(LockMode.READ)))
                    .isEqualTo(Ownership.HELD);
            polling.clock.advance(Duration.ofMillis(100));

            assertThat(writer).isCompleted();
        }
    }

    @Test
    void aReaderWaitsForAPlaceInAFullGroup() {
        List<Lease> members = Stream.generate(() -> fixture.acquire(read))
                .limit(ReadLeases.MAX_READERS)
                .toList();
        List<CompletableFuture<Lease>> waiting = startReaders(20);
        fixture.backend.reads.clear();

        members.get(0).close();
        fixture.clock.advance(ReadLeases.RETRY_WHEN_FULL.plusMillis(1));

        assertThat(waiting).filteredOn(CompletableFuture::isDone).containsExactly(waiting.get(0));
        assertThat(fixture.backend.reads).hasSizeLessThanOrEqualTo(3);
    }

    @Test
    void asynchronousCallsAndSeveralLocksRead() throws Exception {
        CompletableFuture<Lease> async = read.acquireAsync(MINUTE);
        CompletableFuture<LockMode> call =
                read.callAsync(Duration.ZERO, lease -> CompletableFuture.completedFuture(lease.mode()));
        Leases several = fixture.run(() -> fixture.manager.acquireAll(
                List.of("a", EngineFixture.NAME), MINUTE, lock -> lock.withMode(LockMode.READ)));
        fixture.clock.advance(Duration.ZERO);

        assertThat(call).isCompletedWithValue(LockMode.READ);
        assertThat(fixture.holder().flatMap(Holder::label)).contains("readers (2)");
        several.close();
        CompletableFuture<ReleaseOutcome> released = async.join().releaseAsync();
        fixture.clock.advance(Duration.ZERO);
        assertThat(released).isCompletedWithValue(ReleaseOutcome.RELEASED);
        assertThat(fixture.holder()).isEmpty();
    }

    @Test
    void aThreadThatWritesMayReadButNotTheOtherWayRound() throws Exception {
        ReadWriteLock lock = ThreadLocks.of(fixture.manager).readWriteLock(EngineFixture.NAME);
        assertThat(lock.readLock()).isNotEqualTo(lock.writeLock());

        assertThat(lock.writeLock().tryLock()).isTrue();
        assertThatThrownBy(lock.readLock()::unlock).isInstanceOf(IllegalMonitorStateException.class);
        assertThat(lock.readLock().tryLock()).isTrue();
        lock.writeLock().unlock();
        assertThat(fixture.holder().flatMap(Holder::label)).contains("me");
        lock.readLock().unlock();
        assertThat(fixture.holder()).isEmpty();

        assertThat(lock.readLock().tryLock()).isTrue();
        assertThat(lock.readLock().tryLock()).isTrue();
        assertThat(fixture.holder().flatMap(Holder::label)).contains("readers (1)");
        assertThatThrownBy(lock.writeLock()::tryLock).hasMessageContaining("unlock the read lock first");
        lock.readLock().unlock();
        lock.readLock().unlock();
        assertThat(fixture.holder()).isEmpty();
    }
}
