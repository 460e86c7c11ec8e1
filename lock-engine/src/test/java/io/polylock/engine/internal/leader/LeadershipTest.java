// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.leader;

import static io.polylock.engine.internal.EngineFixture.CLOSE_GRACE;
import static io.polylock.engine.internal.EngineFixture.NAME;
import static io.polylock.engine.internal.EngineFixture.TTL;
import static io.polylock.engine.internal.EngineFixture.VALIDITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.LogCapture;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The election of leaders, on the virtual clock. */
class LeadershipTest {

    private static final Duration DAY = Duration.ofDays(1);

    private final RecordingListener listener = new RecordingListener();

    @AutoClose
    private final EngineFixture fixture = new EngineFixture(listener);

    private final List<Lease> terms = new CopyOnWriteArrayList<>();
    private final List<Duration> interrupts = new CopyOnWriteArrayList<>();

    private Duration now() {
        return Duration.ofNanos(fixture.clock.nanoTime());
    }

    /** Starts a candidate whose task needs some time after its interrupt. */
    private Leadership lead(DistributedLock lock, Duration timeToStop) {
        Leadership leadership = lock.lead(lease -> {
            terms.add(lease);
            try {
                fixture.clock.pass(DAY);
            } catch (InterruptedException e) {
                interrupts.add(now());
                fixture.clock.pass(timeToStop);
            }
        });
        fixture.clock.advance(Duration.ZERO);
        return leadership;
    }

    private Leadership lead() {
        return lead(fixture.lock, Duration.ZERO);
    }

    private void close(AutoCloseable closeable) throws Exception {
        fixture.run(() -> {
            closeable.close();
            return true;
        });
    }

    private void cutOffRenewals() {
        fixture.backend.onRenew(_ -> {
            throw ScriptedBackend.noAnswer();
        });
    }

    @Test
    void badInputIsRefusedBeforeAnyRequest() {
        assertThatIllegalArgumentException()
                .isThrownBy(fixture.lock.withoutRenewal()::lead)
                .withMessageContaining("a leader needs renewal");
        assertThatIllegalArgumentException().isThrownBy(fixture.lock.withTtl(Duration.ofMillis(299))::lead);
        fixture.close();
        assertThatIllegalStateException().isThrownBy(fixture.lock::lead).withMessage("the lock manager is closed");

        assertThat(fixture.backend.acquires).isEmpty();
    }

    @Test
    void aLeaderKeepsItsTermAndAFollowerReportsNoTimeout() {
        Leadership leader = lead();
        Leadership follower = fixture.lock.lead();

        fixture.clock.advance(Duration.ofMinutes(10));

        assertThat(leader.isLeader()).isTrue();
        assertThat(follower.isLeader()).isFalse();
        assertThat(terms).hasSize(1);
        assertThat(listener.eventsOf(LockEvent.TimedOut.class)).isEmpty();
    }

    @Test
    void theTaskIsInterruptedWhenAThirdOfTheTtlIsLeft() {
        Leadership leader = lead(fixture.lock, Duration.ofSeconds(5));
        cutOffRenewals();
        Duration end = VALIDITY.minus(TTL.dividedBy(3));

        fixture.clock.advance(end.minusNanos(1));
        assertThat(leader.isLeader()).isTrue();
        fixture.clock.advance(Duration.ofNanos(1));

        assertThat(interrupts).containsExactly(end);
        assertThat(leader.isLeader()).isFalse();
        assertThat(terms.get(0).isHeld()).isTrue();
    }

    @Test
    void aTermStaysOverAndKeepsItsLockWhileTheTaskIgnoresItsInterrupt() {
        Leadership leader = lead(fixture.lock, Duration.ofMinutes(2));
        cutOffRenewals();
        fixture.clock.advance(Duration.ofSeconds(21));

        fixture.backend.onRenew(Supplier::get);
        fixture.clock.advance(Duration.ofMinutes(1));

        assertThat(leader.isLeader()).isFalse();
        assertThat(terms.get(0).isHeld()).isTrue();
        fixture.clock.advance(Duration.ofMinutes(1));
        assertThat(leader.isLeader()).isTrue();
        assertThat(terms.get(1).fencingToken().orElseThrow())
                .isGreaterThan(terms.get(0).fencingToken().orElseThrow());
    }

    @Test
    void aRevokedLeaderIsInterruptedAtItsNextRenewal() {
        Leadership leader = lead();

        fixture.manager.revoke(NAME);
        fixture.acquireByOtherClient(DAY);
        fixture.clock.advance(TTL.dividedBy(3));

        assertThat(interrupts).hasSize(1);
        assertThat(leader.isLeader()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 8})
    void aTermSurvivesAStepOfTheClock(int secondsBefore) {
        Leadership leader = lead();
        fixture.clock.advance(Duration.ofSeconds(secondsBefore));

        fixture.clock.moveWallClock(Duration.ofSeconds(13));

        for (int second = 0; second < 30; second++) {
            assertThat(leader.isLeader()).isTrue();
            fixture.clock.advance(Duration.ofSeconds(1));
        }
        assertThat(interrupts).isEmpty();
    }

    @Test
    void aTermEndsSoonIfTheRenewalAfterAStepOfTheClockFails() {
        Leadership leader = lead();
        cutOffRenewals();
        fixture.clock.moveWallClock(Duration.ofSeconds(21));
        assertThat(leader.isLeader()).isTrue();

        fixture.clock.advance(Duration.ofSeconds(1));

        assertThat(interrupts).hasSize(1);
    }

    @Test
    void aTermEndsAfterTheMachineSlept() {
        Leadership leader = lead();

        fixture.clock.moveWallClock(Duration.ofHours(1));

        assertThat(leader.isLeader()).isFalse();
        fixture.clock.advance(Duration.ZERO);
        assertThat(interrupts).hasSize(1);
    }

    @Test
    void aMaximumHoldLimitsATermEvenIfItIsShorterThanAThirdOfTheTtl() {
        lead(fixture.lock.withMaxHold(Duration.ofSeconds(5)), Duration.ZERO);

        fixture.clock.advance(Duration.ofSeconds(12));

        assertThat(interrupts).containsExactly(Duration.ofSeconds(5), Duration.ofSeconds(11));
    }

    @Test
    void closeWaitsForTheTaskAndReleases() throws Exception {
        Leadership leader = lead(fixture.lock, Duration.ofSeconds(3));

        close(leader);

        assertThat(now()).isEqualTo(Duration.ofSeconds(3));
        assertThat(fixture.holder()).isEmpty();
        fixture.clock.advance(DAY);
        assertThat(terms).hasSize(1);
    }

    @Test
    void closeLeavesTheLockOfATaskThatStillRunsToItsTtl() throws Exception {
        Leadership leader = lead(fixture.lock, DAY);

        close(leader);

        assertThat(now()).isEqualTo(CLOSE_GRACE);
        assertThat(fixture.holder()).isPresent();
        fixture.clock.advance(TTL);
        assertThat(fixture.holder()).isEmpty();
        assertThat(fixture.backend.releases).isEmpty();
    }

    @Test
    void closeEndsAWaitAtOnce() throws Exception {
        LockRequest other = fixture.acquireByOtherClient(DAY);
        Leadership follower = lead();

        close(follower);

        assertThat(now()).isZero();
        fixture.otherClient.release(other);
        fixture.clock.advance(DAY);
        assertThat(terms).isEmpty();
    }

    @Test
    void aTaskCanCloseItsOwnCandidate() {
        LockRequest other = fixture.acquireByOtherClient(DAY);
        CompletableFuture<Leadership> own = new CompletableFuture<>();
        own.complete(fixture.lock.lead(lease -> {
            terms.add(lease);
            own.join().close();
        }));

        fixture.otherClient.release(other);
        fixture.clock.advance(Duration.ZERO);

        assertThat(fixture.holder()).isEmpty();
        fixture.clock.advance(DAY);
        assertThat(terms).hasSize(1);
    }

    @Test
    void theManagerStopsItsCandidatesTogetherAndWithinOneGrace() throws Exception {
        lead(fixture.lock, Duration.ofSeconds(6));
        lead(fixture.manager.lock("b"), Duration.ofSeconds(6));
        fixture.acquire(fixture.manager.lock("never released"));

        close(fixture.manager);

        assertThat(interrupts).containsExactly(Duration.ZERO, Duration.ZERO);
        assertThat(fixture.backend.releases).hasSize(2);
        assertThat(now()).isEqualTo(CLOSE_GRACE);
    }

    @Test
    void permitsKeepThatManyCandidatesActive() throws Exception {
        List<Leadership> all = IntStream.range(0, 5)
                .mapToObj(_ -> lead(fixture.lock.withPermits(3), Duration.ZERO))
                .toList();
        assertThat(terms).extracting(Lease::permit).containsExactlyInAnyOrder(1, 2, 3);

        close(all.get(0));

        assertThat(all).filteredOn(Leadership::isLeader).containsExactlyElementsOf(all.subList(1, 4));
    }

    @Test
    void failuresAreLoggedAndThoseOfTheStoreOnceAMinute() {
        try (LogCapture log = new LogCapture()) {
            fixture.backend.onAcquire(_ -> {
                throw new LockBackendException(Outcome.REFUSED, "wrong password");
            });
            AssertionError failure = new AssertionError("broken task");
            fixture.lock.lead(_ -> {
                throw failure;
            });
            fixture.clock.advance(Duration.ofMillis(90_500));
            assertThat(log.messages()).hasSize(2).allMatch(message -> message.endsWith("wrong password"));

            fixture.backend.onAcquire(Supplier::get);
            fixture.clock.advance(Duration.ofSeconds(1));

            assertThat(log.causes()).last().isSameAs(failure);
        }
    }

    @Test
    void theTaskHasTheClassLoaderOfTheCaller() throws Exception {
        CompletableFuture<ClassLoader> ofTask = new CompletableFuture<>();
        ClassLoader ofCaller = ClassLoader.getPlatformClassLoader();

        fixture.run(() -> {
            Thread.currentThread().setContextClassLoader(ofCaller);
            return fixture.lock.lead(_ -> ofTask.complete(Thread.currentThread().getContextClassLoader()));
        });

        assertThat(ofTask).isCompletedWithValue(ofCaller);
    }

    @Test
    void aTaskThatClosesTheManagerLeavesOtherHoldersTheirGrace() {
        Lease other = fixture.acquire(fixture.manager.lock("other"));
        CompletableFuture<Boolean> interruptedAfterwards = new CompletableFuture<>();
        fixture.lock.lead(_ -> {
            fixture.manager.close();
            interruptedAfterwards.complete(Thread.currentThread().isInterrupted());
        });

        fixture.clock.advance(CLOSE_GRACE.dividedBy(2));
        assertThat(other.isHeld()).isTrue();
        other.close();

        assertThat(interruptedAfterwards).succeedsWithin(Duration.ofSeconds(10)).isEqualTo(true);
    }
}
