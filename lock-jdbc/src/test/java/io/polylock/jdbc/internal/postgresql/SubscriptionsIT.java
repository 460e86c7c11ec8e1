// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.RecordingSignalListener.watch;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.util.Credentials;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Subscriptions take nothing that requests or the application need. */
class SubscriptionsIT {

    private static final Duration WAIT = Duration.ofSeconds(30);

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @AutoClose
    private final Admin admin = Admin.of(SERVER);

    @ParameterizedTest
    @ValueSource(strings = {"url", "class", "provider"})
    void theListenerKeepsNoConnectionOfAHikariPool(String configuration) {
        try (LockBackend holder = open(SERVER.url());
                HikariDataSource pool = pool(configuration);
                LockBackend waiting = JdbcLockBackend.of(pool)) {
            LockRequest held = fresh(configuration);
            assertThat(token(waiting.tryAcquire(held))).isPositive();
            RecordingSignalListener listener = new RecordingSignalListener();
            watch(waiting, configuration, listener);

            assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
            assertThat(holder.release(held)).isEqualTo(Ownership.HELD);
            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    @Test
    void subscriptionsThatWaitForALockedRowLeaveConnectionsToRequests() {
        try (LockBackend backend = open(SERVER.url() + "&polylock.pool=4")) {
            watch(backend, "locked", new NoOpSignalListener());
            admin.run("BEGIN", "SELECT FROM polylock WHERE name = 'locked' FOR UPDATE");
            CompletableFuture<?> subscriptions = CompletableFuture.allOf(IntStream.range(0, 4)
                    .mapToObj(i -> CompletableFuture.supplyAsync(
                            () -> failure(() -> watch(backend, "locked", new NoOpSignalListener())),
                            task -> new Thread(task).start()))
                    .toArray(CompletableFuture<?>[]::new));

            Eventually.until(WAIT, () -> {
                assertThat(admin.ask("SELECT count(*) FROM pg_locks WHERE NOT granted"))
                        .isIn("0", "1");
                return subscriptions.isDone();
            });
            assertThat(subscriptions).isCompleted();
        }
    }

    @Test
    void aSubscriptionAndARequestMayCreateTheRowAtTheSameTime() {
        try (LockBackend backend = open(SERVER.url())) {
            for (int i = 0; i < 50; i++) {
                LockRequest request = fresh("race/" + i);
                RecordingSignalListener listener = new RecordingSignalListener();
                CompletableFuture<?> subscribed = CompletableFuture.supplyAsync(
                        () -> watch(backend, request.name().value(), listener));
                assertThat(token(backend.tryAcquire(request)))
                        .as("a token from the clock")
                        .isGreaterThan(1L << 50);
                assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
                subscribed.join();
                assertThat(listener.awaitRelease()).isTrue();
            }
        }
    }

    private static HikariDataSource pool(String configuration) {
        HikariDataSource pool = new HikariDataSource();
        pool.setMaximumPoolSize(2);
        pool.setMinimumIdle(0);
        switch (configuration) {
            case "class" -> {
                pool.setDataSourceClassName(PGSimpleDataSource.class.getName());
                pool.addDataSourceProperty("url", SERVER.url());
            }
            case "provider" -> {
                pool.setJdbcUrl(SERVER.url().replace("?user=polylock", ""));
                pool.setCredentialsProvider(() -> Credentials.of("polylock", "example"));
            }
            default -> pool.setJdbcUrl(SERVER.url());
        }
        return pool;
    }

    private static LockBackend open(String url) {
        return PatientUrl.backend(url + "&polylock.createTable=true");
    }
}
