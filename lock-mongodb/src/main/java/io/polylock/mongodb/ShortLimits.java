// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoTimeoutException;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Supplier;
import org.bson.BsonDocument;

/**
 * Keeps a short timeout from the driver, which closes a connection whose command runs out of time, and drops the whole pool if that
 * connection was still opening. Such a command gets more time on another thread, and only its caller gives up. Thread-safe.
 */
final class ShortLimits {

    private static final Duration SHORT = Duration.ofSeconds(1);
    private static final Duration EXTENDED = Duration.ofSeconds(2);

    /** Each of these commands occupies a connection of the pool. */
    private static final int MOST_WITHOUT_CALLER = 8;

    private final BackendThreads threads;
    private final AtomicInteger withoutCaller = new AtomicInteger();

    ShortLimits(BackendThreads threads) {
        this.threads = threads;
    }

    /** Passes the limit for the driver to the command. The reason ends the message of a timeout. */
    BsonDocument run(Duration limit, Function<Duration, BsonDocument> command, Supplier<String> reason) {
        if (limit.compareTo(SHORT) >= 0 || withoutCaller.get() >= MOST_WITHOUT_CALLER) {
            return command.apply(limit);
        }
        CompletableFuture<BsonDocument> reply;
        try {
            reply = CompletableFuture.supplyAsync(() -> command.apply(EXTENDED), threads.pool("short"));
        } catch (RejectedExecutionException closedOrNoThread) {
            return command.apply(limit);
        }
        return threads.await(reply, limit).orElseThrow(() -> {
            withoutCaller.incrementAndGet();
            var _ = reply.whenComplete((late, failure) -> withoutCaller.decrementAndGet());
            return new MongoTimeoutException("no answer within " + limit.toMillis() + " ms" + reason.get());
        });
    }
}
