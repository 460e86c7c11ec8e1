// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import static io.polylock.engine.internal.ScriptedBackend.last;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.DelegatingClock;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockClock;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BlockingAcquireTest {

    private static final Duration LONGEST_WAIT = Duration.ofSeconds(Long.MAX_VALUE);
    /** A wait that is not a multiple of a pause between two requests. */
    private static final Duration WAIT = Duration.ofNanos(1_234_567_891);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    /** Waits for the lock until an exception of the given type, and returns how long that took. */
    private <E extends Throwable> Duration timeUntil(Class<E> expected, Duration wait) throws Exception {
        long start = engineFixture.clock.nanoTime();
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(wait)))
                .isInstanceOf(expected);
        return Duration.ofNanos(engineFixture.clock.nanoTime() - start);
    }

    @Test
    void acquiresAFreeLockAtOnce() throws Exception {
        assertThat(engineFixture
                        .run(() -> engineFixture.lock.acquire(Duration.ZERO))
                        .isHeld())
                .isTrue();
        assertThat(engineFixture.clock.nanoTime()).isZero();
    }

    @Test
    void refusesANegativeWaitWithoutARequest() {
        assertThatThrownBy(() -> engineFixture.lock.acquire(Duration.ofNanos(-1)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("a wait must not be negative but was -0.000001 ms");
        assertThat(engineFixture.backend.acquires).isEmpty();
    }

    @Test
    void aWaitOfZeroSendsOneRequest() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(timeUntil(LockTimeoutException.class, Duration.ZERO)).isZero();
        assertThat(engineFixture.backend.acquires).hasSize(1);
        assertThat(engineFixture.backend.inspections).hasValue(0);
    }

    @Test
    void aTimeoutAfterAWaitOfZeroReportsWhenTheTtlOfTheHolderEnds() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ZERO)))
                .isInstanceOfSatisfying(
                        LockTimeoutException.class, e -> assertThat(e.freeIn()).contains(EngineFixture.TTL));
    }

    @Test
    void aWaitEndsExactlyAtItsDeadline() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(timeUntil(LockTimeoutException.class, WAIT)).isEqualTo(WAIT);
    }

    @Test
    void aWaitOfOneNanosecondEndsExactlyAtItsDeadline() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        Duration shortest = Duration.ofNanos(1);
        assertThat(timeUntil(LockTimeoutException.class, shortest)).isEqualTo(shortest);
    }

    @Test
    void aTimeoutReportsTheHolderAndWhenItsTtlEnds() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ofSeconds(10))))
                .isInstanceOfSatisfying(LockTimeoutException.class, e -> {
                    assertThat(e.lockName()).isEqualTo(EngineFixture.NAME);
                    assertThat(e.waited()).isEqualTo(Duration.ofSeconds(10));
                    assertThat(e.holderLabel()).contains("other client");
                    assertThat(e.freeIn().orElseThrow()).isBetween(Duration.ofSeconds(20), Duration.ofMillis(20_050));
                });
    }

    @Test
    void aFailedInspectionOfTheHolderIsIgnored() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        engineFixture.backend.onInspect(() -> {
            throw new IllegalStateException("inspection failed");
        });
        assertThat(timeUntil(LockTimeoutException.class, WAIT)).isEqualTo(WAIT);
    }

    @Test
    void acquiresAReleasedLockWithinOneSafetyPoll() throws Exception {
        var holder = engineFixture.acquireByOtherClient(Duration.ofHours(1));
        CompletableFuture<Lease> waiter =
                engineFixture.clock.fork(() -> engineFixture.lock.acquire(Duration.ofHours(1)));
        engineFixture.clock.advance(Duration.ofMinutes(5));
        assertThat(waiter).isNotDone();
        assertThat(engineFixture.otherClient.release(holder)).isNotNull();
        engineFixture.clock.advance(Duration.ofMillis(1_200));
        assertThat(waiter).isCompleted();
    }

    @Test
    void pollsAboutOnceASecondAtMost() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofHours(1));
        assertThat(timeUntil(LockTimeoutException.class, Duration.ofMinutes(10)))
                .isEqualTo(Duration.ofMinutes(10));
        assertThat(engineFixture.backend.acquires).hasSizeLessThan(600 * 10 / 8 + 10);
    }

    @Test
    void acquiresTheLockWhenTheTtlOfTheHolderEnds() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofMillis(700));
        Lease lease = engineFixture.run(() -> engineFixture.lock.acquire(Duration.ofHours(1)));
        assertThat(lease.isHeld()).isTrue();
        assertThat(Duration.ofNanos(engineFixture.clock.nanoTime()))
                .isBetween(Duration.ofMillis(700), Duration.ofMillis(702));
    }

    @Test
    void sendsALastRequestShortlyBeforeTheDeadline() throws Exception {
        var holder = engineFixture.acquireByOtherClient(Duration.ofHours(1));
        CompletableFuture<Lease> waiter =
                engineFixture.clock.fork(() -> engineFixture.lock.acquire(Duration.ofSeconds(10)));
        engineFixture.clock.advance(Duration.ofMillis(9_949));
        assertThat(engineFixture.otherClient.release(holder)).isNotNull();
        // the last request follows after half of the time that is left after a poll, and jitter can delay that poll
        assertThat(engineFixture.clock.join(waiter, Duration.ofMillis(50)).isHeld())
                .isTrue();
    }

    @Test
    void theLongestWaitDoesNotOverflow() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofMinutes(5));
        assertThat(engineFixture
                        .run(() -> engineFixture.lock.acquire(LONGEST_WAIT))
                        .isHeld())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(longs = {Long.MAX_VALUE - 3_000_000_000L, Long.MIN_VALUE, -3_000_000_000L})
    void worksWithANanoTimeThatOverflowsOrIsNegative(long offset) throws Exception {
        try (EngineFixture shifted = new EngineFixture(clock -> new ShiftedClock(clock, offset))) {
            shifted.acquireByOtherClient(Duration.ofSeconds(10));
            Lease lease = shifted.run(() -> shifted.lock.acquire(LONGEST_WAIT));
            assertThat(Duration.ofNanos(shifted.clock.nanoTime()))
                    .isBetween(Duration.ofSeconds(10), Duration.ofMillis(10_002));
            shifted.clock.advance(EngineFixture.TTL.multipliedBy(3));
            assertThat(lease.isHeld()).isTrue();
            assertThat(shifted.failureOf(() -> shifted.lock.acquire(WAIT))).isInstanceOf(LockTimeoutException.class);
        }
    }

    @Test
    void aRefusalByTheStoreIsThrownAtOnce() throws Exception {
        answerEachRequestWith(Outcome.REFUSED);
        assertThat(timeUntil(LockBackendException.class, LONGEST_WAIT)).isZero();
        assertThat(engineFixture.backend.acquires).hasSize(1);
    }

    @Test
    void aRequestThatWasNotAppliedIsRepeatedUntilTheDeadline() throws Exception {
        answerEachRequestWith(Outcome.NOT_APPLIED);
        assertThat(timeUntil(LockBackendException.class, WAIT)).isEqualTo(WAIT);
        assertThat(engineFixture.backend.acquires).hasSizeGreaterThan(3);
    }

    @Test
    void aRequestWithUnknownOutcomeIsRepeatedUntilTheDeadline() throws Exception {
        answerEachRequestWith(Outcome.UNKNOWN);
        assertThat(timeUntil(LockBackendException.class, WAIT)).isEqualTo(WAIT);
        assertThat(engineFixture.backend.acquires).hasSizeGreaterThan(3);
    }

    @Test
    void acquiresAfterAnOutage() {
        engineFixture.store.setNetwork(Network.LOSES_REPLIES);
        CompletableFuture<Lease> waiter = engineFixture.clock.fork(() -> engineFixture.lock.acquire(LONGEST_WAIT));
        engineFixture.clock.advance(Duration.ofMinutes(1));
        engineFixture.store.setNetwork(Network.UP);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(waiter.join().isHeld()).isTrue();
    }

    @Test
    void acquiresAgainIfTheValidityIsOverWhenTheAnswerArrives() throws Exception {
        engineFixture.backend.onAcquire(step -> {
            var granted = step.get();
            if (engineFixture.backend.acquires.size() == 1) {
                engineFixture.blockFor(EngineFixture.TTL);
            }
            return granted;
        });
        assertThat(engineFixture
                        .run(() -> engineFixture.lock.acquire(LONGEST_WAIT))
                        .isHeld())
                .isTrue();
        assertThat(engineFixture.backend.acquires).hasSize(2);
    }

    @Test
    void noRequestIsPendingAfterTheDeadline() throws Exception {
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.blockFor(
                    last(engineFixture.backend.acquires).request().answerWithin());
            throw ScriptedBackend.noAnswer();
        });
        Duration wait = Duration.ofSeconds(5);
        assertThat(timeUntil(LockBackendException.class, wait)).isEqualTo(wait);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, -1, Long.MIN_VALUE})
    void pausesBetweenRequestsIfTheReportedTtlHasEnded(long freeInSeconds) throws Exception {
        engineFixture.backend.onAcquire(_ -> {
            if (engineFixture.backend.acquires.size() > 100) {
                throw new LockBackendException(Outcome.REFUSED, "hot loop");
            }
            return new Acquisition.Contended(Optional.of(Duration.ofSeconds(freeInSeconds)));
        });
        assertThat(timeUntil(LockTimeoutException.class, Duration.ofSeconds(10)))
                .isEqualTo(Duration.ofSeconds(10));
    }

    @Test
    void theLongestTtlOfAHolderDoesNotOverflow() throws Exception {
        engineFixture.backend.onAcquire(
                _ -> new Acquisition.Contended(Optional.of(Duration.ofSeconds(Long.MAX_VALUE, 999_999_999))));
        assertThat(timeUntil(LockTimeoutException.class, WAIT)).isEqualTo(WAIT);
    }

    @Test
    void pollsALockWhoseTtlIsNotReported() throws Exception {
        try (EngineFixture plain = EngineFixture.withoutFeature(ReadLeases.class)) {
            plain.backend.onAcquire(_ -> new Acquisition.Contended(Optional.empty()));

            assertThat(plain.failureOf(() -> plain.lock.acquire(Duration.ofMinutes(1))))
                    .isInstanceOf(LockTimeoutException.class);
            assertThat(plain.clock.nanoTime()).isEqualTo(Duration.ofMinutes(1).toNanos());
            assertThat(plain.backend.acquires).hasSizeBetween(11, 17);
        }
    }

    private void answerEachRequestWith(Outcome outcome) {
        engineFixture.backend.onAcquire(_ -> {
            throw new LockBackendException(outcome, "scripted");
        });
    }

    /** A clock whose {@code nanoTime} starts at another value. */
    private static final class ShiftedClock extends DelegatingClock {

        private final long offset;

        ShiftedClock(LockClock delegate, long offset) {
            super(delegate);
            this.offset = offset;
        }

        @Override
        public long nanoTime() {
            return delegate.nanoTime() + offset;
        }
    }

    /** The TTL of the holder ends while the store is down, so the wait fails because of the store and not because of the holder. */
    @ParameterizedTest
    @ValueSource(ints = {700, 1_500, 7_000, 60_000})
    void throwsTheFailureIfTheStoreWasDownForMostOfTheWait(int waitMillis) throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofMillis(waitMillis / 3));
        AtomicInteger requests = new AtomicInteger();
        LockBackendException refused = new LockBackendException(Outcome.NOT_APPLIED, "connection refused");
        engineFixture.backend.onAcquire(step -> {
            if (requests.getAndIncrement() > 0) {
                throw refused;
            }
            return step.get();
        });

        Throwable failure = engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ofMillis(waitMillis)));

        assertThat(failure).isSameAs(refused);
        assertThat(requests.get()).isGreaterThan(2);
    }

    @Test
    void aTimeoutReportsThatTheSameManagerHoldsTheLock() throws Exception {
        engineFixture.acquire();
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(WAIT)))
                .isInstanceOf(LockTimeoutException.class)
                .hasMessageContaining("this lock manager holds it itself, for another thread or for an earlier call");
    }

    @Test
    void throwsATimeoutIfOnlyTheLastRequestHadNoAnswer() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofHours(1));
        AtomicInteger requests = new AtomicInteger();
        engineFixture.backend.onAcquire(step -> {
            if (requests.getAndIncrement() > 0) {
                engineFixture.blockFor(Duration.ofMillis(300).minusNanos(engineFixture.clock.nanoTime()));
                throw ScriptedBackend.noAnswer();
            }
            return step.get();
        });

        Throwable failure = engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ofMillis(300)));

        assertThat(failure).isInstanceOf(LockTimeoutException.class);
        assertThat(failure.getSuppressed()).hasSize(1);
        assertThat(engineFixture.clock.nanoTime())
                .isEqualTo(Duration.ofMillis(300).toNanos());
    }
}
