// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.Futures;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import redis.clients.jedis.DefaultRedisCredentials;
import redis.clients.jedis.RedisCredentials;
import redis.clients.jedis.RedisCredentialsProvider;

/**
 * Asks the application's provider for a login. It runs on a thread of its own, because it may call a remote service, and a request must
 * keep its deadline. Connections share a running call, so a provider that is slower than one request still serves the next.
 */
public final class CredentialsSource {

    /** After this time a call counts as hanging, and the provider is asked again. */
    private static final Duration LONGEST_CALL = Duration.ofSeconds(30);

    private final Supplier<RedisCredentials> provider;
    private CompletableFuture<RedisCredentials> call = new CompletableFuture<>();
    private Deadline endOfCall = Deadline.in(Duration.ZERO);

    public CredentialsSource(Supplier<RedisCredentials> provider) {
        this.provider = provider;
    }

    RedisCredentials get(Deadline deadline) throws IOException {
        try {
            return Futures.await(runningCall(), LockClock.system(), Duration.ofNanos(deadline.remainingNanos()))
                    .orElseThrow(() -> new IOException("the credentials provider did not answer in time"));
        } catch (RuntimeException e) {
            // Without the message and the cause, which may quote a token.
            throw new IOException(
                    "the credentials provider failed with " + e.getClass().getName());
        }
    }

    private synchronized CompletableFuture<RedisCredentials> runningCall() {
        if (call.isDone() || endOfCall.hasPassed()) {
            call = CompletableFuture.supplyAsync(
                    this::ask, task -> DaemonThreads.create("polylock-redis-credentials", task)
                            .start());
            endOfCall = Deadline.in(LONGEST_CALL);
        }
        return call;
    }

    /** Makes the calls that Jedis makes, and copies the password, which the last one may erase. */
    private RedisCredentials ask() {
        RedisCredentialsProvider steps = provider instanceof RedisCredentialsProvider own ? own : provider::get;
        steps.prepare();
        try {
            RedisCredentials given = steps.get();
            return new DefaultRedisCredentials(
                    given.getUser(),
                    Optional.ofNullable(given.getPassword()).map(String::new).orElse(""));
        } finally {
            steps.cleanUp();
        }
    }
}
