// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.CallKind;
import io.polylock.engine.internal.CapacityTest;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.LeaseKind;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The cause that a call names when its wait ends. */
class TimeoutCauseTest {

    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @AutoClose
    private final EngineFixture fixture = new EngineFixture();

    private final DistributedLock read = LeaseKind.READER.of(fixture.lock);
    private final ReadLeases otherReaders =
            fixture.otherClient.feature(ReadLeases.class).orElseThrow();

    static Stream<Arguments> kindsAndWaits() {
        return CapacityTest.kinds()
                .flatMap(kinds ->
                        Stream.of(Duration.ZERO, WAIT).map(wait -> Arguments.of(kinds.get()[0], kinds.get()[1], wait)));
    }

    private Throwable failureOf(CompletableFuture<?> call) {
        fixture.clock.advance(WAIT);
        assertThat(call).isCompletedExceptionally();
        return call.handle((_, failure) -> Futures.withoutWrapper(failure)).join();
    }

    private Throwable failureOf(CallKind call, DistributedLock lock, Duration wait) {
        return failureOf(call.acquire(fixture.clock, lock, wait));
    }

    private static LockRequest otherRequest() {
        return new LockRequest(new LockName(EngineFixture.NAME), OwnerToken.random(), "", MINUTE, WAIT);
    }

    private void addReadersOfOtherClient(int count) {
        for (int i = 0; i < count; i++) {
            assertThat(fixture.otherClient.tryAcquire(otherRequest().withMode(LockMode.READ)))
                    .isInstanceOf(Acquisition.Granted.class);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aReaderNamesAWaitingWriter(CallKind call) {
        addReadersOfOtherClient(1);
        otherReaders.holdBackReaders(otherRequest());

        assertThat(failureOf(call, read, Duration.ZERO)).hasMessageEndingWith("; a writer held it or waited for it");
        assertThat(failureOf(call, read, WAIT))
                .hasMessage(
                        "lock 'orders/42' was not free within 1.0 s; held by readers (1); a waiting writer held back new readers");
    }

    @ParameterizedTest
    @EnumSource
    void aReaderNamesAWaitingWriterOfItsManager(CallKind call) {
        fixture.acquire(read);
        var _ = fixture.startWaiter(MINUTE);

        assertThat(failureOf(call, read, WAIT))
                .hasMessageEndingWith("; a waiting writer of this lock manager was ahead");
    }

    @ParameterizedTest
    @EnumSource
    void aReaderNamesTheWriterThatHoldsTheLock(CallKind call) {
        fixture.acquireByOtherClient(MINUTE);

        assertThat(failureOf(call, read, WAIT))
                .hasMessageContaining("held by other client")
                .hasMessageNotContaining("writer");
    }

    @ParameterizedTest
    @EnumSource
    void aReaderNamesTheLimitOfReaders(CallKind call) {
        addReadersOfOtherClient(ReadLeases.MAX_READERS);

        for (Duration wait : List.of(Duration.ZERO, WAIT)) {
            assertThat(failureOf(call, read, wait))
                    .hasMessageEndingWith("; it had the limit of 256 readers")
                    .isInstanceOfSatisfying(
                            LockTimeoutException.class,
                            timeout -> assertThat(timeout.freeIn()).isEmpty());
        }
    }

    @ParameterizedTest
    @MethodSource("io.polylock.engine.internal.CapacityTest#kinds")
    void aCallNamesTheEarlierCallsOfItsManager(LeaseKind kind, CallKind call) {
        DistributedLock lock = kind.of(fixture.lock);
        List<Lease> held = Stream.generate(() -> fixture.acquire(lock))
                .limit(kind.mostHolders())
                .toList();
        CompletableFuture<Lease> earlier = call.acquire(fixture.clock, lock, MINUTE);
        fixture.clock.advance(Duration.ZERO);
        CompletableFuture<Lease> later = call.acquire(fixture.clock, lock, WAIT);
        fixture.clock.advance(Duration.ZERO);
        held.getFirst().close();

        assertThat(failureOf(later))
                .isInstanceOf(LockTimeoutException.class)
                .hasMessageEndingWith("; it went to earlier calls in the queue of this lock manager, 1 in all");
        assertThat(earlier).isCompleted();
    }

    @ParameterizedTest
    @MethodSource("kindsAndWaits")
    void theOwnRequestWithAnUnknownOutcomeIsAFailureOfTheStore(LeaseKind kind, CallKind call, Duration wait) {
        DistributedLock lock = kind.of(fixture.lock);
        for (int i = 1; kind == LeaseKind.PERMIT && i < LeaseKind.PERMITS; i++) {
            fixture.acquire(lock);
        }
        loseAGrantAndItsUndo(fixture, lock.withMode(LockMode.WRITE));

        assertThat(failureOf(call, lock, wait))
                .hasMessageContaining("may be held by an earlier request of this lock manager")
                .isInstanceOfSatisfying(
                        LockBackendException.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
        assertThatThrownBy(lock::tryAcquire).isInstanceOf(LockBackendException.class);
    }

    @ParameterizedTest
    @EnumSource
    void aCallForAPermitSaysWhetherAllWereTaken(CallKind call) {
        for (int permit = 1; permit <= LeaseKind.PERMITS; permit++) {
            LockName slot = Slot.of(new LockName(EngineFixture.NAME), permit).storedName();
            var _ = fixture.otherClient.tryAcquire(new LockRequest(slot, OwnerToken.random(), "", MINUTE, WAIT));
        }
        DistributedLock lock = LeaseKind.PERMIT.of(fixture.lock);
        assertThat(failureOf(call, lock, Duration.ZERO)).hasMessageEndingWith("; all 8 permits were taken");
        assertThat(failureOf(call, lock, WAIT)).hasMessageEndingWith("; all 8 permits were taken");

        // The probe shows free permits, which other calls take first.
        fixture.backend.onRenewAll(
                step -> Collections.nCopies(step.get().size(), new RenewResult.Answered(Ownership.ABSENT)));
        fixture.backend.onAcquire(step -> {
            fixture.blockFor(WAIT.dividedBy(2));
            return step.get();
        });
        assertThat(failureOf(call, lock, WAIT))
                .hasMessageEndingWith("; the wait ended before all permits were asked for");
    }

    @Test
    void aHolderThatIsKnownToBeAnotherOneIsATimeout() {
        fixture.acquireByOtherClient(MINUTE);
        loseAGrantAndItsUndo(fixture, fixture.lock);

        assertThat(failureOf(CallKind.BLOCKING, fixture.lock, WAIT))
                .isInstanceOf(LockTimeoutException.class)
                .hasMessageContaining("other client");
    }

    @Test
    void aTakenLockIsNoFailureAfterTheUndoWasAnswered() throws Exception {
        fixture.acquireByOtherClient(MINUTE);
        loseAGrantAndItsUndo(fixture, fixture.lock);
        fixture.backend.onRelease(Supplier::get);
        fixture.clock.advance(Duration.ofMillis(50));

        assertThat(fixture.lock.tryAcquire()).isEmpty();
    }

    @Test
    void aQueueStopsBlamingTheOwnRequestSoonAfterItsUndoWasAnswered() {
        try (EngineFixture plain = EngineFixture.withoutFeature(Inspection.class)) {
            plain.acquireByOtherClient(MINUTE);
            loseAGrantAndItsUndo(plain, plain.lock);
            plain.clock.advance(Duration.ofMillis(10));
            var _ = plain.lock.acquireAsync(MINUTE);
            plain.clock.advance(Duration.ofMillis(10));
            plain.backend.onRelease(Supplier::get);
            CompletableFuture<Lease> waiting = plain.lock.acquireAsync(WAIT.multipliedBy(2));
            plain.clock.advance(WAIT.multipliedBy(2));

            assertThat(waiting)
                    .failsWithin(Duration.ZERO)
                    .withThrowableThat()
                    .withCauseInstanceOf(LockTimeoutException.class);
        }
    }

    /** So it is on a master whose only replica hangs. */
    @Test
    void aShortWaitDoesNotCallALockTakenThatItsOwnFailedRequestHolds() throws Exception {
        List<Acquisition> answers = new CopyOnWriteArrayList<>();
        fixture.backend.onAcquire(step -> {
            Acquisition answer = step.get();
            answers.add(answer);
            if (answer instanceof Acquisition.Granted) {
                fixture.blockFor(Duration.ofMillis(answers.size() == 1 ? 10 : 300));
                throw ScriptedBackend.noAnswer();
            }
            return answer;
        });
        fixture.backend.onRelease(step -> {
            fixture.blockFor(Duration.ofMillis(150));
            return step.get();
        });

        assertThat(fixture.failureOf(() -> fixture.lock.acquire(Duration.ofMillis(400))))
                .isInstanceOf(LockBackendException.class);
        assertThat(answers).hasAtLeastOneElementOfType(Acquisition.Contended.class);
    }

    @Test
    void aTakenLockIsNoFailureWhileTheLastRequestOfAWaitIsUndone() throws Exception {
        fixture.acquireByOtherClient(MINUTE);
        fixture.backend.onAcquire(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        fixture.backend.onRelease(step -> {
            fixture.blockFor(Duration.ofMillis(10));
            return step.get();
        });
        assertThat(fixture.failureOf(() -> fixture.lock.acquire(Duration.ofMillis(1))))
                .isInstanceOf(LockBackendException.class);
        fixture.backend.onAcquire(Supplier::get);

        assertThat(fixture.lock.tryAcquire()).isEmpty();
    }

    @Test
    void aRequestThatArrivesAfterItsFirstUndoIsRecognisedByItsOwnerToken() {
        AtomicReference<Supplier<Acquisition>> late = new AtomicReference<>();
        fixture.backend.onAcquire(step -> {
            late.set(step);
            throw ScriptedBackend.noAnswer();
        });
        assertThatThrownBy(fixture.lock::tryAcquire).isInstanceOf(LockBackendException.class);
        fixture.clock.advance(Duration.ZERO);
        fixture.backend.onAcquire(Supplier::get);
        assertThat(late.get()).isNotNull().extracting(Supplier::get).isInstanceOf(Acquisition.Granted.class);

        assertThat(failureOf(CallKind.BLOCKING, fixture.lock, WAIT)).isInstanceOf(LockBackendException.class);
    }

    private static void loseAGrantAndItsUndo(EngineFixture fixture, DistributedLock lock) {
        fixture.backend.onAcquire(step -> {
            var _ = step.get();
            throw ScriptedBackend.noAnswer();
        });
        fixture.backend.onRelease(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        assertThatThrownBy(lock::tryAcquire).hasMessage("no answer");
        fixture.backend.onAcquire(Supplier::get);
    }
}
