// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockBackendException;
import java.time.Duration;
import java.util.Optional;

/**
 * Signals that a lock may have become free. A signal may be lost, late, duplicate or false, because the manager also
 * polls, at long intervals. After a release the store should notify only one waiting client, so that not all of them
 * send a request. This should not be the client that released the lock, because that client leaves the lock to others
 * for a moment. Thread-safe.
 */
public non-sealed interface ReleaseSignals extends BackendFeature {

    /**
     * Subscribes to the releases of one lock. Returns when the store has confirmed the subscription, and signals each
     * later release. A client that received a signal asks for the lock, and need not receive further signals before
     * that request. The
     * manager calls this method in the background and polls in the meantime, so it must not delay other requests.
     *
     * @param name the name of the lock
     * @param listener called on a thread of the backend; must return quickly and not throw
     * @param answerWithin the timeout for the confirmation: positive
     * @return the subscription, which can be closed without waiting for the store
     * @throws LockBackendException if there was no confirmation in time; then there is no subscription. If the outcome
     *     is REFUSED, the manager does not try again while the same calls wait
     */
    Subscription watch(LockName name, SignalListener listener, Duration answerWithin);

    /**
     * Tells whether another client waited for a lock that this client has released just now. The manager then leaves the lock to
     * that client, also for calls that begin after the release. Sends no request, and must not block or throw.
     *
     * @param name the name of the lock
     * @return the time that the other client usually needs to ask for the lock; empty if none waited, or if that is unknown
     */
    default Optional<Duration> leftToOthers(LockName name) {
        return Optional.empty();
    }

    /**
     * Tells whether a request has just found a lock held by another program, which may release it without a signal. The manager then polls.
     * Sends no request, and must not block or throw.
     *
     * @param name the name of the lock
     */
    default boolean hasForeignHolder(LockName name) {
        return false;
    }

    /**
     * Signals the next waiting client if a lock is free. The manager calls it some time after a release that was
     * {@linkplain #leftToOthers left to others}, because the signalled client may be frozen. A store that signals all clients
     * does not need it.
     *
     * @param name the name of the lock
     * @param answerWithin the timeout: positive
     * @return whether a client was signalled
     * @throws LockBackendException if there was no answer in time
     */
    default boolean passOn(LockName name, Duration answerWithin) {
        return false;
    }

    /** A subscription to the releases of one lock. */
    interface Subscription extends AutoCloseable {

        /**
         * Ends the subscription. The listener may still receive a signal that was sent before. A second call does
         * nothing.
         */
        @Override
        void close();
    }

    /** Receives the signals for one lock. */
    interface SignalListener {

        /** The lock may be free now. */
        void released();

        /** Signals may have been missed, because the connection was broken. It works again. */
        void gap();
    }
}
