// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Leases that hold a lock together. They form a group, which is one ordinary holder for all other operations, also for clients without
 * this feature. A member is a reader whose TTL has not ended. The rules of {@link LockBackend} apply to each member. Thread-safe.
 *
 * <p>The operations of the backend, of its {@link AsyncRequests} and of its {@link BatchRenewal} also serve readers. A batch may have both
 * modes, and several readers of one lock. For a request whose {@link LockRequest#mode} is READ:
 *
 * <ul>
 *   <li>{@link LockBackend#tryAcquire} starts a group if the lock is free, or joins the group that holds it. All members get the fencing
 *       token of the first one, and their labels are not stored. The repeated request of a member is granted like a renewal. Any other
 *       request is contended: for the TTL of an exclusive holder, for the rest of the time for which readers are held back, or for
 *       {@link #RETRY_WHEN_FULL} if the group has {@link #MAX_READERS} members.
 *   <li>{@link LockBackend#renew} restarts the TTL of one member, also while readers are held back, and never shortens it.
 *   <li>{@link LockBackend#release} removes one member. The lock then ends with the last of the others, or at once if there is none.
 *   <li>Both answer HELD to a member. To any other reader they answer OTHER_OWNER if the lock is held, and ABSENT if not.
 * </ul>
 *
 * <p>For a request whose mode is WRITE, while a group holds the lock:
 *
 * <ul>
 *   <li>{@link LockBackend#tryAcquire} answers {@link Acquisition.Contended} without a time, because the end of a group moves with each
 *       reader. After such an answer, a call that waits sends {@link #holdBackReaders}, and repeats both requests every second.
 *   <li>{@link LockBackend#renew}, {@link LockBackend#release} and {@link Handover} treat a member as another owner.
 * </ul>
 *
 * <p>{@link Inspection} reports a group as one holder with the {@link #label} and the end of the last member, and revokes all members.
 *
 * <p>With {@link ReleaseSignals}, the start of a group and the release of its last member signal all waiting clients, and do not change
 * their order.
 *
 * <p>The record of a lock holds either one writer or a group, so every exclusive grant replaces the group. A wrapper
 * that changes requests or names must declare this feature itself or hide it, because {@link #holdBackReaders} would bypass it.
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
     * Returns the feature of a backend whose operations serve readers.
     *
     * @param backend the backend that declares the feature
     * @param holdBackReaders performs {@link #holdBackReaders}
     */
    static ReadLeases of(LockBackend backend, Consumer<LockRequest> holdBackReaders) {
        Objects.requireNonNull(backend, "backend");
        return Objects.requireNonNull(holdBackReaders, "holdBackReaders")::accept;
    }

    /**
     * Holds back new readers for {@link LockRequest#ttl()}, also beyond the end of the group, but only until the next exclusive grant.
     * A revocation may end that time too.
     * Never shortens that time. Does nothing if the last grant was exclusive, and need not do anything if the group has ended.
     *
     * @param request the lock and the time; the owner and the label are not stored
     */
    void holdBackReaders(LockRequest request);
}
