// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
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

    private final BackendThreads threads;
    private final Supplier<RedisCredentials> provider;

    @GuardedBy("this")
    private CompletableFuture<RedisCredentials> call = new CompletableFuture<>();

    @GuardedBy("this")
    private Deadline endOfCall = Deadline.in(Duration.ZERO);

    public CredentialsSource(BackendThreads threads, Supplier<RedisCredentials> provider) {
        this.threads = threads;
        this.provider = provider;
    }

    RedisCredentials get(Deadline deadline) throws IOException {
        try {
            return threads.await(runningCall(), threads.remaining(deadline))
                    .orElseThrow(() -> new IOException("the credentials provider did not answer in time"));
        } catch (RuntimeException e) {
            // Without the message and the cause, which may quote a token.
            throw new IOException(
                    "the credentials provider failed with " + e.getClass().getName());
        }
    }

    /** Also asks after the backend was closed, because a release signal that is passed on then needs a new connection. */
    private synchronized CompletableFuture<RedisCredentials> runningCall() throws IOException {
        if (call.isDone() || endOfCall.hasPassed()) {
            CompletableFuture<RedisCredentials> next = new CompletableFuture<>();
            if (!threads.tryCleanUp("credentials", () -> next.completeAsync(this::ask, Runnable::run))) {
                throw new IOException("no thread could ask the credentials provider");
            }
            call = next;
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
