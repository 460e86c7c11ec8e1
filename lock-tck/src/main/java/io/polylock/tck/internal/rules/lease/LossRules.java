// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.LeaseChecks;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** LOS: the automatic renewal of a lease, and the report of its loss. */
@ManagerRule
public abstract class LossRules extends RuleGroup {

    private Duration ttl() {
        return time().renewedTtl();
    }

    private void assertLost(Lease lease, List<LossCause> losses, LossCause cause) {
        time().eventually("the loss is reported", TestTime.TIMEOUT, () -> !losses.isEmpty());
        assertEquals(List.of(cause), losses);
        assertFalse(lease.isHeld());
        assertEquals(Duration.ZERO, lease.remaining());
    }

    /** Waits until the manager has begun a renewal, which a stalled machine may prevent. */
    private void awaitRenewal(FaultyBackend backend, List<LossCause> losses) {
        time().eventually(
                        "the lease is renewed or lost",
                        TestTime.TIMEOUT,
                        () -> backend.renews.get() > 0 || !losses.isEmpty());
        time().assertInTime(backend.renews.get() > 0, "a lease expired before it was renewed");
    }

    /** Checks a loss that only the answer to a renewal reveals. The validity may end before that answer on a stalled machine. */
    private void assertFoundLost(Lease lease, long validUntil, List<LossCause> losses, LossCause cause) {
        time().eventually("the loss is reported", TestTime.TIMEOUT, () -> !losses.isEmpty());
        boolean expired = LeaseChecks.isExpiry(losses.get(0)) && time().nanos() - validUntil >= 0;
        time().assertInTime(!expired, "a lease expired before a renewal found its loss");
        assertLost(lease, losses, cause);
    }

    @Test
    @DisplayName("LOS-1 MUST keep a lease until it is released, by renewing it")
    void los1_renewsForAsLongAsTheLeaseIsHeld() throws Exception {
        LockBackend other = environment().backend();
        Lease lease = acquireRenewableLease(environment().manager(), ttl());
        String name = lease.lockName();
        List<LossCause> losses = recordLosses(lease);

        long start = time().nanos();

        while (time().since(start).compareTo(ttl().multipliedBy(5).dividedBy(4)) < 0) {
            leases().assertExclusive(List.of(lease), other);
            time().elapse(Duration.ofMillis(50));
        }

        leases().close(lease);
        assertEquals(List.of(), losses);
        assertTrue(environment().isFree(other, name));
    }

    @Test
    @DisplayName("LOS-2 MUST NOT renew a lease after its release")
    void los2_stopsRenewingAtTheRelease() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock =
                environment().manager(backend).lock(environment().newLockName()).withTtl(ttl());
        for (int i = 0; i < 20; i++) {
            leases().close(acquireWithin(ttl(), lock));
        }
        int renews = backend.renews.get();

        time().elapse(ttl().dividedBy(2));

        assertEquals(renews, backend.renews.get(), "renewals after the last release");
    }

    @Test
    @DisplayName("LOS-3 MUST continue to renew a lease after a renewal failed, whatever the error was")
    void los3_oneFailureDoesNotEndRenewal() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        Lease lease = acquireRenewableLease(environment().manager(backend), ttl());
        AtomicInteger failures = new AtomicInteger();
        backend.onRenew = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                return switch (failures.getAndIncrement()) {
                    case 0 -> FaultyBackend.Fault.UNREACHABLE.around(request);
                    case 1 -> throw new IllegalStateException("the test kit lets a renewal fail");
                    case 2 -> throw new StackOverflowError("the test kit lets a renewal fail with an Error");
                    default -> request.get();
                };
            }
        };

        time().eventually(
                        "the lease is renewed again",
                        ttl().multipliedBy(4),
                        () -> failures.get() >= 5 || !lease.isHeld());
        leases().assertStillHeld(lease);
        leases().close(lease);
    }

    @Test
    @DisplayName(
            "LOS-4 MUST report a loss with UNREACHABLE, at the latest at the end of the validity, when renewals are not answered")
    void los4_anUnreachableStoreIsALoss() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        backend.onRenew = FaultyBackend.Fault.LOSE_REQUEST;
        Lease lease = acquireRenewableLease(environment().manager(backend), ttl());
        List<LossCause> losses = recordLosses(lease);

        time().eventually("the validity ends", ttl(), () -> !lease.isHeld());

        awaitRenewal(backend, losses);
        assertLost(lease, losses, LossCause.UNREACHABLE);
    }

    @Test
    @DisplayName("LOS-5 MUST report a loss with TAKEN when a renewal finds another owner")
    void los5_aTakenLockIsALoss() throws Exception {
        LockBackend other = environment().backend();
        Inspection operator = environment().feature(other, Inspection.class);
        LockManager manager = environment().manager();
        long start = time().nanos();
        Lease lease = acquireRenewableLease(manager, ttl());
        long validUntil = leases().validUntil(lease);
        String name = lease.lockName();
        List<LossCause> losses = recordLosses(lease);
        assertTrue(time().observe(start, ttl(), () -> operator.revoke(new LockName(name), TestTime.TIMEOUT))
                .isPresent());
        LockRequest successor = acquire(other, name, TestTime.LONG_TTL);
        boolean beforeTheRenewal = time().since(start).compareTo(ttl().dividedBy(4)) < 0;

        time().eventually("the loss is reported", TestTime.TIMEOUT, () -> !losses.isEmpty());
        assertHeld(other.release(successor));
        if (!beforeTheRenewal && losses.get(0) == LossCause.REVOKED) {
            throw new TooLateException("a renewal came before the other owner had the lock");
        }
        assertFoundLost(lease, validUntil, losses, LossCause.TAKEN);
    }

    @Test
    @DisplayName("LOS-6 MUST report a loss with REVOKED when a renewal finds no lock although the TTL has not ended")
    void los6_aRevokedLockIsALoss() throws Exception {
        LockBackend other = environment().backend();
        Inspection operator = environment().feature(other, Inspection.class);
        LockManager manager = environment().manager();
        long start = time().nanos();
        Lease lease = acquireRenewableLease(manager, ttl());
        long validUntil = leases().validUntil(lease);
        String name = lease.lockName();
        List<LossCause> losses = recordLosses(lease);

        assertTrue(time().observe(start, ttl(), () -> operator.revoke(new LockName(name), TestTime.TIMEOUT))
                .isPresent());

        assertFoundLost(lease, validUntil, losses, LossCause.REVOKED);
    }

    @Test
    @DisplayName("LOS-7 MUST report a loss with EXPIRED when a lease without renewal ends")
    void los7_aLeaseWithoutRenewalExpires() throws Exception {
        Lease lease = acquireShortLease(
                environment().manager(),
                environment().newLockName(),
                time().ttl().dividedBy(2));
        List<LossCause> losses = recordLosses(lease);

        assertLost(lease, losses, LossCause.EXPIRED);
    }

    @Test
    @DisplayName(
            "LOS-8 MUST end a lease with MAX_HOLD after its maximum hold, and the stored lock at most one TTL later")
    void los8_aMaximumHoldEndsTheLease() throws Exception {
        String name = environment().newLockName();
        Duration longest = ttl().dividedBy(2);
        long start = time().nanos();
        Lease lease = acquireWithin(
                longest, environment().manager().lock(name).withTtl(ttl()).withMaxHold(longest));
        List<LossCause> losses = recordLosses(lease);
        LockBackend other = environment().backend();

        assertLost(lease, losses, LossCause.MAX_HOLD);
        assertTrue(
                time().since(start).compareTo(longest) >= 0,
                "the lease was lost too early, after " + time().since(start));
        time().untilExpiry(
                        "the stored lock ends",
                        ttl().plus(TestTime.TIMEOUT),
                        () -> environment().isFree(other, name));
    }

    @Test
    @DisplayName(
            "LOS-9 MUST NOT make a lost lease valid again when a renewal is answered late, and MUST free the lock that this renewal extended")
    void los9_aLostLeaseStaysLost() throws Exception {
        LockBackend other = environment().backend();
        // long enough for some time between the late answer and the end of the stored lock
        Duration ttl = ttl().multipliedBy(5).dividedBy(4);
        FaultyBackend backend = environment().faultyBackend();

        AtomicLong renewed = new AtomicLong();
        AtomicBoolean answered = new AtomicBoolean();
        backend.onRenew = new FaultyBackend.Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                renewed.set(time().nanos());
                try {
                    return request.get();
                } finally {
                    time().elapse(ttl.multipliedBy(3).dividedBy(4));
                    answered.set(true);
                }
            }
        };

        Lease lease = acquireRenewableLease(environment().manager(backend), ttl);
        List<LossCause> losses = recordLosses(lease);

        awaitRenewal(backend, losses);
        assertLost(lease, losses, LossCause.UNREACHABLE);
        time().eventually("the late answer has arrived", TestTime.TIMEOUT, answered::get);
        boolean free = time().within(ttl.dividedBy(5), () -> {
            assertFalse(lease.isHeld(), "the lease is valid again");
            return environment().isFree(other, lease.lockName());
        });

        assertFalse(lease.isHeld(), "the lease is valid again");
        assertEquals(1, losses.size());
        time().requireWithin(renewed.get(), ttl);
        time().assertInTime(free, "the lock that the late renewal extended was not freed at once");
    }

    @Test
    @DisplayName(
            "LOS-10 MUST run each loss action once: at once if the lease was lost before the action was registered, and never after a release")
    void los10_aLossActionRunsOnce() throws Exception {
        LockManager manager = environment().manager();
        Duration ttl = time().ttl().dividedBy(2);
        long start = time().nanos();
        Lease released = acquireShortLease(manager, environment().newLockName(), ttl);
        List<LossCause> afterRelease = recordLosses(released);
        released.release();
        time().requireWithin(start, ttl.minus(drift(ttl))); // otherwise the lease may have expired first

        Lease lost = acquireShortLease(manager, environment().newLockName(), ttl);
        List<LossCause> before = recordLosses(lost);
        lost.onLost(cause -> {
            throw new IllegalStateException("the test kit lets a loss action fail");
        });
        List<LossCause> alsoBefore = recordLosses(lost);
        assertLost(lost, before, LossCause.EXPIRED);
        List<LossCause> after = recordLosses(lost);
        assertLost(lost, after, LossCause.EXPIRED);
        assertLost(lost, alsoBefore, LossCause.EXPIRED);

        time().elapse(Duration.ofMillis(300));
        assertEquals(1, before.size());
        assertEquals(List.of(), afterRelease);
    }
}
