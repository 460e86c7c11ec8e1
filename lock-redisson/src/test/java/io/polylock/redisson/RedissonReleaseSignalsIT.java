// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.logging.Level;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;

/** A subscription that is slow, refused or over a limit affects neither requests nor other locks. */
@Tag("gate")
@Timeout(60)
class RedissonReleaseSignalsIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final RedisServer server = RedisServer.start();
    private final Jedis operator = new Jedis(server.host(), server.port());
    private final ExecutorService threads = Executors.newCachedThreadPool();

    @AfterEach
    void stop() {
        threads.shutdownNow();
        operator.close();
        server.close();
    }

    @Test
    void aForbiddenChannelIsRefusedAndAPermittedOneWorks() {
        operator.aclSetUser("default", "resetchannels", "&redisson_lock__channel:{orders/*");
        try (LockBackend backend = connected(server.url())) {
            assertSignals(backend, "orders/1");
            // Redisson does not pass the refusal on
            assertThat(failure(() -> subscribe(backend, "first")).outcome()).isEqualTo(Outcome.UNKNOWN);

            LockBackendException refused = failure(() -> subscribe(backend, "other"));

            assertThat(refused).hasMessageContaining("&redisson_lock__channel:*");
            assertThat(refused.outcome()).isEqualTo(Outcome.REFUSED);
            assertSignals(backend, "orders/2");
            operator.aclSetUser("default", "allchannels");
            assertSignals(backend, "other");
        }
    }

    @Test
    void requestsAreAnsweredWhileTheSubscriptionToTheirLockHangs() {
        try (LoadBalancer balancer = new LoadBalancer(server);
                LockBackend backend = connected(balancer.url() + "?pool=1")) {
            balancer.dropSubscriptions();
            Future<Subscription> hanging = threads.submit(() -> subscribe(backend, "slow"));
            until(LIMIT, () -> balancer.droppedRequests() > 0);

            acquireAndRelease(backend, "slow");
            acquireAndRelease(backend, "other");

            assertThat(hanging).isNotDone();
        }
    }

    @Test
    void subscriptionsAndRequestsAtTheSameTimeAllSucceed() throws Exception {
        try (LockBackend backend = connected(server.url())) {
            for (int round = 0; round < 40; round++) {
                List<Callable<Object>> calls = new ArrayList<>();
                for (String name : List.of("a", "b", "c", "d")) {
                    calls.add(Executors.callable(() -> assertSignals(backend, name)));
                    calls.add(Executors.callable(() -> subscribe(backend, name).close()));
                }
                for (Future<Object> call : threads.invokeAll(calls)) {
                    call.get();
                }
            }
            until(LIMIT, () -> operator.pubsubChannels().isEmpty());
        }
    }

    @Test
    void firstSubscriptionsAtTheSameTimeShareTheOnlyConnection() throws Exception {
        try (LockBackend backend = connected(server.url())) {
            List<Callable<Subscription>> calls = IntStream.range(0, 16)
                    .<Callable<Subscription>>mapToObj(i -> () -> subscribe(backend, "lock " + i))
                    .toList();
            for (int round = 0; round < 100; round++) {
                List<Subscription> open = new ArrayList<>();
                for (Future<Subscription> call : threads.invokeAll(calls)) {
                    open.add(call.get());
                }
                assertThat(operator.pubsubChannels()).hasSameSizeAs(calls);
                open.forEach(Subscription::close);
                until(LIMIT, () -> operator.pubsubChannels().isEmpty());
            }
        }
    }

    @Test
    void theBackendLeavesSubscriptionsToTheApplication() {
        Config config = new Config().setNettyThreads(2);
        config.useSingleServer()
                .setAddress(server.url())
                .setConnectionMinimumIdleSize(1)
                .setSubscriptionConnectionPoolSize(1)
                .setSubscriptionsPerConnection(5);
        RedissonClient client = Redisson.create(config);
        try (LogCapture warnings = LogCapture.of(Level.WARNING);
                LockBackend backend = RedissonLockBackend.of(client)) {
            List<Subscription> open = Stream.of("a", "b", "c", "d")
                    .map(name -> subscribe(backend, name))
                    .toList();

            for (String name : List.of("e", "f")) {
                assertThat(failure(() -> subscribe(backend, name)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
                acquireAndRelease(backend, name);
            }

            assertThat(warnings.messages()).singleElement().asString().contains("subscriptionsPerConnection");
            assertThat(client.getTopic("news")
                            .addListenerAsync(String.class, (channel, news) -> {})
                            .toCompletableFuture())
                    .succeedsWithin(LIMIT);
            assertSignals(backend, "a");
            client.getTopic("news").removeAllListeners();
            open.get(0).close();
            assertSignals(backend, "e");
        } finally {
            client.shutdown();
        }
    }

    private static LockBackend connected(String url) {
        LockBackend backend = new RedissonFixture().open(url);
        granted(backend, fresh("connected"));
        return backend;
    }

    private static Subscription subscribe(LockBackend backend, String name) {
        return watch(backend, name, new RecordingSignalListener());
    }

    private static void assertSignals(LockBackend backend, String name) {
        RecordingSignalListener listener = new RecordingSignalListener();
        Subscription subscription = watch(backend, name, listener);
        acquireAndRelease(backend, name);
        assertThat(listener.awaitRelease()).as("signal for " + name).isTrue();
        subscription.close();
    }

    private static void acquireAndRelease(LockBackend backend, String name) {
        LockRequest request = fresh(name);
        token(backend.tryAcquire(request));
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
    }
}
