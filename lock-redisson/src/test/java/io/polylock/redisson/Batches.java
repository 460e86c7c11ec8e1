// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.fresh;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ClientPauseMode;

/** Forms batches on a client with two connections to each master, where one acquire request keeps the following ones in the queue. */
final class Batches {

    static final Duration LIMIT = Duration.ofSeconds(20);

    private final LockBackend backend;
    private final Map<LockRequest, CompletableFuture<Acquisition>> sent = new LinkedHashMap<>();

    Batches(LockBackend backend) {
        this.backend = backend;
    }

    CompletableFuture<Acquisition> acquire(String name) {
        return acquire(fresh(name).withAnswerWithin(LIMIT));
    }

    CompletableFuture<Acquisition> acquire(LockRequest request) {
        CompletableFuture<Acquisition> answer = requests().tryAcquire(request).toCompletableFuture();
        sent.put(request, answer);
        return answer;
    }

    /** Ends the leases. The backend then stops asking their masters, which would occupy a connection of a later batch. */
    void releaseAll() {
        sent.forEach((request, answer) -> {
            if (answer.handle((acquisition, _) -> acquisition instanceof Acquisition.Granted)
                    .join()) {
                var _ = answered(() -> backend.release(request));
            }
        });
        sent.clear();
    }

    List<CompletableFuture<Acquisition>> acquireAll(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> acquire(prefix + i)).toList();
    }

    AsyncRequests requests() {
        return backend.feature(AsyncRequests.class).orElseThrow();
    }

    /** The requests that an action makes travel together. The lock that occupies the connection must be on the same master. */
    <T> T together(RedisServer master, String occupier, Supplier<T> action) {
        try (Jedis operator = JedisClients.single(master)) {
            operator.clientPause(LIMIT.toMillis(), ClientPauseMode.WRITE);
            try {
                var _ = acquire(occupier);
                until(LIMIT, () -> operator.info("clients").contains("\nblocked_clients:1"));
                return action.get();
            } finally {
                operator.clientUnpause();
            }
        }
    }

    static LockBackendException failureOf(CompletableFuture<?> request) {
        Throwable thrown = catchThrowable(request::join);
        assertThat(thrown).hasCauseInstanceOf(LockBackendException.class);
        return (LockBackendException) Objects.requireNonNull(thrown.getCause());
    }

    static Outcome outcome(CompletableFuture<?> request) {
        return failureOf(request).outcome();
    }
}
