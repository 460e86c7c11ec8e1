// SPDX-License-Identifier: Apache-2.0
package io.polylock.shedlock;

import io.polylock.DistributedLock;
import io.polylock.LockManager;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;

/**
 * Keeps the locks of ShedLock's jobs in the store of a {@link LockManager}.
 *
 * <pre>{@code
 * LockManager locks = LockManager.open("redis://localhost:6379");
 * LockProvider provider = new PolylockLockProvider(locks);
 * }</pre>
 *
 * <p>The manager renews the lock while the job runs, but not beyond {@code lockAtMostFor}. If the process is killed, the
 * lock is therefore free after 30 s, or after {@code lockAtLeastFor} if that is longer. So it is if the store is
 * away for that time; see {@link #withoutRenewal()}. Thread-safe.
 */
public final class PolylockLockProvider implements LockProvider, ExtensibleLockProvider {

    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration LARGEST_TTL = Duration.ofDays(365);

    private final LockManager locks;
    private final Duration ttl;

    /**
     * Creates a provider.
     *
     * @param locks the manager of the store; the provider does not close it
     */
    public PolylockLockProvider(LockManager locks) {
        this(locks, TTL);
    }

    private PolylockLockProvider(LockManager locks, Duration ttl) {
        this.locks = Objects.requireNonNull(locks, "locks");
        this.ttl = ttl;
    }

    /**
     * Returns a provider that stores each lock for the whole {@code lockAtMostFor}, as the providers of ShedLock do. A running
     * job then stays locked through an outage of the store, but a killed process blocks its job until that time is over.
     */
    public PolylockLockProvider withoutRenewal() {
        return new PolylockLockProvider(locks, LARGEST_TTL);
    }

    /**
     * Tries to lock a job, with one request to the store.
     *
     * @param job the name of the lock and its times
     * @return the lock; empty if another process holds it, or if the thread was interrupted, which stays so
     * @throws io.polylock.LockBackendException if the store did not answer or refused the request
     */
    @Override
    public Optional<SimpleLock> lock(LockConfiguration job) {
        try {
            return lockFor(job).tryAcquire().map(lease -> new JobLock(job, lease, this::lockFor));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }

    private DistributedLock lockFor(LockConfiguration job) {
        Duration atMost = job.getLockAtMostFor();
        DistributedLock lock = locks.lock(job.getName()).withMinHold(job.getLockAtLeastFor());
        // Without a renewal, the store itself ends a short lock after exactly lockAtMostFor.
        return atMost.compareTo(ttl) > 0
                ? lock.withTtl(ttl).withMaxHold(atMost)
                : lock.withTtl(atMost).withoutRenewal();
    }
}
