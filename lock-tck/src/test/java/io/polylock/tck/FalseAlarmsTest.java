// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Correct backends that are slow or unusual must pass, also on a machine that is not stalled. */
@Tag("gate")
class FalseAlarmsTest {

    private static void assertPasses(String rule, Stall stall, Mutant.BackendDefect variant) {
        MutantRun run = MutantRun.of(Mutant.ofBackend("correct", "has no defect", rule, variant), stall);

        assertThat(run.verdict()).as(run.toString()).isEqualTo(MutantRun.Verdict.SURVIVED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACQ-5", "INP-2"})
    void aStallOutlastsTheLongTtl(String rule) {
        assertPasses(rule, new Stall(10, TestTime.LONG_TTL.plusSeconds(1)), (correct, store) -> correct);
    }

    @Test
    void aRepeatedRenewalOvertakesTheFirstOne() {
        assertPasses("OBS-1", new Stall(4, Duration.ofMillis(300)), (correct, store) -> correct);
    }

    @Test
    void aStallOutlastsTheWaitBeforeAFailedRequestIsRepeated() {
        AtomicBoolean once = new AtomicBoolean();
        assertPassesOnABusyMachine("ERR-4", request -> !once.getAndSet(true), Duration.ofSeconds(1));
    }

    /** On MongoDB a release waits for seconds behind those of a busy lock. */
    @ParameterizedTest
    @ValueSource(strings = {"CAP-1", "CAP-2", "LOS-1", "LOS-3"})
    void aReleaseOutlastsTheLease(String rule) {
        AtomicBoolean once = new AtomicBoolean();
        assertPasses(rule, Stall.NONE, (correct, store) -> new DelegatingBackend(correct) {
            @Override
            public Ownership release(LockRequest request) {
                if (request.ttl().compareTo(request.answerWithin()) < 0 && !once.getAndSet(true)) {
                    store.pass(request.ttl().plusMillis(100));
                }
                return super.release(request);
            }
        });
    }

    /** The simulated client has the feature, so {@link MemoryTckTest} runs these rules only on the other path of the manager. */
    @ParameterizedTest
    @ValueSource(strings = {"ASY-1", "ASY-2", "ASY-3", "ASY-5", "ASY-6", "CAL-1", "CAL-2", "MUL-1", "MUL-2", "MUL-3"})
    void theBackendHasOnlyBlockingOperations(String rule) {
        assertPasses(
                rule, Stall.NONE, (correct, store) -> DelegatingBackend.without(correct, List.of(AsyncRequests.class)));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACQ-8", "OBS-2"})
    void aPollUsesUpTheRestOfTheWait(String rule) {
        AtomicBoolean once = new AtomicBoolean();
        assertPasses(
                rule,
                Stall.NONE,
                (correct, store) -> timingOut(
                        DelegatingBackend.without(correct, List.of(ReleaseSignals.class)),
                        store,
                        request -> request.answerWithin().toMillis() < 300 && !once.getAndSet(true)));
    }

    private static LockBackend timingOut(LockBackend correct, SimulatedStore store, Predicate<LockRequest> unanswered) {
        return new DelegatingBackend(correct) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                if (unanswered.test(request)) {
                    store.pass(request.answerWithin());
                    throw new LockBackendException(Outcome.UNKNOWN, "no answer in time");
                }
                return super.tryAcquire(request);
            }
        };
    }

    /** The first round trip takes 7 ms and the others 4 ms, so the server gets 3 ms of a timeout of 10 ms. */
    @Test
    void theClientSubtractsARoundTripFromTheTimeLimitOfTheServer() {
        Duration measured = Duration.ofMillis(7);
        Duration needed = Duration.ofMillis(4);
        assertPasses("HON-8", Stall.NONE, (correct, store) -> new DelegatingBackend(correct) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                Duration limit = request.answerWithin().minus(measured);
                if (limit.compareTo(needed) < 0) {
                    store.pass(limit);
                    throw new LockBackendException(Outcome.UNKNOWN, "the server ended the request");
                }
                store.pass(request.ttl().equals(TestTime.LONG_TTL) ? measured : needed);
                return super.tryAcquire(request);
            }
        });
    }

    /** PostgreSQL sends no signal if a request that was in flight at the release has acquired the lock. */
    @ParameterizedTest
    @ValueSource(strings = {"ARQ-3", "SIG-1", "WAI-2", "WAY-10"})
    void aReleaseOvertakesTheRequestOfAWaitingCall(String rule) {
        assertPasses(rule, Stall.NONE, (correct, store) -> new DelegatingBackend(signallingFreeLocks(correct, store)) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                store.pass(Duration.ofMillis(80));
                return super.tryAcquire(request);
            }
        });
    }

    private static LockBackend signallingFreeLocks(LockBackend correct, SimulatedStore store) {
        Inspection inspection = correct.feature(Inspection.class).orElseThrow();
        return FaultMutants.withSignalListener(correct, listener -> new ReleaseSignals.SignalListener() {
            @Override
            public void released() {
                store.pass(Duration.ofMillis(50));
                if (inspection
                        .list(Optional.empty(), 1, TestTime.TIMEOUT)
                        .holders()
                        .isEmpty()) {
                    listener.released();
                }
            }

            @Override
            public void gap() {
                listener.gap();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"ACQ-11", "WAI-8", "WAI-12"})
    void theStoreSignalsWhileTheLockIsHeld(String rule) {
        assertPasses(rule, Stall.NONE, (correct, store) -> WaitMutants.signallingContention(correct, 10));
    }

    @Test
    void falseSignalsRaiseAWaitToTwentyRequests() {
        assertPasses("ACQ-11", Stall.NONE, (correct, store) -> WaitMutants.signallingContention(correct, 17));
    }

    /** The SPI promises no further signal until the client has asked again. */
    @ParameterizedTest
    @ValueSource(strings = {"RWL-7", "SIG-2", "SIG-3"})
    void theStoreIsSilentAfterAFalseSignal(String rule) {
        assertPasses(rule, Stall.NONE, (correct, store) -> new OneSignalPerRequest(correct));
    }

    @Test
    void aStallOutlastsAWaitWithoutAnswers() {
        AtomicBoolean once = new AtomicBoolean();
        assertPassesOnABusyMachine("FLT-11", request -> !once.getAndSet(true), Duration.ofMillis(600));
    }

    @Test
    void aRequestReachesTheBackendLongAfterItsFutureWasCancelled() {
        AtomicInteger requests = new AtomicInteger();
        assertPassesOnABusyMachine("ASY-2", request -> requests.incrementAndGet() == 2, Duration.ofMillis(300));
    }

    /** Delays some acquire requests between the manager and the backend. The rule must then be repeated once. */
    private static void assertPassesOnABusyMachine(String rule, Predicate<LockRequest> late, Duration delay) {
        Mutant stalled = Mutant.ofEngine(
                "correct",
                "has no defect",
                rule,
                (backend, options, store) -> LockManager.of(
                        new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                store.pass(late.test(request) ? delay : Duration.ZERO);
                                return super.tryAcquire(request);
                            }
                        },
                        options));

        MutantRun run = MutantRun.of(stalled, new Stall(1, Duration.ofMillis(70)));

        assertThat(run.verdict()).as(run.toString()).isEqualTo(MutantRun.Verdict.SURVIVED);
        assertThat(run.repetitions()).hasSize(1);
    }

    /** A quorum does that if a subscription reaches a node before the holder's request. */
    @ParameterizedTest
    @ValueSource(strings = {"SIG-1", "SIG-3", "SIG-5"})
    void theStoreSignalsANewSubscriptionToAHeldLock(String rule) {
        assertPasses(
                rule,
                Stall.NONE,
                (correct, store) -> FaultMutants.withSignalListener(correct, listener -> {
                    listener.released();
                    return listener;
                }));
    }

    /** The simulated client subscribes again at once, so it misses no signal. */
    @Test
    void theClientResumesItsSignalsWithoutAGap() {
        assertPasses(
                "WAY-10",
                Stall.NONE,
                (correct, store) ->
                        FaultMutants.withSignalListener(correct, listener -> new ReleaseSignals.SignalListener() {
                            @Override
                            public void released() {
                                listener.released();
                            }

                            @Override
                            public void gap() {}
                        }));
    }
}
