// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import io.polylock.LockBackendException;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Subscribes to the channels on which releases of locks are published. A lost subscription is restored in the background while
 * calls wait for its locks. Thread-safe.
 */
public interface SignalSubscriber extends AutoCloseable {

    /** Receives the messages. {@code waitedFor} is called on any thread, the other methods on one that may block. */
    interface Listener {

        /** A message arrived: the key of a lock that was released. */
        void released(String lock);

        /** The subscription for some locks was lost and is restored. Messages may have been missed in between. */
        void gap(Predicate<String> locks);

        /** The keys of the locks that calls of this backend wait for. */
        Set<String> waitedFor();

        /** Returns whether the server that receives the requests has no subscriber of a channel. May send a request. */
        default boolean isUnsubscribed(String channel, Deadline deadline) {
            return false;
        }
    }

    /** The channel to which the release of a lock must be published. */
    String channel(String lock);

    /**
     * Subscribes to the channel of a lock, and waits until the server has confirmed it.
     *
     * @throws io.polylock.LockBackendException if it did not in time, or refused
     */
    void subscribe(String lock, Deadline deadline);

    /** Reports that a connection for requests was lost, so that the subscriptions may be lost too. Returns at once. */
    default void suspect() {}

    /** Ends the subscriptions without waiting for a server. */
    @Override
    void close();

    /**
     * Waits until the server has confirmed a subscription.
     *
     * @return the reason if the subscription was lost or refused instead
     * @throws io.polylock.LockBackendException if the time is over, or the wait is interrupted
     */
    static Optional<Throwable> await(CompletableFuture<Void> confirmation, Deadline deadline, String serverName) {
        try {
            confirmation.get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
            return Optional.empty();
        } catch (ExecutionException e) {
            return Optional.of(Objects.requireNonNullElse(e.getCause(), e));
        } catch (TimeoutException e) {
            throw RedisErrors.noConnection(serverName, e);
        } catch (InterruptedException e) {
            throw RequestFailures.interrupted(serverName, e);
        }
    }

    /** The exception for one of the calls that have waited for a subscription in vain. */
    static LockBackendException failure(Throwable reason, String serverName) {
        return reason instanceof LockBackendException known
                ? new LockBackendException(known.outcome(), String.valueOf(known.getMessage()), known)
                : RedisErrors.noConnection(serverName, reason);
    }
}
