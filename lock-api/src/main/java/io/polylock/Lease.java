// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * One grant of a lock. The code that has this object holds the lock until it releases the lease or the lease is lost.
 *
 * <pre>{@code
 * try (Lease lease = manager.lock("reports").acquire(Duration.ofSeconds(10))) {
 *     for (int page = 1; page <= 100 && lease.isHeld(); page++) {
 *         System.out.println("writing page " + page);
 *     }
 * }
 * }</pre>
 *
 * <p>All methods can be called from any thread. If the application loses its last reference to a lease without a
 * release, the manager stops the renewals and logs a warning.
 */
public interface Lease extends AutoCloseable {

    /** Returns the name of the lock. */
    String lockName();

    /**
     * Returns the number of the permit, from 1 to that of {@link DistributedLock#withPermits}. No other holder of the lock has the
     * same number, so it can select a partition or a connection.
     */
    int permit();

    /** Returns whether this lease shares its lock with other readers, or excludes all other leases. */
    LockMode mode();

    /** Returns whether this lease excludes all others on its lock: it is neither for reading nor one of several permits. */
    boolean isExclusive();

    /**
     * Returns the fencing token, which is larger than the tokens of all earlier leases on this lock and {@link #permit}. A resource that
     * stores the largest token so far can refuse writes of a holder that has lost its lease. The token does not change
     * during the lease. Readers that hold a lock together have the same token. Empty if the backend has no fencing tokens.
     */
    OptionalLong fencingToken();

    /**
     * Returns whether the lease is still valid by the local clock, without a request to the store. If the store has lost the lock, or an
     * operator has revoked it, this stays true until the next renewal. It is false after the end of the validity and after a release.
     * Once it is false, it stays false, and a loss is reported. If the wall clock jumps ahead, as after a sleep of the machine, the lease
     * ends earlier by as much.
     */
    boolean isHeld();

    /** Returns how long the lease stays valid by the local clock if it is not renewed. Zero if it is not held. */
    Duration remaining();

    /**
     * Registers an action for the loss of the lease. The manager calls it once, at the end of the validity at the
     * latest, or at once if the lease is lost already. It is not called after a release. It runs on a thread of the
     * manager, or on the calling thread if the manager is closed. It may block: other actions start within about a
     * second, beyond 256 on virtual threads. Exceptions of the action are logged. The action
     * should not refer to this lease, because that keeps the lease reachable, and so renewed.
     *
     * @param action receives the cause of the loss
     */
    void onLost(Consumer<? super LossCause> action);

    /**
     * Releases the lock if this lease still holds it, and ends the renewals.
     *
     * <p>A second call returns the first outcome without a request to the store. Only after
     * {@link ReleaseOutcome#UNKNOWN} it asks the store again. The answer can then be {@link ReleaseOutcome#NOT_HELD}
     * because the first request had arrived, which is no loss.
     *
     * <p>This method does not throw if the lock is not held or the store does not answer. It takes at most twice the
     * timeout of a request ({@link ManagerOptions#answerWithin()}), or three times among thousands of virtual threads, and keeps the
     * interrupt flag of the thread.
     *
     * @return the outcome
     */
    ReleaseOutcome release();

    /**
     * Ends the lease at once, and releases the lock like {@link #release} without blocking the calling thread. Completing the future
     * does not stop the release. Its stages run on a thread of the manager, as those of {@link DistributedLock#acquireAsync}.
     *
     * @return the outcome; {@link ReleaseOutcome#UNKNOWN} also if earlier releases have delayed this one beyond the timeout of
     *     a request, and it then follows later
     */
    CompletableFuture<ReleaseOutcome> releaseAsync();

    /**
     * Releases the lock like {@link #release}, and throws if the lease was lost before. It does not throw if the
     * release itself has an unknown outcome, because the work was protected until then, and the release is repeated in
     * the background.
     *
     * @throws LeaseLostException if the validity had ended, or if the store reports that this lease no longer held the
     *     lock
     */
    @Override
    void close();
}
