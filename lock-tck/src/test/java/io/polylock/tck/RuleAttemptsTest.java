// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.RuleAttempts;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.engine.TestExecutionResult.Status;

/** Only an observation that came too late is repeated, and the result of a rule says what happened. */
class RuleAttemptsTest {

    /** Answers the first request after the TTL of the rules about expiry. */
    static class LateOnce extends MemoryTckTest {
        LateOnce() {
            store.inject(new Stall(2, TestTime.TTL.multipliedBy(2)));
        }
    }

    /** Answers every acquire request after its TTL. */
    static class AlwaysLate extends MemoryTckTest {
        @Override
        LockBackend defect(LockBackend correct) {
            return new DelegatingBackend(correct) {
                @Override
                public Acquisition tryAcquire(LockRequest request) {
                    Acquisition answer = super.tryAcquire(request);
                    store.pass(request.ttl());
                    return answer;
                }
            };
        }
    }

    /** Drops the first lock that it grants, and then stalls. */
    static class DropsOneGrant extends MemoryTckTest {
        private final AtomicBoolean dropped = new AtomicBoolean();

        @Override
        Duration simulatedStall() {
            return TestTime.TIMEOUT;
        }

        @Override
        LockBackend defect(LockBackend correct) {
            return new DelegatingBackend(correct) {
                @Override
                public Acquisition tryAcquire(LockRequest request) {
                    Acquisition answer = super.tryAcquire(request);
                    if (!dropped.getAndSet(true)) {
                        release(request);
                        store.pass(Duration.ofMillis(70));
                    }
                    return answer;
                }
            };
        }
    }

    /** Does not answer the first acquire request, on a machine that is only busy. */
    static class SilentOnce extends MemoryTckTest {
        private final AtomicBoolean wasSilent = new AtomicBoolean();

        @Override
        Duration simulatedStall() {
            return Duration.ofMillis(900);
        }

        @Override
        LockBackend defect(LockBackend correct) {
            return new DelegatingBackend(correct) {
                @Override
                public Acquisition tryAcquire(LockRequest request) {
                    if (!wasSilent.getAndSet(true)) {
                        store.pass(request.answerWithin());
                        throw new LockBackendException(Outcome.NOT_APPLIED, "no answer in time");
                    }
                    return super.tryAcquire(request);
                }
            };
        }
    }

    /** The same, because the JVM was paused. */
    static class PausedOnce extends SilentOnce {
        @Override
        Duration simulatedStall() {
            return TestTime.TIMEOUT;
        }
    }

    /** A correct backend whose store cannot answer within less than 40 ms. */
    static class MissesShortLimits extends MemoryTckTest {
        @Override
        LockBackend defect(LockBackend correct) {
            return new DelegatingBackend(correct) {
                @Override
                public Acquisition tryAcquire(LockRequest request) {
                    if (request.answerWithin().toMillis() < 40) {
                        store.pass(request.answerWithin());
                        throw new LockBackendException(Outcome.UNKNOWN, "no answer in time");
                    }
                    return super.tryAcquire(request);
                }
            };
        }
    }

    /** Takes a refusal for contention. */
    static class IgnoresRefusals extends MemoryTckTest {
        @Override
        LockBackend defect(LockBackend correct) {
            return new FailureMappingBackend(correct) {
                @Override
                Acquisition acquireFailed(LockBackendException failure) {
                    return new Acquisition.Contended(Optional.empty());
                }
            };
        }
    }

    @Test
    void aLateObservationIsRepeatedAndReported() {
        RuleRun run = RuleRun.of(LateOnce.class, "REN-1");

        assertThat(run.result().getStatus()).isEqualTo(Status.SUCCESSFUL);
        assertThat(run.repetitions()).singleElement().asString().startsWith("an observation that was needed within ");
    }

    @Test
    void aRuleWithoutATimelyObservationIsNotVerified() {
        RuleRun run = RuleRun.all(AlwaysLate.class, Map.of(RuleAttempts.FAIL_IF_LATE, "false"), "REN-1")
                .get(0);

        assertThat(run.failure())
                .isInstanceOf(NotVerifiedException.class)
                .hasMessageStartingWith("not verified: all 8 attempts were too late");
        assertThat(run.repetitions()).hasSize(7);
    }

    @Test
    void aRuleWithoutATimelyObservationFailsOnRequest() {
        RuleRun run = RuleRun.all(AlwaysLate.class, Map.of(RuleAttempts.FAIL_IF_LATE, "true"), "REN-1")
                .get(0);

        assertThat(run.result().getStatus()).isEqualTo(Status.FAILED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"HON-3", "LOS-1", "LOS-12"})
    void twoHoldersAreFinalOnABusyMachine(String rule) {
        RuleRun run = RuleRun.of(DropsOneGrant.class, rule);

        assertThat(run.failure()).hasMessageContaining("the lease is still valid after another owner got the lock");
        assertThat(run.repetitions()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"INP-2", "WAY-14"})
    void aMissingAnswerIsFinalUnlessTheJvmWasPaused(String rule) {
        assertThat(RuleRun.of(SilentOnce.class, rule).failure()).hasMessageContaining("no answer in time");

        RuleRun paused = RuleRun.of(PausedOnce.class, rule);
        assertThat(paused.result().getStatus()).isEqualTo(Status.SUCCESSFUL);
        assertThat(paused.repetitions()).singleElement().asString().contains("the JVM was paused");
    }

    @Test
    void aFailureNamesTheStateOfTheLock() {
        assertThat(RuleRun.of(DropsOneGrant.class, "ACQ-1").failure().getSuppressed())
                .extracting(Throwable::getMessage)
                .containsExactly("the rule ran on a lock that was never held");
    }

    @Test
    void aFailureNamesTheFaultsBeforeIt() {

        List<RuleRun> runs = RuleRun.all(IgnoresRefusals.class, Map.of(), "FEN-6", "STO-10");

        assertThat(runs.get(1).failure().getSuppressed())
                .extracting(Throwable::getMessage)
                .singleElement()
                .asString()
                .endsWith(":\n  jumpClock by FEN-6\n  refusals by STO-10");
    }

    @Test
    void theNamesOfRunningUndosAreNoLeak() {
        assertThat(RuleRun.of(MissesShortLimits.class, "LIF-7").result().getThrowable())
                .isEmpty();
    }
}
