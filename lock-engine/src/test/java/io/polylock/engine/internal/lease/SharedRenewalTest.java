// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static io.polylock.engine.internal.ScriptedBackend.last;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.GarbageCollection;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class SharedRenewalTest {

    private static final Duration INTERVAL = EngineFixture.TTL.dividedBy(3);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private final Map<String, LossCause> losses = new ConcurrentHashMap<>();

    private DistributedLock lock(int number) {
        return engineFixture.manager.lock("shared/" + number);
    }

    private Lease acquire(DistributedLock lock) {
        Lease lease = engineFixture.acquire(lock);
        lease.onLost(cause -> losses.put(lease.lockName(), cause));
        return lease;
    }

    private List<Lease> acquire(int count) {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            leases.add(acquire(lock(i)));
        }
        return leases;
    }

    private List<Integer> batchSizes() {
        return engineFixture.backend.batches.stream().map(List::size).sorted().toList();
    }

    private static Set<String> names(List<LockRequest> batch) {
        return batch.stream().map(request -> request.name().value()).collect(Collectors.toSet());
    }

    /** Replaces the answer to the first request. The store answers the others. */
    private void answerFirstBatchWith(Supplier<List<RenewResult>> answer) {
        AtomicInteger requests = new AtomicInteger();
        engineFixture.backend.onRenewAll(step -> requests.getAndIncrement() == 0 ? answer.get() : step.get());
    }

    @Test
    void leasesThatAreDueTogetherShareARequest() {
        acquire(100);
        engineFixture.clock.advance(INTERVAL);
        assertThat(batchSizes()).containsExactly(100);
        assertThat(engineFixture.backend.renewals).isEmpty();
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(10));
        assertThat(engineFixture.backend.batches)
                .hasSizeBetween(31, 35)
                .allSatisfy(batch -> assertThat(batch).hasSize(100));
        assertThat(losses).isEmpty();
    }

    @Test
    void aRequestRenewsAtMost256Leases() {
        acquire(600);
        engineFixture.clock.advance(INTERVAL);
        assertThat(batchSizes()).containsExactly(88, 256, 256);
    }

    @Test
    void leasesThatWereAcquiredAtDifferentTimesShareFewRequests() {
        for (int i = 0; i < 100; i++) {
            acquire(lock(i));
            engineFixture.clock.advance(INTERVAL.dividedBy(100));
        }
        int before = engineFixture.backend.batches.size() + engineFixture.backend.renewals.size();
        engineFixture.clock.advance(INTERVAL);
        assertThat(engineFixture.backend.batches.size() + engineFixture.backend.renewals.size() - before)
                .isLessThanOrEqualTo(13);
        assertThat(losses).isEmpty();
    }

    @Test
    void onlyLeasesWithSimilarTtlsShareARequest() {
        Duration similar = EngineFixture.TTL.plusMillis(1);
        Duration longer = EngineFixture.TTL.multipliedBy(4);
        for (int i = 0; i < 10; i++) {
            acquire(lock(i));
            acquire(lock(10 + i).withTtl(similar));
            acquire(lock(20 + i).withTtl(longer));
        }
        engineFixture.clock.advance(longer.multipliedBy(5));
        assertThat(engineFixture.backend.batches).allSatisfy(batch -> {
            Set<Duration> ttls = batch.stream().map(LockRequest::ttl).collect(Collectors.toSet());
            assertThat(ttls).isIn(Set.of(EngineFixture.TTL, similar), Set.of(longer));
        });
        assertThat(engineFixture.backend.batches)
                .anySatisfy(batch -> assertThat(batch).hasSize(20));
        assertThat(losses).isEmpty();
    }

    @Test
    void aLeaseWithLittleTimeLeftDoesNotShortenTheTimeLimitOfOthers() {
        acquire(10);
        acquire(lock(10).withMaxHold(INTERVAL.plusMillis(1)));
        acquire(lock(11).withMaxHold(INTERVAL.plusMillis(1)));
        engineFixture.clock.advance(INTERVAL);
        assertThat(engineFixture.backend.batches.stream().filter(batch -> batch.size() == 10))
                .singleElement()
                .satisfies(batch -> assertThat(batch)
                        .extracting(LockRequest::answerWithin)
                        .allMatch(limit -> limit.toSeconds() >= 15));
    }

    @Test
    void onlyTheRevokedLeaseIsLost() {
        acquire(10);
        engineFixture.store.evict("shared/3");
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(3));
        assertThat(losses).isEqualTo(Map.of("shared/3", LossCause.REVOKED));
    }

    @Test
    void onlyTheLeaseWithoutAnAnswerIsRenewedAgain() {
        List<Lease> leases = acquire(10);
        engineFixture.backend.onRenewAll(step -> {
            List<RenewResult> results = new ArrayList<>(step.get());
            results.set(3, new RenewResult.Failed(ScriptedBackend.noAnswer()));
            return results;
        });
        engineFixture.clock.advance(INTERVAL.plusSeconds(1));
        assertThat(batchSizes()).containsExactly(10);
        assertThat(engineFixture.backend.renewals)
                .singleElement()
                .satisfies(call -> assertThat(call.request().name().value()).isEqualTo("shared/3"));
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(leases).allMatch(Lease::isHeld);
    }

    @Test
    void noLeaseIsLostIfTheBackendThrowsAnException() {
        assertNoLeaseIsLostAfter(() -> {
            throw new IllegalStateException("the client is broken");
        });
    }

    @Test
    void noLeaseIsLostIfTheBackendThrowsAnError() {
        assertNoLeaseIsLostAfter(() -> {
            throw new NoClassDefFoundError("of the client");
        });
    }

    @Test
    void noLeaseIsLostIfTheBackendReturnsTooFewResults() {
        assertNoLeaseIsLostAfter(List::of);
    }

    @Test
    void noLeaseIsLostIfTheBackendReturnsTooManyResults() {
        assertNoLeaseIsLostAfter(() -> {
            List<RenewResult> results = new ArrayList<>();
            for (int i = 0; i < 101; i++) {
                results.add(new RenewResult.Answered(Ownership.ABSENT));
            }
            return results;
        });
    }

    private void assertNoLeaseIsLostAfter(Supplier<List<RenewResult>> answer) {
        List<Lease> leases = acquire(100);
        answerFirstBatchWith(answer);
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(3));
        assertThat(leases).allMatch(Lease::isHeld);
        assertThat(losses).isEmpty();
    }

    @Test
    void aFailingRequestIsSplitUntilTheLeaseThatMakesItFailIsAlone() {
        List<Lease> leases = acquire(256);
        engineFixture.backend.onRenewAll(step -> {
            if (names(last(engineFixture.backend.batches)).contains("shared/7")) {
                engineFixture.blockFor(EngineFixture.TIMEOUT);
                throw ScriptedBackend.noAnswer();
            }
            return step.get();
        });
        engineFixture.backend.onRenew(step -> {
            if (last(engineFixture.backend.renewals).request().name().value().equals("shared/7")) {
                throw ScriptedBackend.noAnswer();
            }
            return step.get();
        });
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(3));
        assertThat(losses).isEqualTo(Map.of("shared/7", LossCause.UNREACHABLE));
        assertThat(leases.stream().filter(Lease::isHeld)).hasSize(255);
        assertThat(batchSizes()).contains(16, 256);
    }

    @Test
    void requestsAreNotSplitWhileTheStoreIsUnreachable() {
        acquire(256);
        engineFixture.backend.onRenewAll(_ -> {
            throw new LockBackendException(Outcome.NOT_APPLIED, "no connection");
        });
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(engineFixture.backend.batches)
                .hasSizeLessThanOrEqualTo(22)
                .allSatisfy(batch -> assertThat(batch).hasSize(256));
        assertThat(engineFixture.backend.renewals).isEmpty();
        assertThat(losses).hasSize(256).containsValue(LossCause.UNREACHABLE);
    }

    @Test
    void aLeaseWithoutReferencesIsNotRenewed() throws InterruptedException {
        acquire(10);
        GarbageCollection.assertCollected(new WeakReference<>(acquireWithoutReference("dropped")));
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        assertThat(batchSizes()).containsOnly(10);
        assertThat(losses).isEqualTo(Map.of("dropped", LossCause.EXPIRED));
    }

    private Lease acquireWithoutReference(String name) throws InterruptedException {
        Lease lease = engineFixture.manager.lock(name).tryAcquire().orElseThrow();
        lease.onLost(cause -> losses.put(name, cause));
        return lease;
    }

    @Test
    void aReleaseWaitsForThePendingRenewalAndPreventsFurtherOnes() throws Exception {
        List<Lease> leases = acquire(10);
        engineFixture.backend.onRenewAll(step -> {
            List<RenewResult> results = step.get();
            engineFixture.blockFor(Duration.ofSeconds(1));
            return results;
        });
        engineFixture.clock.advance(INTERVAL.minus(INTERVAL.dividedBy(10)));
        while (engineFixture.backend.batches.isEmpty()) {
            engineFixture.clock.advance(Duration.ofMillis(10));
        }
        long sent = engineFixture.clock.nanoTime();
        assertThat(engineFixture.run(() -> leases.get(3).release())).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(Duration.ofNanos(engineFixture.clock.nanoTime() - sent))
                .isBetween(Duration.ofMillis(900), Duration.ofSeconds(1));
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(engineFixture.backend.batches).hasSizeGreaterThan(2);
        assertThat(batchSizes().subList(0, batchSizes().size() - 1)).containsOnly(9);
        assertThat(losses).isEmpty();
    }

    @Test
    void aLeaseThatIsReleasedWhileItsRenewalWaitsForAThreadIsNotRenewed() throws Exception {
        List<Lease> leases = acquire(1_112);
        engineFixture.backend.onRenewAll(step -> {
            engineFixture.blockFor(Duration.ofMillis(500));
            return step.get();
        });
        while (engineFixture.backend.batches.isEmpty()) {
            engineFixture.clock.advance(Duration.ofMillis(10));
        }
        assertThat(batchSizes()).containsExactly(256, 256, 256, 256);
        assertThat(engineFixture.run(() -> leases.get(1_111).release())).isEqualTo(ReleaseOutcome.RELEASED);
        engineFixture.clock.advance(Duration.ofSeconds(2));
        assertThat(batchSizes()).containsExactly(87, 256, 256, 256, 256);
    }

    @Test
    void aLeaseIsNotRenewedDuringItsRelease() {
        List<Lease> leases = acquire(10);
        engineFixture.clock.advance(INTERVAL.dividedBy(2));
        engineFixture.backend.onRelease(step -> {
            engineFixture.blockFor(INTERVAL.plusSeconds(1));
            return step.get();
        });
        CompletableFuture<ReleaseOutcome> release =
                engineFixture.clock.fork(() -> leases.get(3).release());
        engineFixture.clock.advance(INTERVAL);
        assertThat(batchSizes()).containsExactly(9);
        assertThat(release).isNotDone();
        engineFixture.clock.advance(INTERVAL);
        assertThat(release).isCompletedWithValue(ReleaseOutcome.RELEASED);
    }

    @Test
    void aStoreThatDoesNotAnswerDelaysNeitherLossActionsNorOtherManagers() throws InterruptedException {
        Map<String, Duration> lossTimes = new ConcurrentHashMap<>();
        for (Lease lease : acquire(1_000)) {
            lease.onLost(_ -> lossTimes.put(lease.lockName(), Duration.ofNanos(engineFixture.clock.nanoTime())));
        }
        engineFixture.backend.onRenewAll(_ -> {
            engineFixture.blockFor(Duration.ofHours(1));
            throw ScriptedBackend.noAnswer();
        });
        ManagerOptions options = ManagerOptions.DEFAULTS
                .withLabel("other")
                .withAnswerWithin(EngineFixture.TIMEOUT)
                .withCloseGrace(Duration.ZERO)
                .withClock(engineFixture.clock);
        try (LockManager healthy = LockManager.of(MemoryLockBackend.of(engineFixture.store), options)) {
            Lease other = healthy.lock("other").tryAcquire().orElseThrow();
            engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(3));
            assertThat(lossTimes)
                    .hasSize(1_000)
                    .allSatisfy((_, at) -> assertThat(at).isEqualTo(EngineFixture.VALIDITY));
            assertThat(Set.copyOf(losses.values())).containsOnly(LossCause.UNREACHABLE);
            assertThat(other.isHeld()).isTrue();
            other.release();
        }
    }

    @Test
    void pendingRenewalsOfLongLeasesDoNotDelayThoseOfShortLeases() {
        acquire(1_000);
        List<Lease> shortOnes = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            shortOnes.add(acquire(engineFixture.manager.lock("short/" + i).withTtl(Duration.ofMillis(300))));
        }
        engineFixture.backend.onRenewAll(step -> {
            if (last(engineFixture.backend.batches).get(0).ttl().equals(EngineFixture.TTL)) {
                engineFixture.blockFor(EngineFixture.TIMEOUT);
                throw ScriptedBackend.noAnswer();
            }
            return step.get();
        });
        engineFixture.clock.advance(EngineFixture.VALIDITY.minusNanos(1));
        assertThat(shortOnes).allMatch(Lease::isHeld);
        assertThat(losses).isEmpty();
    }

    @Test
    void noLeaseIsLostIfTheStoreAnswersAgainInTime() {
        List<Lease> leases = acquire(2_000);
        engineFixture.backend.onRenewAll(_ -> {
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });
        engineFixture.clock.advance(Duration.ofSeconds(25));
        engineFixture.backend.onRenewAll(Supplier::get);
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(leases).allMatch(Lease::isHeld);
    }

    @Test
    void endedLeasesLeaveNoBatchesBehind() {
        EngineContext engineContext = EngineFixture.newEngineContext(engineFixture.backend, engineFixture.clock);
        RenewalScheduler scheduler = new RenewalScheduler(engineContext);
        for (int i = 0; i < 1_000; i++) {
            ActiveLease lease = EngineFixture.lease(engineContext);
            lease.scheduleExpiry();
            scheduler.schedule(lease);
            lease.lose(LossCause.CLOSED);
        }
        assertThat(scheduler.size()).isOne();
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(scheduler.size()).isZero();
        engineContext.workers().close();
    }

    @Test
    void eachLockThatALateRenewalHasExtendedIsReleased() {
        acquire(10);
        engineFixture.backend.onRenewAll(step -> {
            List<RenewResult> results = step.get();
            engineFixture.blockFor(EngineFixture.TTL.minusSeconds(1));
            return results;
        });
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        assertThat(losses).hasSize(10);
        assertThat(engineFixture.backend.releases.stream()
                        .map(call -> call.request().name())
                        .distinct())
                .hasSize(10);
    }
}
