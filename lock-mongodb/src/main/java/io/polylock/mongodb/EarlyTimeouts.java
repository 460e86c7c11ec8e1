// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoException;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.Futures;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Repeats a request that the server has ended before its time limit. MongoDB 8.3 does that under load to commands whose limit is
 * about half a second or less. The server has answered such a command, so it cannot overtake its repetition.
 */
final class EarlyTimeouts {

    private static final int MAX_TIME_EXPIRED = 50;
    private static final int MOST_ATTEMPTS = 20;

    private final Duration limit;
    private final Deadline deadline;
    private Optional<LockBackendException> unknown = Optional.empty();
    private int attempts;

    private EarlyTimeouts(Duration limit) {
        this.limit = limit;
        this.deadline = Deadline.in(limit);
    }

    /** The request must have the same answer if it has already been applied. A release does not. */
    static <T> T repeat(Duration limit, Function<Deadline, T> request) {
        return Futures.resultOf(repeatAsync(limit, deadline -> Futures.of(() -> request.apply(deadline))));
    }

    /** The same for a request that does not block. The future reports every failure. */
    static <T> CompletableFuture<T> repeatAsync(Duration limit, Function<Deadline, CompletableFuture<T>> request) {
        return new EarlyTimeouts(limit).attempt(request);
    }

    private <T> CompletableFuture<T> attempt(Function<Deadline, CompletableFuture<T>> request) {
        attempts++;
        return Futures.started(() -> request.apply(deadline)).exceptionallyCompose(failure -> {
            if (!(failure instanceof LockBackendException e)) {
                return CompletableFuture.failedFuture(failure);
            }
            if (e.outcome() == Outcome.UNKNOWN) {
                unknown = Optional.of(e);
            }
            boolean isEarly = deadline.remainingNanos() > limit.toNanos() / 4;
            return isEarly && isEndedByServer(e) && attempts < MOST_ATTEMPTS
                    ? attempt(request)
                    : CompletableFuture.failedFuture(unknown.orElse(e));
        });
    }

    private static boolean isEndedByServer(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof MongoException error && error.getCode() == MAX_TIME_EXPIRED);
    }
}
