// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Leases that hold a lock together. They form a group, which is one ordinary holder for all other operations, also for clients without
 * this feature. A member is a reader whose TTL has not ended. The rules of {@link LockBackend} apply to each member. Thread-safe.
 *
 * <p>While a group holds the lock:
 *
 * <ul>
 *   <li>{@link LockBackend#tryAcquire} answers {@link Acquisition.Contended} without a time, because the end of a group moves with each
 *       reader. After such an answer, a call that waits sends {@link #holdBackReaders}, and repeats both requests every second.
 *   <li>{@link LockBackend#renew}, {@link LockBackend#release} and {@link Handover} treat a member as another owner.
 *   <li>{@link Inspection} reports one holder with the {@link #label} and the end of the last member, and revokes all members together.
 * </ul>
 *
 * <p>With {@link ReleaseSignals}, the start of a group and the release of its last member signal all waiting clients, and do not change
 * their order.
 *
 * <p>The record of a lock holds either one writer or a group, so every exclusive grant replaces the group. A wrapper
 * that changes requests or names must implement this feature itself or hide it, because readers would bypass it.
 *
 * <p>A backend should declare {@link #of}. If it implements the methods itself, each request of a reader occupies a thread, and
 * renewals of readers share no request.
 */
public non-sealed interface ReadLeases extends BackendFeature {

    /** The most members of a group. Each request rewrites all of them, so its cost grows with their number. */
    int MAX_READERS = 256;

    /** The time for which a full group is contended. The release of one member sends no signal. */
    Duration RETRY_WHEN_FULL = Duration.ofMillis(100);

    /**
     * Returns the label of a group, such as {@code readers (3)}.
     *
     * @param members the number of readers whose TTL has not ended
     */
    static String label(int members) {
        return "readers (" + members + ")";
    }

    /**
     * Returns the feature of a backend that serves readers in its ordinary operations. For a request whose {@link LockRequest#mode} is
     * READ, the operations of the backend, of its {@link AsyncRequests} and of its {@link BatchRenewal} do what {@link #tryAcquireRead},
     * {@link #renewRead} and {@link #releaseRead} describe. A batch may have both modes, and several readers of one lock.
     *
     * @param backend the backend that declares the feature
     * @param holdBackReaders performs {@link #holdBackReaders}
     */
    static ReadLeases of(LockBackend backend, Consumer<LockRequest> holdBackReaders) {
        return new ReadersByMode(
                Objects.requireNonNull(backend, "backend"), Objects.requireNonNull(holdBackReaders, "holdBackReaders"));
    }

    /**
     * Returns whether this feature was created by {@link #of} for that very object. Only then does the manager send requests with the
     * mode READ to the operations of the backend.
     *
     * @param backend the backend with which the manager was opened
     */
    default boolean usesOperationsOf(LockBackend backend) {
        return false;
    }

    /**
     * Starts a group if the lock is free, or joins the group that holds it. All members get the fencing token of the first one. The
     * repeated request of a member is granted like a renewal. Any other request is contended:
     *
     * <ul>
     *   <li>for the TTL of an exclusive holder,
     *   <li>for the rest of the time for which readers are held back,
     *   <li>for {@link #RETRY_WHEN_FULL} if the group has {@link #MAX_READERS} members.
     * </ul>
     *
     * @param request the lock and its new reader; the label is not stored
     * @return the answer
     */
    Acquisition tryAcquireRead(LockRequest request);

    /**
     * Restarts the TTL of one member, also while readers are held back. Never shortens a TTL.
     *
     * @param request the lock and its reader
     * @return HELD for a member; otherwise OTHER_OWNER if the lock is held, and ABSENT if not
     */
    Ownership renewRead(LockRequest request);

    /**
     * Removes one member. The lock then ends with the last of the other members, or at once if there is none.
     *
     * @param request the lock and its reader
     * @return as {@link #renewRead}
     */
    Ownership releaseRead(LockRequest request);

    /**
     * Holds back new readers for {@link LockRequest#ttl()}, also beyond the end of the group, but only until the next exclusive grant.
     * A revocation may end that time too.
     * Never shortens that time. Does nothing if the last grant was exclusive, and need not do anything if the group has ended.
     *
     * @param request the lock and the time; the owner and the label are not stored
     */
    void holdBackReaders(LockRequest request);
}
