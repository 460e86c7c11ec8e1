// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.netty.util.concurrent.EventExecutor;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.RedisUser;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.redisson.Redisson;
import org.redisson.api.RScript.Mode;
import org.redisson.api.RScript.ReturnType;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;

/** The backend with a client of the application, and with one that a URL creates. */
@Timeout(120)
class RedissonClientIT {

    /** Timers for the pings of new connections, two for each connection. */
    private static final int IDLE_TIMERS = 150;

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** Much shorter than the TTL and the waits, after which a timer that was left behind would end by itself. */
    private static final Duration CLEANUP_LIMIT = Duration.ofSeconds(10);

    private RedisServer server;
    private RedissonClient client;

    @BeforeEach
    void start() {
        server = RedisServer.start();
        client = Redisson.create(RedissonFixture.config(server.url()));
    }

    @AfterEach
    void stop() {
        client.shutdown();
        server.close();
    }

    @Test
    void theClientStaysOpenWhenTheBackendIsClosed() {
        RedissonLockBackend backend = RedissonLockBackend.of(client);
        token(backend.tryAcquire(fresh("open")));
        backend.close();
        backend.close();

        assertThat(client.isShuttingDown()).isFalse();
        assertThat(client.getKeys().countExists("open")).isEqualTo(1);
        assertThatExceptionOfType(IllegalStateException.class).isThrownBy(() -> backend.tryAcquire(fresh("open")));
    }

    /** Redisson itself gives up after six times its first retry interval, which is 25 ms here. */
    @Test
    void aRequestWaitsUntilABusyNetworkThreadCanSendIt() throws Exception {
        RedissonLockBackend backend = RedissonLockBackend.of(client);
        token(backend.tryAcquire(fresh("first")));
        CompletableFuture<Void> busy = new CompletableFuture<>();
        for (EventExecutor thread :
                ((Redisson) client).getCommandExecutor().getServiceManager().getGroup()) {
            thread.execute(busy::join);
        }
        CompletableFuture<Acquisition> acquiring = CompletableFuture.supplyAsync(
                () -> backend.tryAcquire(fresh("second").withAnswerWithin(LIMIT)));
        try {
            assertThatExceptionOfType(TimeoutException.class).isThrownBy(() -> acquiring.get(1, TimeUnit.SECONDS));
        } finally {
            busy.complete(null);
        }
        assertThat(acquiring.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isInstanceOf(Acquisition.Granted.class);
    }

    @Test
    void aWrapperIsRefused() {
        RedissonClient wrapper = (RedissonClient) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RedissonClient.class},
                (proxy, method, arguments) -> method.invoke(client, arguments));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> RedissonLockBackend.of(wrapper))
                .withMessageStartingWith("the client must be what Redisson.create() returns, not a wrapper around it");
    }

    @Test
    void aRequestWithAClientThatWasShutDownFailsAtOnce() {
        try (LockManager locks = LockManager.of(RedissonLockBackend.of(client))) {
            client.shutdown();

            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> locks.lock("late").acquire(Duration.ofMinutes(1)))
                    .satisfies(failure -> assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED))
                    .withMessageContaining("its client was shut down; close the lock manager before its client");
        }
    }

    /** A waiting RLock would wait until its timeout ends. */
    @Test
    @Tag("gate")
    void aWaitingCallFailsWithinASafetyPollAfterTheClientWasShutDown() throws Exception {
        ExecutorService thread = Executors.newSingleThreadExecutor();
        try (LockManager locks = LockManager.of(RedissonLockBackend.of(client))) {
            RedissonLockBackend holder = RedissonLockBackend.of(client);
            token(holder.tryAcquire(fresh("held")));
            Future<Lease> waiter = thread.submit(() -> locks.lock("held").acquire(Duration.ofSeconds(50)));
            until(LIMIT, () -> subscribers("held") == 1);

            client.shutdown();

            assertThat(waiter)
                    .failsWithin(Duration.ofSeconds(12))
                    .withThrowableThat()
                    .havingRootCause()
                    .withMessageContaining("its client was shut down");
        } finally {
            thread.shutdownNow();
        }
    }

    @Test
    @Tag("gate")
    void usedNamesLeaveNothingBehind() throws Exception {
        useNames(5_000, 50);
    }

    @Test
    @Tag("long")
    void aHundredThousandUsedNamesLeaveNothingBehind() throws Exception {
        useNames(100_000, 200);
    }

    /** Acquires and releases many locks, and some others for which calls wait. */
    private void useNames(int names, int waitedFor) throws Exception {
        try (LockManager locks = LockManager.of(RedissonLockBackend.of(client))) {
            try (Lease warm = locks.lock("warm").acquire(LIMIT)) {
                assertThat(warm.isHeld()).isTrue();
            }
            long before = pendingTimeouts();
            List<CompletableFuture<Void>> waiting = new ArrayList<>();
            for (int i = 0; i < waitedFor; i++) {
                Lease held = locks.lock("waited/" + i).acquire(LIMIT);
                waiting.add(locks.lock("waited/" + i)
                        .acquireAsync(Duration.ofMinutes(1))
                        .thenAccept(Lease::close));
                if (i % 2 == 0) {
                    held.close();
                } else {
                    CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS).execute(held::close);
                }
            }
            CompletableFuture.allOf(waiting.toArray(CompletableFuture[]::new)).get(1, TimeUnit.MINUTES);
            for (int i = 0; i < names; i++) {
                try (Lease lease = locks.lock("name/" + i).acquire(LIMIT)) {
                    assertThat(lease.isHeld()).isTrue();
                }
            }

            until(CLEANUP_LIMIT, () -> subscriptions().isEmpty());
            until(CLEANUP_LIMIT, () -> pendingTimeouts() <= before + IDLE_TIMERS);
            assertThat(client.getKeys().countExists("name/0", "name/" + (names - 1), "waited/0"))
                    .isZero();
        }
    }

    private List<String> subscriptions() {
        return client.getScript(StringCodec.INSTANCE)
                .eval(Mode.READ_WRITE, "return redis.call('pubsub', 'channels')", ReturnType.VALUE);
    }

    private long pendingTimeouts() {
        return ((Redisson) client)
                .getCommandExecutor()
                .getServiceManager()
                .getTimer()
                .pendingTimeouts();
    }

    private long subscribers(String name) {
        return client.getTopic(RedissonKeys.channel(name)).countSubscribers();
    }

    @Test
    void aWrongPasswordIsRefusedAndNotInTheMessage() {
        String secret = "s3cret-and-wrong";
        RedisUser user = new RedisUser("locker", Optional.of("right"), List.of("~*", "&*", "+@all"));
        try (RedisServer guarded = RedisServer.start(RedisServerOptions.DEFAULTS.withUser(user));
                LockBackend backend = new RedissonLockBackendFactory()
                        .open(BackendUrl.parse("redisson://locker:" + secret + "@" + guarded.host() + ":"
                                + guarded.port() + "?connectTimeout=30000"))) {
            assertThat(backend.toString()).doesNotContain(secret);
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> backend.tryAcquire(fresh("secret")))
                    .satisfies(failure -> {
                        assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
                        assertThat(failure).hasMessageContaining("refused the user name or password (WRONGPASS)");
                        StringWriter text = new StringWriter();
                        failure.printStackTrace(new PrintWriter(text, true));
                        assertThat(text.toString()).doesNotContain(secret);
                    });
        }
    }

    /** Redisson's message quotes the command that failed, with its arguments. */
    @Test
    void aMessageContainsNoOwnerToken() {
        RedisServerOptions full = RedisServerOptions.DEFAULTS.withConfigLine("maxmemory 1");
        try (RedisServer crowded = RedisServer.start(full);
                LockBackend backend = RedissonFixture.openPatiently(crowded.url())) {
            LockRequest request = fresh("secret");

            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> backend.tryAcquire(request))
                    .withMessageContaining("has reached its maxmemory (OOM)")
                    .satisfies(failure -> {
                        StringWriter text = new StringWriter();
                        failure.printStackTrace(new PrintWriter(text, true));
                        assertThat(text.toString().replace("-", ""))
                                .contains("params")
                                .doesNotContain(request.owner().value());
                    });
        }
    }

    @Test
    void aConfigurationFileOpensABackend(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(
                directory.resolve("redisson.yaml"),
                "singleServerConfig:\n  address: \"" + server.url() + "\"\n  connectionMinimumIdleSize: 1\n");
        try (LockManager locks = TestManagers.open("redisson:" + file)) {
            try (Lease lease = locks.lock("by file").acquire(LIMIT)) {
                assertThat(lease.fencingToken()).isPresent();
                assertThat(client.getLock("by file").isLocked()).isTrue();
            }
        }
    }
}
