// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockRequest;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What a shared statement has found out about a request.
 *
 * @param <R> the result of a request
 */
public sealed interface Decision<R> {

    /**
     * The result of the request.
     *
     * @param forOthers the result, if it is known, of another request for the same lock that the statement did not contain
     */
    record Answer<R>(R result, Function<LockRequest, Optional<R>> forOthers) implements Decision<R> {}

    /** The statement has changed nothing for the request, which must run alone. */
    record Undecided<R>() implements Decision<R> {}

    /**
     * The statement has ended, and may have applied the request, which must run alone.
     *
     * @param isConclusive tells whether a result of the repetition is right in both cases. Otherwise the outcome is unknown
     */
    record InDoubt<R>(Predicate<R> isConclusive) implements Decision<R> {}

    /** What a request changes in a shared statement: the row of a lock, or the entry of one reader in it. */
    static String subject(LockRequest request) {
        String name = request.name().value();
        return request.isRead() ? request.owner().value() + " " + name : name;
    }

    static <R> Decision<R> of(R result) {
        return new Answer<>(result, other -> Optional.empty());
    }

    /** The lock is held by the owner of the request, and so refused to other owners. */
    static Decision<Acquisition> granted(LockRequest request, long token) {
        return new Answer<>(
                new Acquisition.Granted(OptionalLong.of(token)),
                refusedUnless(request.owner().value(), new Acquisition.Contended(Optional.of(request.ttl()))));
    }

    /** The lock is refused to all owners but its holder. */
    static Decision<Acquisition> heldBy(String holder, Acquisition contended) {
        return new Answer<>(contended, refusedUnless(holder, contended));
    }

    private static Function<LockRequest, Optional<Acquisition>> refusedUnless(String holder, Acquisition contended) {
        return other -> other.owner().value().equals(holder) ? Optional.empty() : Optional.of(contended);
    }
}
