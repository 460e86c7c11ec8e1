// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LossCause;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.tck.history.Hold;
import java.util.List;
import java.util.OptionalLong;

/**
 * Assertions about leases with a short TTL. A stalled machine may let such a lease expire, and then the rule is repeated. No stall
 * explains a second holder, or a loss with another cause.
 */
final class LeaseChecks {

    private final TckEnvironment environment;
    private final TestTime time;

    LeaseChecks(TckEnvironment environment) {
        this.environment = environment;
        this.time = environment.time();
    }

    /** Returns true if a renewal that was sent or answered too late causes such a loss. */
    static boolean isExpiry(LossCause cause) {
        return cause == LossCause.EXPIRED || cause == LossCause.UNREACHABLE;
    }

    /** Returns the end of the validity. Reads the clock first, so that the result is never too late. */
    long validUntil(Lease lease) {
        return time.nanos() + lease.remaining().toNanos();
    }

    /** Records a lease that a call has just returned, and that is valid until it expires. */
    Hold hold(long invokedNanos, Lease lease) {
        long now = time.nanos();
        List<Long> tokens = lease.fencingToken().stream().boxed().toList();
        return new Hold(0, invokedNanos, now, tokens, now + lease.remaining().toNanos(), OptionalLong.empty());
    }

    /** Releases a recorded lease, and returns the record with the time of the release. */
    Hold release(Hold hold, Lease lease) {
        OptionalLong ended = OptionalLong.of(time.nanos());
        lease.release();
        return new Hold(
                hold.worker(), hold.invokedNanos(), hold.returnedNanos(), hold.tokens(), hold.validUntilNanos(), ended);
    }

    void assertStillHeld(Lease lease) {
        assertStillHeld(List.of(lease));
    }

    /** Checks that the renewals have kept all leases. */
    void assertStillHeld(List<Lease> leases) {
        assertNoLoss(leases.stream()
                .filter(lease -> !lease.isHeld())
                .map(this::lossCause)
                .toList());
    }

    private LossCause lossCause(Lease lost) {
        List<LossCause> losses = RuleGroup.recordLosses(lost);
        time.eventually("a lease that is not held reports its loss", TestTime.TIMEOUT, () -> !losses.isEmpty());
        return losses.get(0);
    }

    private void assertNoLoss(List<LossCause> causes) {
        assertTrue(causes.stream().allMatch(LeaseChecks::isExpiry), () -> "a renewed lease was lost: " + causes);
        time.assertInTime(causes.isEmpty(), "a lease expired before it was renewed");
    }

    /** Checks that the renewals have kept all leases, and that another client gets none of their locks. */
    void assertExclusive(List<Lease> leases, LockBackend other) {
        List<Lease> expired = leases.stream()
                .filter(lease -> lease.isHeld() && isTakenOver(lease, other))
                .toList();
        assertStillHeld(
                leases.stream().filter(lease -> !expired.contains(lease)).toList());
        time.assertInTime(expired.isEmpty(), "a lock expired before it was renewed");
    }

    /** Lets another client ask for the lock, and returns true if it got it. Fails if the lease was still valid then. */
    boolean isTakenOver(Lease lease, LockBackend other) {
        long validUntil = validUntil(lease);
        if (other.tryAcquire(environment.request(lease.lockName(), TestTime.LONG_TTL))
                instanceof Acquisition.Contended) {
            return false;
        }
        assertFalse(
                time.nanos() - validUntil < 0 || lease.isHeld(),
                "the lease is still valid after another owner got the lock");
        return true;
    }

    /** Closes a renewed lease, which must not be lost. */
    void close(Lease lease) {
        try {
            lease.close();
        } catch (LeaseLostException lost) {
            assertNoLoss(List.of(lost.lossCause()));
        }
    }
}
