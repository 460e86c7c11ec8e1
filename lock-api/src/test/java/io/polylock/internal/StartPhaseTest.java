// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import static io.polylock.internal.EngineFixture.CLOSE_GRACE;
import static io.polylock.internal.EngineFixture.NAME;
import static io.polylock.internal.EngineFixture.TIMEOUT;
import static io.polylock.internal.EngineFixture.VALIDITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerAccess;
import io.polylock.ManagerOptions;
import io.polylock.internal.acquire.StartPhase;
import io.polylock.internal.common.EngineSettings;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** The first call of a manager while the JVM loads classes, or under a CPU quota, which delays each timer. */
class StartPhaseTest {

    private static final Duration SHORT_WAIT = Duration.ofMillis(500);
    private static final Duration LONG = Duration.ofMinutes(5);

    private final VirtualClock clock = new VirtualClock();
    private final ScriptedBackend backend = new ScriptedBackend(MemoryLockBackend.of(MemoryStore.on(clock)), clock);
    private final AtomicInteger failedEvents = new AtomicInteger();
    private final AtomicInteger stalls = new AtomicInteger(Integer.MAX_VALUE);
    private volatile Duration stall = Duration.ofMillis(80);
    private volatile Duration loadingTime = Duration.ZERO;
    private final AtomicBoolean warm = new AtomicBoolean();
    private final LockManager manager = newManager();

    enum First {
        TRY((clock, manager) -> clock.fork(() -> manager.lock(NAME).tryAcquire().orElseThrow())),
        WAIT((clock, manager) -> clock.fork(() -> manager.lock(NAME).acquire(SHORT_WAIT))),
        ASYNC_TRY((clock, manager) -> manager.lock(NAME).acquireAsync(Duration.ZERO)),
        ASYNC_WAIT((clock, manager) -> manager.lock(NAME).acquireAsync(SHORT_WAIT)),
        READ((clock, manager) -> clock.fork(
                () -> manager.lock(NAME).withMode(LockMode.READ).tryAcquire().orElseThrow())),
        PERMIT((clock, manager) -> manager.lock(NAME).withPermits(3).acquireAsync(SHORT_WAIT));

        @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
        final BiFunction<VirtualClock, LockManager, CompletableFuture<Lease>> start;

        First(BiFunction<VirtualClock, LockManager, CompletableFuture<Lease>> start) {
            this.start = start;
        }
    }

    @AfterEach
    void close() throws Exception {
        clock.join(
                clock.fork(() -> {
                    manager.close();
                    return true;
                }),
                LONG);
    }

    @ParameterizedTest
    @EnumSource
    void aThrottledFirstCallGetsTheLockWithTheValidityOfItsLastRequest(First call) throws Exception {
        failAfterTimeLimit(4);

        Lease lease = clock.join(call.start.apply(clock, manager), LONG);

        assertThat(lease.remaining()).isEqualTo(VALIDITY);
        assertThat(backend.acquires.size() + backend.reads.size()).isEqualTo(5);
        assertThat(failedEvents).hasValue(0);
    }

    @ParameterizedTest
    @EnumSource(names = {"TRY", "ASYNC_TRY"})
    void aGrantWithoutAnAnswerIsUndoneAndTheRepetitionHasAnotherOwner(First call) throws Exception {
        backend.onAcquire(request -> {
            backend.onAcquire(next -> next.get());
            var unused = request.get();
            pass(TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });

        assertThat(clock.join(call.start.apply(clock, manager), LONG).remaining())
                .isEqualTo(VALIDITY);

        assertThat(backend.acquires)
                .extracting(sent -> sent.request().owner())
                .hasSize(2)
                .doesNotHaveDuplicates();
        assertThat(backend.releases.get(0).request().owner())
                .isEqualTo(backend.acquires.get(0).request().owner());
    }

    @ParameterizedTest
    @EnumSource(names = {"TRY", "ASYNC_TRY"})
    void repetitionsEndAfterTwoMinutesWithOneEvent(First call) {
        failAfterTimeLimit(Integer.MAX_VALUE);
        long start = clock.nanoTime();

        assertFails(call);

        assertThat(Duration.ofNanos(clock.nanoTime() - start))
                .isBetween(Duration.ofSeconds(120), Duration.ofSeconds(123));
        clock.advance(Duration.ZERO);
        assertThat(failedEvents).hasValue(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TRY", "ASYNC_TRY"})
    void anUnknownOutcomeStaysUnknownAfterRepetitionsThatWereNotApplied(First call) {
        backend.onAcquire(request -> {
            failAfterTimeLimit(Integer.MAX_VALUE);
            pass(TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });

        assertThatThrownBy(() -> clock.join(call.start.apply(clock, manager), LONG))
                .cause()
                .hasFieldOrPropertyWithValue("outcome", Outcome.UNKNOWN);
        assertThat(backend.acquires).hasSizeGreaterThan(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"WAIT", "ASYNC_WAIT"})
    void aTimeoutReportsTheTimeOfAllRepetitions(First call) {
        var unused = backend.tryAcquire(new LockRequest(new LockName(NAME), OwnerToken.random(), "", LONG, TIMEOUT));
        failAfterTimeLimit(3);

        assertThatThrownBy(() -> clock.join(call.start.apply(clock, manager), LONG))
                .cause()
                .isInstanceOfSatisfying(LockTimeoutException.class, timeout -> assertThat(timeout.waited())
                        .isGreaterThan(TIMEOUT.multipliedBy(3)));
    }

    @Test
    void repetitionsEndWithTheThrottling() {
        stalls.set(15);
        failAfterTimeLimit(Integer.MAX_VALUE);

        assertFails(First.TRY);

        assertThat(backend.acquires).hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"1200, 1", "2000, 2", "6000, 4"})
    void aStoreThatHangsIsAskedUntilTheClassesAreLoaded(long loadingMillis, int requests) {
        stalls.set(0);
        loadingTime = Duration.ofMillis(loadingMillis);
        failAfterTimeLimit(Integer.MAX_VALUE);

        assertFails(First.TRY);

        assertThat(backend.acquires).hasSize(requests);
    }

    @Test
    void theSystemClockHasAStartPhaseThatSeesTheClassesOfTheJvm() {
        StartPhase.Source source = StartPhase.Source.of(LockClock.system(), backend);

        assertThat(source.longest()).isEqualTo(StartPhase.LONGEST);
        assertThat(source.loadedClasses().getAsLong()).isPositive();
        assertThat(source.warm())
                .isSameAs(StartPhase.Source.of(LockClock.system(), backend).warm());
    }

    @Test
    void aSinglePauseIsNoThrottling() {
        stalls.set(1);
        stall = Duration.ofMillis(1_900);
        failAfterTimeLimit(1);

        assertFails(First.TRY);
    }

    @Test
    void aCoarseTimerIsNoThrottling() {
        stall = Duration.ofMillis(16);
        failAfterTimeLimit(1);

        assertFails(First.TRY);
    }

    @Test
    void aRefusalIsNotRepeated() {
        backend.onAcquire(request -> {
            pass(TIMEOUT);
            throw new LockBackendException(Outcome.REFUSED, "wrong password");
        });

        assertFails(First.TRY);

        assertThat(backend.acquires).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"TRY", "ASYNC_TRY"})
    void laterCallsAreNotRepeated(First call) throws Exception {
        failAfterTimeLimit(1);
        var unused = clock.join(call.start.apply(clock, manager), LONG).release();
        failAfterTimeLimit(1);

        assertFails(call);
    }

    @Test
    void aCallIsNotRepeatedAfterAnotherManagerHasLoadedTheClasses() throws Exception {
        LockManager other = newManager();
        var unused = clock.join(First.TRY.start.apply(clock, other), LONG).release();
        failAfterTimeLimit(1);

        assertFails(First.TRY);
    }

    @Test
    void closingEndsThePauseOfAnAsynchronousCall() throws Exception {
        failAfterTimeLimit(1);
        CompletableFuture<Lease> call = First.ASYNC_TRY.start.apply(clock, manager);
        clock.advance(TIMEOUT);

        close();

        assertThatThrownBy(() -> clock.join(call, LONG)).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(backend.acquires).hasSize(1);
    }

    @Test
    void aCancelledCallIsNotRepeated() {
        failAfterTimeLimit(1);
        CompletableFuture<Lease> call = First.ASYNC_TRY.start.apply(clock, manager);
        clock.advance(TIMEOUT);

        assertThat(call.cancel(false)).isTrue();
        assertThat(warm).as("the end of the first call").isTrue();
        clock.advance(TIMEOUT);

        assertThat(backend.acquires).hasSize(1);
    }

    private void assertFails(First call) {
        assertThatThrownBy(() -> clock.join(call.start.apply(clock, manager), LONG))
                .hasCauseInstanceOf(LockBackendException.class);
    }

    private void failAfterTimeLimit(int requests) {
        AtomicInteger left = new AtomicInteger(requests);
        backend.onAcquire(request -> {
            if (left.getAndDecrement() <= 0) {
                return request.get();
            }
            pass(TIMEOUT);
            throw new LockBackendException(Outcome.NOT_APPLIED, "no connection in time");
        });
    }

    private void pass(Duration time) {
        try {
            clock.pass(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private LockManager newManager() {
        LockClock throttled = new DelegatingClock(clock) {
            @Override
            public Workers newWorkers(String name) {
                return new DelegatingWorkers(super.newWorkers(name)) {
                    @Override
                    public Scheduled after(Duration delay, Runnable task) {
                        return super.after(stalls.getAndDecrement() > 0 ? delay.plus(stall) : delay, task);
                    }
                };
            }
        };
        long start = clock.nanoTime();
        LockListener listener = new LockListener() {
            @Override
            public void failed(LockEvent.Failed event) {
                failedEvents.incrementAndGet();
            }
        };
        ManagerOptions options = new ManagerOptions("me", TIMEOUT, CLOSE_GRACE, throttled, List.of(listener));
        return ManagerAccess.on(new Engine(
                backend,
                options,
                EngineSettings.DEFAULTS,
                new StartPhase.Source(
                        StartPhase.LONGEST, () -> Math.min(clock.nanoTime() - start, loadingTime.toNanos()), warm)));
    }
}
