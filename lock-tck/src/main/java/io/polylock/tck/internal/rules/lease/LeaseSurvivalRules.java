// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.LeaseChecks;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** LOS: the automatic renewal of leases beside other locks and leases. */
@ManagerRule
public abstract class LeaseSurvivalRules extends WaitingRuleGroup {

    private Duration ttl() {
        return time().renewedTtl();
    }

    @Test
    @DisplayName("LOS-11 MUST keep a lease while a thousand other locks are taken, are released and expire")
    void los11_manyOtherLocksDoNotEndALease() throws Exception {
        LockManager manager = environment().manager();
        LockBackend other = environment().backend();
        DistributedLock lock = manager.lock(environment().newLockName()).withTtl(TestTime.LONG_TTL);
        Lease lease = assertAcquired(lock.tryAcquire());
        LockRequest direct = acquire(other, environment().newLockName(), TestTime.LONGER_TTL);

        for (int i = 0; i < 500; i++) {
            assertAcquired(environment()
                            .lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL)
                            .tryAcquire())
                    .close();
            acquireAndLetExpire(other);
        }
        time().elapse(Duration.ofMillis(20));
        acquire(other, environment().newLockName(), TestTime.LONG_TTL);

        assertHeld(other.renew(direct));
        assertHeld(other.release(direct));
        assertTrue(lease.isHeld());
        assertTrue(lock.tryAcquire().isEmpty(), "the lock was granted a second time");
        assertEquals(ReleaseOutcome.RELEASED, lease.release());
    }

    private void acquireAndLetExpire(LockBackend backend) {
        try {
            grantWithinTtl(backend, environment().request(environment().newLockName(), Duration.ofMillis(10)));
        } catch (TooLateException tooLate) {
            // a quorum does not grant a lock whose validity has ended; the locks on its nodes expire as well
        }
    }

    @Test
    @DisplayName(
            "LOS-12 MUST renew a lease whichever way it was acquired: at once, after a wait, after another call of the same manager, or by a future")
    void los12_renewsEveryKindOfLease() throws Exception {
        List<Lease> leases = List.of(atOnce(), afterWaiting(), afterHandover(), byFuture());
        LockBackend other = environment().backend();
        long start = time().nanos();

        while (time().since(start).compareTo(ttl().multipliedBy(5).dividedBy(4)) < 0) {
            leases().assertExclusive(leases, other);
            time().elapse(Duration.ofMillis(50));
        }
        leases.forEach(leases()::close);
    }

    private DistributedLock renewed(Queue queue) {
        return queue.manager.lock(queue.name).withTtl(ttl());
    }

    private Lease atOnce() throws InterruptedException {
        return acquireRenewableLease(environment().manager(), ttl());
    }

    private Lease afterWaiting() {
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        WorkerThread<Lease> waiter = queue.join(() -> renewed(queue).acquire(LONG_WAIT));
        holder.release();
        return threads().join(waiter, TestTime.TIMEOUT);
    }

    private Lease afterHandover() throws InterruptedException {
        Queue queue = new Queue(environment().faultyBackend());
        Lease holder = assertAcquired(
                queue.manager.lock(queue.name).withTtl(TestTime.LONG_TTL).tryAcquire());
        WorkerThread<Lease> nextHolder = queue.join(() -> renewed(queue).acquire(LONG_WAIT));
        holder.release();
        return threads().join(nextHolder, TestTime.TIMEOUT);
    }

    private Lease byFuture() {
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        CompletableFuture<Lease> future = renewed(queue).acquireAsync(LONG_WAIT);
        time().eventually("the call is in the queue", TestTime.TIMEOUT, () -> queue.listener.contended() == 1);
        holder.release();
        return threads().join(future, TestTime.TIMEOUT);
    }

    @Test
    @DisplayName(
            "LOS-13 MUST keep the other leases while the renewal of one lease hangs, and MUST report the loss of this one in time")
    void los13_aHangingRenewalAffectsOneLease() throws Exception {
        FaultyBackend backend = environment().faultyBackend(Set.of(BatchRenewal.class));
        LockManager manager = environment().manager(backend);
        FaultyBackend.Fault hang = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                time().elapse(ttl());
                return FaultyBackend.Fault.LOSE_REQUEST.around(request);
            }
        };
        Collection<LossCause> losses = new ConcurrentLinkedQueue<>();
        List<Lease> leases = new ArrayList<>();

        for (int i = 0; i < 4; i++) {
            Lease lease = acquireRenewableLease(manager, ttl());
            lease.onLost(losses::add);
            leases.add(lease);
            backend.onRenewOf = Map.of(leases.get(0).lockName(), hang);
        }

        time().elapse(ttl().multipliedBy(5).dividedBy(4));
        List<LossCause> causes = List.copyOf(losses);
        long held = leases.stream().filter(Lease::isHeld).count();
        assertTrue(held < 4, "a lease is valid although its renewal was not answered within the TTL");
        assertTrue(causes.stream().allMatch(LeaseChecks::isExpiry), () -> "the causes of the losses are " + causes);
        time().assertInTime(held == 3, (4 - held) + " leases expired although the renewal of only one hung");
        time().assertInTime(!causes.isEmpty(), "a loss was not reported at the end of the validity");
        assertEquals(List.of(LossCause.UNREACHABLE), causes);
    }

    @Test
    @DisplayName("LOS-14 MUST stop renewing a lease that no code can release any more, so that its TTL frees the lock")
    void los14_anUnreachableLeaseIsNotRenewed() throws Exception {
        LockManager manager = environment().manager();
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        holdAndDrop(manager.lock(name).withTtl(Duration.ofMillis(300)));

        boolean free = false;
        for (int i = 0; i < 20 && !free; i++) {
            System.gc();
            time().elapse(Duration.ofMillis(100));
            free = environment().isFree(other, name);
        }
        free = free || time().within(time().lag(), () -> environment().isFree(other, name));
        assertTrue(free, "a lease that no code can release is still renewed");
    }

    /** Acquires the lock, waits for a renewal, and drops the lease without a release. */
    private void holdAndDrop(DistributedLock lock) throws InterruptedException {
        Lease lease = acquireWithin(Duration.ofMillis(300), lock);
        time().elapse(Duration.ofMillis(200));
        assertEquals(lock.name(), lease.lockName());
    }
}
