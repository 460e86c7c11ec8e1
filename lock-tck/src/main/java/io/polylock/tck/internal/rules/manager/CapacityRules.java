// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.Sharding;
import io.polylock.tck.internal.fixture.LeaseChecks;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.SaturatesStore;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.HeldGrants;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.CallKind;
import io.polylock.tck.internal.variant.OnEveryKindOfCall;
import io.polylock.tck.internal.variant.OnEveryKindOfLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** CAP: capacity and isolation, for every kind of lease and every kind of call. */
@ManagerRule
public abstract class CapacityRules extends WaitingRuleGroup {

    /** More leases than one batch of renewals has. */
    private static final int LEASES = 300;

    /** The number of calls that run at the same time while a rule acquires or releases these leases. It divides their number. */
    private static final int AT_A_TIME = 12;

    /** The largest number of these leases that share a lock. */
    private static final int PER_LOCK = 4;

    /** A manager has at most 20 times of renewal in an interval. The rest is for the repetitions after a slow answer. */
    private static final int REQUESTS_PER_SERVER = 75;

    /** A thread can be descheduled during one call, but a call that queues behind the busy lock does so each time. */
    private static final int CALLS_FOR_OTHER_LOCKS = 20;

    /** More readers than a manager has threads for requests. */
    private static final int WAITING_READERS = 40;

    /** A renewal is due after a third of the TTL, and may then take twice as long. */
    private static final Duration TTL = Duration.ofSeconds(5);

    private DistributedLock newLock(LockManager manager, Duration ttl) {
        return leaseKind().of(manager.lock(environment().newLockName()).withTtl(ttl));
    }

    private CompletableFuture<Lease> startCall(DistributedLock lock) {
        return callKind().acquire(lock, TestTime.TIMEOUT, threads());
    }

    /** Waits until a renewal has moved the end of each lease, and checks that none was lost. */
    private void assertRenewed(List<Lease> held, Duration ttl) {
        LeaseChecks checks = leases();
        long step = ttl.dividedBy(10).toNanos();
        List<Long> ends = held.stream().map(checks::validUntil).toList();
        time().eventually(
                        "each lease is renewed or lost",
                        ttl.plus(TestTime.TIMEOUT),
                        () -> IntStream.range(0, held.size())
                                .allMatch(i ->
                                        !held.get(i).isHeld() || checks.validUntil(held.get(i)) - ends.get(i) > step));
        checks.assertStillHeld(held);
    }

    @Test
    @OnEveryKindOfLease
    @OnEveryKindOfCall
    @DisplayName(
            "CAP-1 MUST keep 300 leases by renewals that share requests: at most 75 for each server, if the backend has batches")
    void cap1_renewalsShareRequests() {
        FaultyBackend backend = clientForLeaseKind();
        environment().feature(backend, BatchRenewal.class);
        LockManager manager = environment().manager(backend);
        Duration ttl = time().scaled(TTL);
        int perLock = Math.min(PER_LOCK, leaseKind().mostHolders());
        List<DistributedLock> locks = Stream.generate(() -> newLock(manager, ttl))
                .limit(LEASES / perLock)
                .flatMap(lock -> Stream.generate(() -> lock).limit(perLock))
                .toList();
        List<Lease> held = acquireAll(locks);

        int before = backend.renewalRequests.get();
        assertRenewed(held, ttl);
        int requests = backend.renewalRequests.get() - before;

        if (requests > REQUESTS_PER_SERVER * servers(backend, held)) {
            time().requireNoPause();
            fail(LEASES + " leases needed " + requests + " requests for one renewal each");
        }
        closeAll(held);
    }

    private List<Lease> acquireAll(List<DistributedLock> locks) {
        List<Lease> held = new ArrayList<>();
        for (int from = 0; from < locks.size(); from += AT_A_TIME) {
            List<CompletableFuture<Lease>> calls = locks.subList(from, from + AT_A_TIME).stream()
                    .map(this::startCall)
                    .toList();
            calls.forEach(call -> held.add(answer(call)));
        }
        return held;
    }

    private void closeAll(List<Lease> held) {
        int share = held.size() / AT_A_TIME;
        List<WorkerThread<Boolean>> closers = IntStream.range(0, AT_A_TIME)
                .mapToObj(i -> threads().start(() -> {
                    held.subList(i * share, (i + 1) * share).forEach(leases()::close);
                    return true;
                }))
                .toList();
        closers.forEach(closer -> threads().join(closer, TestTime.LONG_TTL));
    }

    private static long servers(LockBackend backend, List<Lease> held) {
        return backend.feature(Sharding.class)
                .map(sharding -> held.stream()
                        .map(lease -> sharding.serverOf(new LockName(lease.lockName())))
                        .distinct()
                        .count())
                .orElse(1L);
    }

    @Test
    @SaturatesStore
    @OnEveryKindOfLease
    @OnEveryKindOfCall
    @DisplayName(
            "CAP-2 MUST renew leases while up to 1,024 callers keep another lock busy, and MUST answer a call for a free lock before the busy one has had 512 further grants")
    void cap2_aBusyLockDelaysNoOtherLock() {
        LockManager manager = environment().manager(clientForLeaseKind());
        Duration ttl = time().scaled(TTL);
        Lease lease = answer(startCall(newLock(manager, ttl)));

        try (BusyLock busy = BusyLock.start(newLock(manager, TestTime.LONG_TTL), callKind(), environment())) {
            time().eventually("the busy lock is granted", TestTime.TIMEOUT, () -> busy.grants() > 0);
            assertRenewed(List.of(lease), ttl);

            List<Integer> delays = new ArrayList<>();
            int calls = time().isVirtual() ? 1 : CALLS_FOR_OTHER_LOCKS;
            boolean overtakes = false;
            while (!overtakes && delays.size() < calls) {
                int grants = grantsDuringACall(busy, newLock(manager, TestTime.LONG_TTL));
                delays.add(grants);
                overtakes = grants < BusyLock.FUTURES / 2;
            }
            assertTrue(overtakes, "the grants of the busy lock during each call for a free lock: " + delays);
        }
        leases().close(lease);
    }

    private int grantsDuringACall(BusyLock busy, DistributedLock free) {
        int before = busy.grants();
        Lease lease = answer(startCall(free));
        int during = busy.grants() - before;
        lease.close();
        return during;
    }

    @Test
    @OnEveryKindOfCall
    @DisplayName(
            "CAP-3 MUST let all readers that have waited for a writer ask at the same time, as soon as the first one is granted")
    void cap3_waitingReadersEnterTogether() {
        Queue queue = new Queue(environment().faultyBackend());
        environment().feature(queue.backend, ReadLeases.class);
        if (callKind() == CallKind.ASYNCHRONOUS) {
            environment().feature(queue.backend, AsyncRequests.class);
        }
        OtherHolder writer = queue.acquireByOtherClient();
        HeldGrants grants = HeldGrants.after(1, time());
        queue.backend.onAcquire = grants;
        DistributedLock lock = queue.lock.withMode(LockMode.READ);
        List<CompletableFuture<Lease>> readers = new ArrayList<>();
        // readers that start before the first refusal would have requests in flight when the writer ends
        for (int waiting : List.of(1, WAITING_READERS)) {
            while (readers.size() < waiting) {
                readers.add(callKind().acquire(lock, LONG_WAIT, threads()));
            }
            time().eventually("the readers wait", TestTime.TIMEOUT, () -> queue.listener.contended() == waiting);
        }

        try {
            writer.release();
            time().eventually(
                            "all readers ask before the second one has its answer",
                            TestTime.TIMEOUT,
                            () -> grants.count() >= WAITING_READERS);
        } finally {
            grants.letGo();
        }

        readers.stream().map(this::answer).toList().forEach(Lease::close);
    }
}
