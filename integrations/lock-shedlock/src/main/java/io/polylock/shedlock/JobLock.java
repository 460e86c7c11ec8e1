// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import java.util.Optional;
import java.util.function.Function;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;

/** The lock of a running job. Its base class refuses a second unlock. */
final class JobLock extends AbstractSimpleLock {

    private final Lease lease;
    private final Function<LockConfiguration, DistributedLock> lockFor;

    JobLock(LockConfiguration job, Lease lease, Function<LockConfiguration, DistributedLock> lockFor) {
        super(job);
        this.lease = lease;
        this.lockFor = lockFor;
    }

    /** Does not throw if the lease was lost, because ShedLock would then hide an exception of the job. */
    @Override
    protected void doUnlock() {
        var _ = lease.release();
    }

    /** Does not release a lost lease, because the job continues, and the rest of the TTL may still protect it. */
    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration job) {
        try {
            lockFor.apply(job).extend(lease);
            return Optional.of(new JobLock(job, lease, lockFor));
        } catch (LeaseLostException e) {
            return Optional.empty();
        }
    }
}
