// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoException;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Repeats a request that the server has ended before its timeout. MongoDB 8.3 does that under load to commands whose limit is
 * about half a second or less. The server has answered such a command, so it cannot overtake its repetition.
 */
final class EarlyTimeouts {

    private static final int MAX_TIME_EXPIRED = 50;
    private static final int MOST_ATTEMPTS = 20;

    private final Duration limit;
    private final Deadline deadline;
    private Optional<LockBackendException> unknown = Optional.empty();
    private int failures;

    private EarlyTimeouts(Duration limit) {
        this.limit = limit;
        this.deadline = Deadline.in(limit);
    }

    /** The request must have the same answer if it has already been applied. A release does not. */
    static <T> T repeat(Duration limit, Function<Deadline, T> request) {
        EarlyTimeouts timeouts = new EarlyTimeouts(limit);
        while (true) {
            try {
                return request.apply(timeouts.deadline);
            } catch (LockBackendException e) {
                timeouts.throwUnlessEarly(e);
            }
        }
    }

    /** The same for a request that does not block, and whose future reports every failure. */
    static <T> CompletableFuture<T> repeatAsync(Duration limit, Function<Deadline, CompletableFuture<T>> request) {
        return new EarlyTimeouts(limit).attempt(request);
    }

    private <T> CompletableFuture<T> attempt(Function<Deadline, CompletableFuture<T>> request) {
        return request.apply(deadline).exceptionallyCompose(failure -> {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (!(cause instanceof LockBackendException e)) {
                return CompletableFuture.failedFuture(failure);
            }
            throwUnlessEarly(e);
            return attempt(request);
        });
    }

    private void throwUnlessEarly(LockBackendException failure) {
        if (failure.outcome() == Outcome.UNKNOWN) {
            unknown = Optional.of(failure);
        }
        boolean isEarly = deadline.remainingNanos() > limit.toNanos() / 4;
        if (!isEarly || !isEndedByServer(failure) || ++failures == MOST_ATTEMPTS) {
            throw unknown.orElse(failure);
        }
    }

    private static boolean isEndedByServer(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> cause instanceof MongoException error && error.getCode() == MAX_TIME_EXPIRED);
    }
}
