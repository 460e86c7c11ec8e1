// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockBackendException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Shows and revokes locks, for operators. */
public non-sealed interface Inspection extends BackendFeature {

    /** The largest permitted limit of a page. */
    int LARGEST_PAGE = 1_000;

    /**
     * Returns the holder of a lock.
     *
     * @param name the name of the lock
     * @param answerWithin the timeout: positive
     * @return the holder; empty if the lock is free
     * @throws LockBackendException if there is no answer
     */
    Optional<Holder> inspect(LockName name, Duration answerWithin);

    /**
     * Returns a page of the locks that are held. The pages together contain each lock that is held the whole time,
     * possibly twice. They may or may not contain a lock that is acquired or released in the meantime.
     *
     * @param after the {@link Page#next()} of the previous page; empty for the first page
     * @param limit the approximate number of locks: 1 to {@link #LARGEST_PAGE}
     * @param answerWithin the timeout: positive
     * @return the page
     * @throws LockBackendException if there is no answer
     */
    Page list(Optional<String> after, int limit, Duration answerWithin);

    /**
     * Revokes a lock from any holder. The store keeps the fencing token, so that the next grant gets a larger one. The
     * holder notices the loss at its next renewal.
     *
     * @param name the name of the lock
     * @param answerWithin the timeout: positive
     * @return the previous holder; empty if the lock was free
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the lock may have been revoked
     */
    Optional<Holder> revoke(LockName name, Duration answerWithin);

    /**
     * Revokes a lock only from a holder that was shown before. A backend should compare and revoke in one atomic step. The default
     * sends two requests, so it revokes, and returns, another holder that acquires the lock between them.
     *
     * @param name the name of the lock
     * @param ownerHint the {@link Holder#ownerHint()} of the holder, or its beginning
     * @param answerWithin the timeout: positive
     * @return the previous holder; empty if the lock was free or stays with another holder
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the lock may have been revoked
     */
    default Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        Duration half = answerWithin.plusNanos(1).dividedBy(2);
        return inspect(name, half)
                .filter(holder -> holder.ownerHint().startsWith(ownerHint))
                .flatMap(holder -> revoke(name, half));
    }

    /**
     * Some of the locks that are held.
     *
     * @param holders their holders
     * @param next the argument for the next page; empty on the last page
     */
    record Page(List<Holder> holders, Optional<String> next) {

        /** Copies the list. */
        public Page {
            holders = List.copyOf(holders);
            Objects.requireNonNull(next, "next");
        }
    }
}
