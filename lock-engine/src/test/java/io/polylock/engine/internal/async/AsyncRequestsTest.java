// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.DelayedAnswers;
import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The engine on a backend that answers without a waiting thread, in round trips of 2 ms. */
class AsyncRequestsTest {

    private static final Duration ROUND_TRIP = Duration.ofMillis(2);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @AutoClose
    private final EngineFixture fixture = new EngineFixture();

    private final VirtualClock clock = fixture.clock;
    private final ScriptedBackend store = new ScriptedBackend(MemoryLockBackend.of(fixture.store), clock);
    private final DelayedAnswers backend = new DelayedAnswers(store, clock);
    private final LockManager manager = open(backend);

    private LockManager open(LockBackend on) {
        return LockManager.of(
                on,
                ManagerOptions.DEFAULTS
                        .withLabel("me")
                        .withAnswerWithin(EngineFixture.TIMEOUT)
                        .withCloseGrace(EngineFixture.CLOSE_GRACE)
                        .withClock(clock)
                        .withConnectWithin(Duration.ZERO));
    }

    @AfterEach
    void close() throws Exception {
        fixture.run(() -> {
            manager.close();
            return true;
        });
    }

    private static List<String> names(int count) {
        return IntStream.range(0, count).mapToObj(i -> "items/" + (10_000 + i)).toList();
    }

    private List<String> held(List<String> names) {
        return names.stream()
                .filter(name -> fixture.manager.holder(name).isPresent())
                .toList();
    }

    private CompletableFuture<Integer> call(String name, Duration wait) {
        return manager.lock(name).callAsync(wait, _ -> CompletableFuture.completedFuture(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 60})
    void twoHundredCallsNeedTwoRoundTrips(int waitSeconds) {
        var calls = names(200).stream()
                .map(name -> call(name, Duration.ofSeconds(waitSeconds)))
                .toList();
        clock.advance(ROUND_TRIP.multipliedBy(2));
        assertThat(calls).allSatisfy(call -> assertThat(call).isCompletedWithValue(1));
        assertThat(backend.sent).hasValue(400);
        assertThat(held(names(200))).isEmpty();
    }

    @Test
    void aBurstOfReleasesLeavesRoomForOtherCalls() throws Exception {
        Leases leases = fixture.run(() -> manager.acquireAll(names(4_000), MINUTE));
        leases.all().forEach(lease -> {
            var _ = lease.releaseAsync();
        });
        var others = IntStream.range(0, 200)
                .mapToObj(i -> manager.lock("other/" + i).acquireAsync(MINUTE))
                .toList();

        clock.advance(ROUND_TRIP.multipliedBy(3));

        assertThat(others).allMatch(CompletableFuture::isDone);
    }

    @Test
    void releasesKeepUpWithGrantsUnderOverload() {
        AtomicInteger unreleased = new AtomicInteger();
        for (String name : names(6_000)) {
            var _ = manager.lock(name)
                    .acquireAsync(MINUTE)
                    .thenCompose(lease -> {
                        unreleased.incrementAndGet();
                        return lease.releaseAsync();
                    })
                    .thenRun(unreleased::decrementAndGet);
        }

        clock.advance(ROUND_TRIP.multipliedBy(10));

        assertThat(unreleased).hasValueBetween(1, 1_024);
        clock.advance(MINUTE);
    }

    @Test
    void releaseAsyncEndsTheLeaseAtOnceAndTheLockAfterARoundTrip() {
        Lease lease = fixture.acquire(manager.lock("a"));
        CompletableFuture<ReleaseOutcome> release = lease.releaseAsync();
        assertThat(lease.isHeld()).isFalse();
        assertThat(held(List.of("a"))).hasSize(1);
        clock.advance(ROUND_TRIP);
        assertThat(release).isCompletedWithValue(ReleaseOutcome.RELEASED);
        assertThat(held(List.of("a"))).isEmpty();
    }

    @Test
    void aWrapperThatOnlyPassesTheFeatureOnIsNotBypassed() throws Exception {
        LockManager wrapped = open(new DelegatingBackend(backend));
        CompletableFuture<Integer> call =
                wrapped.lock("a").callAsync(MINUTE, _ -> CompletableFuture.completedFuture(1));
        assertThat(clock.join(call, MINUTE)).isOne();
        fixture.run(() -> {
            wrapped.acquireAll(names(3), MINUTE).close();
            wrapped.close();
            return true;
        });
        assertThat(backend.sent).hasValue(0);
    }

    @Test
    void aGrantAfterACancelIsReleased() {
        CompletableFuture<Lease> lease = manager.lock("a").withMinHold(MINUTE).acquireAsync(MINUTE);
        clock.advance(Duration.ZERO);
        lease.cancel(true);
        clock.advance(ROUND_TRIP);
        assertThat(held(List.of("a"))).hasSize(1);
        clock.advance(ROUND_TRIP);
        assertThat(held(List.of("a"))).isEmpty();
    }

    @Test
    void aClosingManagerReleasesTheGrantsOfRequestsInFlight() throws Exception {
        backend.delay = Duration.ofMillis(1_500);
        var calls = names(20).stream().map(name -> call(name, MINUTE)).toList();
        clock.advance(Duration.ZERO);
        close();
        assertThat(store.acquires).hasSize(20);
        assertThat(held(names(20))).isEmpty();
        assertThat(calls).allSatisfy(call -> assertThat(call).isCompletedExceptionally());
    }

    @Test
    void aSilentStoreLeavesNoMoreUnknownRequestsThanCanBeUndone() {
        backend.delay = Duration.ofHours(1);
        store.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        Duration wait = Duration.ofSeconds(9);
        var calls = names(3_000).stream().map(name -> call(name, wait)).toList();
        clock.advance(wait);
        assertThat(calls).allSatisfy(call -> assertThat(call).isCompletedExceptionally());
        assertThat(backend.mostInFlight).hasValue(512);
        assertThat(held(names(3_000))).hasSizeBetween(512, 1_024);
        store.onRelease(Supplier::get);
        backend.delay = ROUND_TRIP;
        clock.advance(Duration.ofSeconds(10));
        assertThat(held(names(3_000))).isEmpty();
    }

    @Test
    void undosGoOneByOneUntilTheStoreAnswersAndThenSixteenTogether() {
        Duration slow = Duration.ofMillis(200);
        backend.delay = slow;
        store.onAcquire(request -> {
            var _ = request.get();
            throw ScriptedBackend.noAnswer();
        });
        names(97).forEach(name -> call(name, Duration.ZERO).isDone());
        clock.advance(slow);
        assertThat(held(names(97))).hasSize(97);
        assertThat(backend.inFlight).hasValue(1);

        clock.advance(slow);
        assertThat(backend.inFlight).hasValue(16);
        clock.advance(slow.multipliedBy(6));
        assertThat(held(names(97))).isEmpty();
    }

    @Test
    void aTimeoutOfSeveralLocksNamesTheWholeWait() throws Exception {
        backend.delay = Duration.ofMillis(200);
        fixture.acquire(fixture.manager.lock("a").withTtl(Duration.ofSeconds(2)).withoutRenewal());
        fixture.acquire(fixture.manager.lock("b"));
        assertThat(fixture.failureOf(() -> manager.acquireAll(List.of("a", "b"), Duration.ofSeconds(3))))
                .hasMessageStartingWith("lock 'b' was not free within 3.0 s");
        assertThat(fixture.failureOf(() -> manager.acquireAll(List.of("b", "c"), Duration.ofSeconds(3))))
                .hasMessageStartingWith("lock 'b' was not free within 3.0 s");
    }

    @Test
    void aTimeoutDuringAReleaseDoesNotCallTheLockHeld() {
        backend.delay = Duration.ofHours(1);
        var _ = fixture.acquire(manager.lock("a")).releaseAsync();
        clock.advance(Duration.ZERO);
        CompletableFuture<Integer> call = call("a", Duration.ofSeconds(1));
        clock.advance(Duration.ofSeconds(1));
        assertThat(call)
                .failsWithin(Duration.ZERO)
                .withThrowableThat()
                .havingCause()
                .withMessage("lock 'a' was not free within 1.0 s; a lease of this lock manager has ended, "
                        + "but the store has not confirmed its release");
    }

    @Test
    void aReleaseDoesNotWaitBehindAcquireRequests() {
        Lease lease = fixture.acquire(manager.lock("a"));
        backend.delay = Duration.ofSeconds(1);
        names(2_000).forEach(name -> call(name, MINUTE).isDone());
        clock.advance(Duration.ZERO);
        backend.delay = ROUND_TRIP;
        CompletableFuture<ReleaseOutcome> release = lease.releaseAsync();
        clock.advance(ROUND_TRIP);
        assertThat(release).isCompletedWithValue(ReleaseOutcome.RELEASED);
    }

    @Test
    void callsEndAtTheirDeadlinesAlthoughBlockedHandOversUseAllThreads() {
        store.onHandOver(handOver -> {
            fixture.blockFor(EngineFixture.TIMEOUT);
            return handOver.get();
        });
        List<Lease> leases = names(40).stream()
                .map(name -> fixture.acquire(manager.lock(name)))
                .toList();
        var heirs = names(40).stream().map(name -> call(name, MINUTE)).toList();
        clock.advance(Duration.ZERO);
        leases.forEach(lease -> lease.releaseAsync().isDone());
        CompletableFuture<Integer> other = call("other", MINUTE);
        clock.advance(ROUND_TRIP.multipliedBy(2));
        assertThat(other).isCompletedWithValue(1);
        clock.advance(Duration.ofSeconds(20));
        assertThat(heirs).allSatisfy(heir -> assertThat(heir).isCompletedWithValue(1));
    }

    @ParameterizedTest
    @CsvSource({"2, 2", "100, 2", "600, 6"})
    void acquireAllAndCloseShareRoundTrips(int locks, int roundTrips) throws Exception {
        long start = clock.nanoTime();
        fixture.run(() -> {
            try (Leases leases = manager.acquireAll(names(locks), MINUTE)) {
                return assertThat(leases.all()).map(Lease::lockName).isEqualTo(names(locks));
            }
        });
        assertThat(Duration.ofNanos(clock.nanoTime() - start)).isEqualTo(ROUND_TRIP.multipliedBy(roundTrips));
        assertThat(backend.sent).hasValue(2 * locks);
        assertThat(held(names(locks))).isEmpty();
    }

    @Test
    void acquireAllHoldsNoLaterLockWhileItWaits() throws Exception {
        List<String> names = List.of("a", "b", "c", "d");
        Lease other = fixture.acquire(fixture.manager.lock("b"));
        CompletableFuture<Leases> all =
                clock.fork(() -> manager.acquireAll(names, MINUTE, lock -> lock.withMinHold(MINUTE)));
        clock.advance(Duration.ofSeconds(1));
        assertThat(held(names)).containsExactly("a", "b");
        other.close();
        assertThat(clock.join(all, MINUTE).all()).hasSize(4).allMatch(Lease::isHeld);
    }

    @Test
    void acquireAllDoesNotOvertakeAWaitingCallOfItsManager() throws Exception {
        fixture.acquire(fixture.manager.lock("c").withTtl(Duration.ofSeconds(5)).withoutRenewal());
        CompletableFuture<Lease> earlier = manager.lock("c").acquireAsync(MINUTE);
        clock.advance(Duration.ofSeconds(1));
        int before = backend.sent.get();
        CompletableFuture<Leases> all = clock.fork(() -> manager.acquireAll(List.of("a", "b", "c", "d"), MINUTE));
        clock.advance(ROUND_TRIP);
        assertThat(backend.sent).hasValue(before + 2);
        Lease first = clock.join(earlier, MINUTE);
        assertThat(all).isNotDone();
        first.close();
        assertThat(clock.join(all, MINUTE).all()).hasSize(4);
    }

    @Test
    void acquireAllWithoutAWaitAsksForOneLockAfterTheOther() throws Exception {
        fixture.acquire(fixture.manager.lock("a"));
        assertThat(fixture.failureOf(() -> manager.acquireAll(List.of("a", "b"), Duration.ZERO)))
                .isInstanceOf(LockTimeoutException.class);
        assertThat(store.acquires).hasSize(1);
    }

    @Test
    void acquireAllReportsASilentStoreAtItsDeadlineAndUndoesEachRequest() throws Exception {
        backend.silent = _ -> store.acquires.isEmpty();
        long start = clock.nanoTime();
        assertThat(fixture.failureOf(() -> manager.acquireAll(names(5), Duration.ofSeconds(1))))
                .isInstanceOf(LockBackendException.class);
        assertThat(Duration.ofNanos(clock.nanoTime() - start)).isEqualTo(Duration.ofSeconds(1));
        clock.advance(Duration.ofSeconds(1));
        assertThat(store.acquires).hasSize(5);
        assertThat(held(names(5))).isEmpty();
    }

    @Test
    void acquireAllDoesNotTakeASilentStoreForATakenLockAfterItsRound() throws Exception {
        backend.delay = Duration.ofHours(1);
        store.onAcquire(_ -> {
            if (backend.inFlight.get() == 0 && store.acquires.size() > 2) {
                fixture.blockFor(ScriptedBackend.last(store.acquires).request().answerWithin());
            }
            throw ScriptedBackend.noAnswer();
        });
        assertThat(fixture.failureOf(() -> manager.acquireAll(names(2), Duration.ofMillis(2_500))))
                .isInstanceOf(LockBackendException.class);
    }

    @Test
    void releasesBehindSilentHandOversEndWithinThreeTimeLimits() {
        store.onHandOver(_ -> {
            fixture.blockFor(EngineFixture.TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });
        List<Lease> leases = names(80).stream()
                .map(name -> fixture.acquire(manager.lock(name)))
                .toList();
        names(80).forEach(name -> call(name, MINUTE).isDone());
        clock.advance(Duration.ZERO);
        var releases = leases.stream().map(Lease::releaseAsync).toList();
        clock.advance(EngineFixture.TIMEOUT.multipliedBy(3));
        assertThat(releases).allSatisfy(release -> assertThat(release).isCompletedWithValue(ReleaseOutcome.UNKNOWN));
        clock.advance(MINUTE);
    }
}
