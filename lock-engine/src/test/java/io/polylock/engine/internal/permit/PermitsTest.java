// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.permit;

import static io.polylock.engine.internal.EngineFixture.NAME;
import static io.polylock.engine.internal.EngineFixture.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.ThreadLocks;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.GarbageCollection;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReleaseSignals;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Locks with several permits, on the virtual clock. The rules PER of the test kit cover their safety. */
class PermitsTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final RecordingListener listener = new RecordingListener();

    @AutoClose
    private final EngineFixture fixture = new EngineFixture(listener);

    private final ScriptedBackend backend = fixture.backend;

    /** Takes permits as another client, and returns its requests. */
    private static List<LockRequest> takeByOtherClient(EngineFixture fixture, int permits) {
        List<LockRequest> requests = IntStream.rangeClosed(1, permits)
                .mapToObj(permit -> permit == 1 ? NAME : NAME + "#permit-" + permit)
                .map(name ->
                        new LockRequest(new LockName(name), OwnerToken.random(), "other", Duration.ofHours(1), TIMEOUT))
                .toList();
        requests.forEach(fixture.otherClient::tryAcquire);
        return requests;
    }

    private CompletableFuture<Lease> startWaiter(int permits, Duration wait) {
        CompletableFuture<Lease> waiter =
                fixture.clock.fork(() -> fixture.lock.withPermits(permits).acquire(wait));
        settle();
        return waiter;
    }

    private void settle() {
        fixture.clock.advance(Duration.ZERO);
    }

    private List<String> storedNames() {
        return fixture
                .otherClient
                .feature(Inspection.class)
                .orElseThrow()
                .list(Optional.empty(), 200, TIMEOUT)
                .holders()
                .stream()
                .map(Holder::name)
                .toList();
    }

    private List<Class<?>> eventTypes() {
        settle();
        return listener.events.stream().<Class<?>>map(LockEvent::getClass).toList();
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 101})
    void aNumberOutOfRangeIsRefusedWithTheRuleAndTheValue(int permits) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> fixture.lock.withPermits(permits))
                .withMessage("the number of permits must be 1 to 100 but was " + permits);
    }

    @Test
    void aNameMustLeaveRoomForTheNumberOfThePermit() {
        DistributedLock tooLong = fixture.manager.lock("😀".repeat(241));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> tooLong.withPermits(2))
                .withMessageContaining("at most 240 code points but has 241");
        assertThat(backend.acquires).isEmpty();
        fixture.acquire(tooLong.withPermits(1)).close();
        DistributedLock longest = fixture.manager.lock("😀".repeat(240)).withPermits(100);
        assertThat(IntStream.range(0, 100)
                        .map(_ -> fixture.acquire(longest).permit())
                        .max())
                .hasValue(100);
    }

    @Test
    void permitsAreStoredUnderTheirOwnNamesAndReportTheNameOfTheLock() throws Exception {
        DistributedLock lock = fixture.lock.withPermits(3);
        List<Lease> leases = List.of(fixture.acquire(lock), fixture.acquire(lock), fixture.acquire(lock));

        assertThat(storedNames()).containsExactly(NAME, NAME + "#permit-2", NAME + "#permit-3");
        assertThat(leases).extracting(Lease::lockName).containsOnly(NAME);
        assertThat(lock.tryAcquire()).isEmpty();
        assertThat(backend.acquires)
                .as("a manager does not ask for what it holds")
                .hasSize(3);
    }

    @Test
    void aSearchForTakenPermitsNeedsTwoRoundTrips() throws Exception {
        takeByOtherClient(fixture, 100);

        assertThat(fixture.lock.withPermits(100).tryAcquire()).isEmpty();

        assertThat(backend.acquires).hasSize(1);
        assertThat(backend.batches)
                .singleElement()
                .satisfies(probe -> assertThat(probe).hasSize(99));
        assertThat(eventTypes()).containsExactly(LockEvent.Contended.class);
    }

    @Test
    void aSearchFindsTheOnlyFreePermit() {
        takeByOtherClient(fixture, 99);

        assertThat(fixture.acquire(fixture.lock.withPermits(100)).permit()).isEqualTo(100);
        assertThat(backend.acquires.size() + backend.batches.size()).isLessThanOrEqualTo(3);
    }

    @Test
    void withoutBatchesASearchAsksForEachPermit() throws Exception {
        try (EngineFixture plain = EngineFixture.withoutFeature(BatchRenewal.class)) {
            takeByOtherClient(plain, 10);

            assertThat(plain.lock.withPermits(10).tryAcquire()).isEmpty();
            assertThat(plain.backend.acquires).hasSize(10);
        }
    }

    @Test
    void aSearchEndsAtTheFirstFailure() {
        backend.onAcquire(_ -> {
            throw ScriptedBackend.noAnswer();
        });

        assertThatThrownBy(fixture.lock.withPermits(10)::tryAcquire).isInstanceOf(LockBackendException.class);

        assertThat(backend.acquires).hasSize(1);
        assertThat(eventTypes()).containsOnlyOnce(LockEvent.Failed.class).contains(LockEvent.Undo.class);
        assertThat(listener.events).extracting(LockEvent::lockName).containsOnly(NAME);
    }

    @Test
    void aProbeWithoutAnAnswerIsNotTakenForPermitsThatAreHeld() {
        takeByOtherClient(fixture, 10);
        backend.onRenewAll(_ -> {
            throw ScriptedBackend.noAnswer();
        });

        assertThatThrownBy(fixture.lock.withPermits(10)::tryAcquire).isInstanceOf(LockBackendException.class);
    }

    @Test
    void anInterruptedProbeKeepsTheFailureOfTheBackend() throws Exception {
        takeByOtherClient(fixture, 10);
        LockBackendException failure = ScriptedBackend.noAnswer();
        backend.onRenewAll(_ -> {
            Thread.currentThread().interrupt();
            throw failure;
        });

        assertThat(fixture.failureOf(() -> fixture.lock.withPermits(10).acquire(Duration.ofSeconds(1))))
                .isInstanceOf(InterruptedException.class)
                .hasSuppressedException(failure);
    }

    @Test
    void aSearchEndsAtTheDeadline() throws Exception {
        try (EngineFixture slow = EngineFixture.withoutFeature(BatchRenewal.class)) {
            takeByOtherClient(slow, 100);
            slow.backend.onAcquire(request -> {
                slow.blockFor(Duration.ofMillis(100));
                return request.get();
            });

            assertThat(slow.failureOf(() -> slow.lock.withPermits(100).acquire(Duration.ofSeconds(1))))
                    .isInstanceOf(LockTimeoutException.class);
            assertThat(slow.backend.acquires).hasSize(10);
        }
    }

    @Test
    void oneWaitingCallAsksOnceMoreForEachPermitAfterItsSubscription() {
        List<LockRequest> others = takeByOtherClient(fixture, 16);
        AtomicInteger subscriptions = new AtomicInteger();
        backend.onWatch(_ -> subscriptions.incrementAndGet());
        CompletableFuture<Lease> waiter = startWaiter(16, MINUTE);
        fixture.clock.advance(Duration.ofSeconds(3));

        fixture.otherClient.release(others.get(6));
        settle();

        assertThat(waiter.join().permit()).isEqualTo(7);
        assertThat(subscriptions).hasValue(16);
        assertThat(backend.acquires).hasSize(1 + 16 + 1);
        assertThat(eventTypes()).containsExactly(LockEvent.Contended.class, LockEvent.Acquired.class);
        assertThat(listener.eventsOf(LockEvent.Acquired.class).get(0).waited()).isEqualTo(Duration.ofSeconds(3));
    }

    @Test
    void callsAreServedInOrderAndKeepTheSubscriptions() {
        List<LockRequest> others = takeByOtherClient(fixture, 2);
        AtomicInteger subscriptions = new AtomicInteger();
        backend.onWatch(_ -> subscriptions.incrementAndGet());
        List<CompletableFuture<Lease>> waiters =
                IntStream.range(0, 5).mapToObj(_ -> startWaiter(2, MINUTE)).toList();
        int requests = backend.acquires.size();

        fixture.otherClient.release(others.get(1));
        for (int i = 0; i < waiters.size(); i++) {
            settle();
            assertThat(waiters.stream().filter(CompletableFuture::isDone))
                    .containsExactlyElementsOf(waiters.subList(0, i + 1));
            waiters.get(i).join().close();
        }

        assertThat(subscriptions).hasValue(2);
        assertThat(backend.acquires).hasSize(requests + 1);
        assertThat(backend.handOvers).hasSize(4);
        assertThat(storedNames()).containsExactly(NAME);
    }

    @Test
    void grantsThatNoCallNeedsAreReleasedWithoutEventsAndWithoutTheMinimumHold() {
        List<LockRequest> others = takeByOtherClient(fixture, 4);
        CompletableFuture<Lease> waiter =
                fixture.lock.withPermits(4).withMinHold(MINUTE).acquireAsync(MINUTE);
        settle();
        backend.onAcquire(request -> {
            fixture.blockFor(Duration.ofMillis(1));
            return request.get();
        });

        others.forEach(fixture.otherClient::release);
        fixture.clock.advance(Duration.ofMillis(10));

        assertThat(backend.releases).hasSize(3);
        waiter.join().close();
        assertThat(storedNames()).hasSize(1);
        assertThat(eventTypes())
                .containsExactly(LockEvent.Contended.class, LockEvent.Acquired.class, LockEvent.Released.class);
        assertThat(listener.events).extracting(LockEvent::lockName).containsOnly(NAME);
    }

    @Test
    void renewalsAndLossesAreReportedUnderTheNameOfTheLock() {
        takeByOtherClient(fixture, 1);
        Lease lease = fixture.acquire(fixture.lock.withPermits(2));
        fixture.clock.advance(Duration.ofSeconds(11));

        fixture.manager.revoke(NAME + "#permit-2");
        fixture.clock.advance(Duration.ofSeconds(11));

        assertThat(eventTypes())
                .containsExactly(LockEvent.Acquired.class, LockEvent.Renewed.class, LockEvent.Lost.class);
        assertThat(listener.events).extracting(LockEvent::lockName).containsOnly(NAME);
        assertThatThrownBy(lease::close).hasMessageContaining("'" + NAME + "'");
    }

    @Test
    void aTimeoutIsOneEventAndEndsAllRequests() {
        takeByOtherClient(fixture, 4);
        CompletableFuture<Lease> blocking = startWaiter(4, Duration.ofSeconds(1));
        CompletableFuture<Lease> asynchronous = fixture.lock.withPermits(4).acquireAsync(Duration.ofSeconds(2));
        fixture.clock.advance(Duration.ofSeconds(2));
        int requests = backend.acquires.size();
        fixture.clock.advance(MINUTE);

        for (CompletableFuture<Lease> waiter : List.of(blocking, asynchronous)) {
            assertThatThrownBy(waiter::join).cause().isInstanceOfSatisfying(LockTimeoutException.class, timeout -> {
                assertThat(timeout.lockName()).isEqualTo(NAME);
                assertThat(timeout.freeIn()).isPresent();
            });
        }
        assertThat(backend.acquires).hasSize(requests);
        assertThat(eventTypes())
                .containsExactly(
                        LockEvent.Contended.class,
                        LockEvent.Contended.class,
                        LockEvent.TimedOut.class,
                        LockEvent.TimedOut.class);
    }

    @Test
    void aWaitOnAStoreThatStopsAnsweringIsNoTimeout() {
        takeByOtherClient(fixture, 4);
        CompletableFuture<Lease> waiter = startWaiter(4, Duration.ofSeconds(20));

        backend.onAcquire(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        fixture.clock.advance(Duration.ofSeconds(20));

        assertThatThrownBy(waiter::join).hasCauseInstanceOf(LockBackendException.class);
        assertThat(eventTypes()).containsOnlyOnce(LockEvent.Failed.class).doesNotContain(LockEvent.TimedOut.class);
    }

    @Test
    void aWaitOutlastsAnOutage() {
        backend.onAcquire(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        CompletableFuture<Lease> waiter = startWaiter(4, MINUTE);
        fixture.clock.advance(Duration.ofSeconds(10));

        backend.onAcquire(Supplier::get);
        fixture.clock.advance(Duration.ofSeconds(2));

        assertThat(waiter.join().isHeld()).isTrue();
        assertThat(storedNames()).hasSize(1);
        waiter.join().close();
    }

    @Test
    void aRefusalEndsAllWaitingCalls() {
        takeByOtherClient(fixture, 2);
        List<CompletableFuture<Lease>> waiters = List.of(startWaiter(2, MINUTE), startWaiter(2, MINUTE));
        LockBackendException refusal = new LockBackendException(Outcome.REFUSED, "no right");

        backend.onAcquire(_ -> {
            throw refusal;
        });
        fixture.clock.advance(Duration.ofSeconds(6));

        waiters.forEach(waiter -> assertThatThrownBy(() -> waiter.getNow(null)).hasCause(refusal));
    }

    @Test
    void withoutSignalsACallAsksOnceMoreBeforeItsDeadline() {
        try (EngineFixture polling = EngineFixture.withoutFeature(ReleaseSignals.class)) {
            List<LockRequest> others = takeByOtherClient(polling, 2);
            CompletableFuture<Lease> waiter = polling.lock.withPermits(2).acquireAsync(Duration.ofSeconds(1));
            polling.clock.advance(Duration.ofMillis(900));

            polling.otherClient.release(others.get(1));
            polling.clock.advance(Duration.ofMillis(100));

            assertThat(waiter.join().permit()).isEqualTo(2);
        }
    }

    @Test
    void aBlockingCallGetsItsPermitWhileStagesBlockTheThreadsThatCompleteFutures() {
        for (String name : List.of("a", "b")) {
            var _ = fixture.manager.lock(name).callAsync(MINUTE, _ -> {
                fixture.blockFor(Duration.ofSeconds(5));
                return CompletableFuture.completedFuture(true);
            });
        }
        List<LockRequest> others = takeByOtherClient(fixture, 2);
        CompletableFuture<Lease> waiter = startWaiter(2, MINUTE);

        fixture.otherClient.release(others.get(0));
        settle();

        assertThat(waiter).isCompleted();
    }

    @Test
    void closingTheManagerEndsWaitingCalls() {
        takeByOtherClient(fixture, 2);
        List<CompletableFuture<Lease>> waiters =
                List.of(startWaiter(2, MINUTE), fixture.lock.withPermits(2).acquireAsync(MINUTE));
        settle();

        fixture.close();

        waiters.forEach(waiter -> assertThatThrownBy(() -> waiter.get(10, TimeUnit.SECONDS))
                .hasCauseInstanceOf(IllegalStateException.class));
    }

    @Test
    void theQueueDoesNotKeepALeaseReachable() {
        List<LockRequest> others = takeByOtherClient(fixture, 2);
        CompletableFuture<WeakReference<Lease>> first = fixture.clock.fork(
                () -> new WeakReference<>(fixture.lock.withPermits(2).acquire(MINUTE)));
        settle();
        CompletableFuture<Lease> second = startWaiter(2, MINUTE);

        fixture.otherClient.release(others.get(0));
        settle();

        GarbageCollection.assertCollected(first.join());
        assertThat(second).isNotDone();
    }

    @Test
    void severalLocksAndExtensionsUsePermits() throws Exception {
        takeByOtherClient(fixture, 1);

        try (Leases leases =
                fixture.manager.acquireAll(List.of(NAME, "b"), Duration.ZERO, lock -> lock.withPermits(2))) {
            Lease lease = leases.lease(NAME);
            fixture.lock.withTtl(Duration.ofHours(2)).extend(lease);

            assertThat(lease.permit()).isEqualTo(2);
            assertThat(fixture.manager.holder(NAME + "#permit-2").orElseThrow().remaining())
                    .contains(Duration.ofHours(2));
        }
    }

    @Test
    void aThreadCannotUseItsPermitAsAnExclusiveLock() {
        Lock shared =
                ThreadLocks.of(fixture.manager, lock -> lock.withPermits(2)).lock(NAME);
        Lock exclusive = ThreadLocks.of(fixture.manager).lock(NAME);
        assertThat(shared.tryLock()).isTrue();

        assertThatIllegalStateException().isThrownBy(exclusive::tryLock).withMessageContaining("permits = 2");
        assertThatIllegalStateException().isThrownBy(exclusive::lock);
        assertThatIllegalStateException().isThrownBy(() -> exclusive.tryLock(1, TimeUnit.SECONDS));

        shared.unlock();
        assertThat(storedNames()).isEmpty();
    }

    @Test
    void permitsThatAreReleasedTogetherReachAllWaitingManagers() throws Exception {
        List<LockRequest> others = takeByOtherClient(fixture, 3);
        ManagerOptions options =
                ManagerOptions.DEFAULTS.withClock(fixture.clock).withCloseGrace(Duration.ZERO);
        for (int round = 0; round < 50; round++) {
            List<LockManager> managers = Stream.generate(
                            () -> LockManager.of(MemoryLockBackend.of(fixture.store), options))
                    .limit(3)
                    .toList();
            List<CompletableFuture<Lease>> calls = new ArrayList<>();
            for (LockManager manager : managers) {
                calls.add(manager.lock(NAME).withPermits(3).acquireAsync(MINUTE));
                settle();
            }

            others.forEach(fixture.otherClient::release);
            settle();

            assertThat(calls).allMatch(CompletableFuture::isDone);
            calls.forEach(call -> call.join().close());
            managers.forEach(LockManager::close);
            others = takeByOtherClient(fixture, 3);
        }
    }
}
