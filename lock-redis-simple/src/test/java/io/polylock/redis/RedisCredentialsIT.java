// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.TestManagers;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.DefaultRedisCredentials;
import redis.clients.jedis.RedisCredentials;
import redis.clients.jedis.RedisCredentialsProvider;

/** Providers that are slow, fail or erase their password. The tests of the Spring Boot starter change the password. */
class RedisCredentialsIT {

    private static final String SECRET = "hunter2";

    @AutoClose
    private static final RedisServer SERVER = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword(SECRET));

    private static LockBackend open(Supplier<RedisCredentials> provider) {
        return new RedisLockBackendFactory()
                .withCredentials(provider)
                .open(BackendUrl.parse("redis://127.0.0.1:" + SERVER.port()));
    }

    @Test
    void requestsKeepTheirDeadlineAndShareASlowCall() {
        AtomicInteger calls = new AtomicInteger();
        CompletableFuture<RedisCredentials> answer = new CompletableFuture<>();
        try (LockManager locks = TestManagers.of(open(() -> {
            calls.incrementAndGet();
            return answer.orTimeout(2, TimeUnit.MINUTES).join();
        }))) {
            for (int request = 0; request < 2; request++) {
                Eventually.until(
                        TestRequests.ANSWER_WITHIN,
                        () -> String.valueOf(failure(() -> locks.ping(Duration.ofMillis(200))))
                                .contains("the credentials provider did not answer in time"));
            }
            Eventually.until(TestRequests.ANSWER_WITHIN, () -> calls.get() > 0);
            assertThat(calls).hasValue(1);

            answer.complete(new DefaultRedisCredentials("default", SECRET));
            locks.ping(TestRequests.ANSWER_WITHIN);
        }
    }

    @Test
    void aFailureOfTheProviderIsNotQuotedAndDoesNotLast() {
        AtomicBoolean broken = new AtomicBoolean(true);
        try (LockBackend backend = open(() -> {
            if (broken.get()) {
                throw new IllegalStateException("invalid token " + SECRET);
            }
            return new DefaultRedisCredentials("", SECRET);
        })) {
            LockBackendException failure = failure(() -> backend.tryAcquire(fresh("failing")));

            assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(failure)
                    .hasMessageEndingWith("the credentials provider failed with java.lang.IllegalStateException")
                    .rootCause()
                    .hasMessageNotContaining(SECRET);

            broken.set(false);
            assertThat(granted(backend, fresh("failing"))).isPositive();
        }
    }

    @Test
    void aProviderMayHaveItsPasswordOnlyUntilItCleansUp() {
        char[] password = new char[SECRET.length()];
        try (LockBackend backend = open(new RedisCredentialsProvider() {
            @Override
            public void prepare() {
                SECRET.getChars(0, password.length, password, 0);
            }

            @Override
            public RedisCredentials get() {
                return new DefaultRedisCredentials("default", password);
            }

            @Override
            public void cleanUp() {
                Arrays.fill(password, 'x');
            }
        })) {
            assertThat(granted(backend, fresh("erasing"))).isPositive();
            assertThat(password).containsOnly('x');
        }
    }
}
