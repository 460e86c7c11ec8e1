// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.redis.internal.cluster.ClusterScriptExecutor;
import io.polylock.redis.internal.cluster.ClusterTopology;
import io.polylock.redis.internal.cluster.ShardChannel;
import io.polylock.redis.internal.script.RedisKeysTest;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.SlotMigration;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;

/** Release signals on a cluster with both types of Pub/Sub, also while slots move and connections break. */
@Tag("failover")
class RedisClusterSignalsIT {

    private static final String NAME = "orders/42";
    private static final String KEY = "lock:" + NAME;
    private static final Duration LONG = Duration.ofSeconds(20);

    private static final Map<ShardChannel.Type, RedisCluster> CLUSTERS = new ConcurrentHashMap<>();

    private final List<LockBackend> opened = new ArrayList<>();
    private final RecordingSignalListener a = new RecordingSignalListener();
    private final RecordingSignalListener b = new RecordingSignalListener();
    private Optional<RedisCluster> used = Optional.empty();

    /** Starts a cluster. For plain channels it removes the commands of sharded ones, which Redis before 7 does not have. */
    private static RedisCluster start(ShardChannel.Type type) {
        return RedisCluster.start(
                type == ShardChannel.Type.SHARDED
                        ? RedisServerOptions.DEFAULTS
                        : new RedisServerOptions(
                                Optional.empty(),
                                Stream.of("ssubscribe", "sunsubscribe", "spublish")
                                        .map(command -> "rename-command " + command + " \"\"")
                                        .toList()));
    }

    @AfterAll
    static void stop() {
        CLUSTERS.values().forEach(RedisCluster::close);
        CLUSTERS.clear();
    }

    @AfterEach
    void close() {
        opened.forEach(LockBackend::close);
        used.ifPresent(cluster -> {
            until(LONG, () -> subscribedConnections(cluster) == 0 && threads() == 0);
            cluster.masters().forEach(master -> ask(master, Command.FLUSHALL));
        });
    }

    // the backend that is woken

    @ParameterizedTest
    @EnumSource
    void wakesOneBackendPerReleaseInTurn(ShardChannel.Type type) {
        RedisCluster cluster = use(type);
        LockBackend first = open(cluster);
        LockBackend second = open(cluster);
        LockBackend releaser = open(cluster);
        List<LockBackend> backends = List.of(first, second);
        List<RecordingSignalListener> signalListeners = List.of(a, b);
        LockRequest held = acquired(releaser);
        watch(first, NAME, a);
        watch(second, NAME, b);

        for (int round = 0; round < 8; round++) {
            assertThat(releaser.release(held)).isEqualTo(Ownership.HELD);

            assertThat(signalListeners.get(round % 2).awaitRelease())
                    .as("round %s", round)
                    .isTrue();
            releaser = backends.get(round % 2);
            held = acquired(releaser);
            contended(backends.get((round + 1) % 2).tryAcquire(fresh(NAME)));
        }
        assertThat(signalListeners)
                .allSatisfy(each -> assertThat(each.pendingReleases()).isZero());
    }

    @ParameterizedTest
    @EnumSource
    void skipsClosedBackends(ShardChannel.Type type) {
        RedisCluster cluster = use(type);
        LockBackend holder = open(cluster);
        LockRequest held = acquired(holder);
        for (int i = 0; i < 3; i++) {
            LockBackend dead = open(cluster);
            watch(dead, NAME, a);
            dead.close();
        }
        until(ANSWER_WITHIN, () -> subscribedConnections(cluster) == 0);
        watch(open(cluster), NAME, b);

        holder.release(held);

        assertThat(b.awaitRelease()).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void signalsReleasesOfLocksWithAnyName(ShardChannel.Type type) {
        RedisCluster cluster = use(type);
        LockBackend holder = open(cluster);
        LockBackend waiter = open(cluster);
        for (String name : RedisKeysTest.names()) {
            RecordingSignalListener listener = new RecordingSignalListener();
            LockRequest held = fresh(name);
            token(holder.tryAcquire(held));
            watch(waiter, name, listener);

            holder.release(held);

            assertThat(listener.awaitRelease()).as("the release of '%s'", name).isTrue();
        }
    }

    // connections and requests

    @ParameterizedTest
    @EnumSource
    void usesOneConnectionToEachMasterAndEndsUnusedChannels(ShardChannel.Type type) {
        RedisCluster cluster = use(type);

        Map<String, Boolean> needed = new ConcurrentHashMap<>();
        try (BackendParts parts = new BackendParts(cluster.url());
                ClusterTopology topology = parts.topology(node -> node);
                ClusterScriptExecutor executor = new ClusterScriptExecutor(parts.threads, topology);
                SignalSubscriber subscriber =
                        parts.subscriber(topology, Duration.ofMillis(100), new NeededLocks(needed))) {
            IntStream.range(0, 200).mapToObj(i -> "lock-" + i).forEach(lock -> {
                needed.put(lock, true);
                subscriber.subscribe(lock, Deadline.in(ANSWER_WITHIN));
            });
            assertThat(executor.serverName()).contains("127.0.0.1");
            assertThat(subscribedConnections(cluster)).isEqualTo(3);
            assertThat(threads()).isEqualTo(3);
            assertThat(channels(cluster, type)).isBetween(190L, 200L);

            needed.keySet().removeIf(lock -> !lock.equals("lock-7"));
            until(LONG, () -> channels(cluster, type) == 1);
            until(LONG, () -> subscribedConnections(cluster) == 1);
            subscriber.subscribe("lock-8", Deadline.in(ANSWER_WITHIN));

            needed.clear();
            until(LONG, () -> channels(cluster, type) == 0);
            until(LONG, () -> subscribedConnections(cluster) == 0 && threads() == 0);
            assertThat(parts.threads)
                    .extracting("workers.timer.tasks", InstanceOfAssertFactories.COLLECTION)
                    .hasSizeLessThan(500);
        }
    }

    @Test
    void aHundredThreadsThatWaitThreeSecondsSendAtMostSixRequests() throws Exception {
        RedisCluster cluster = use(ShardChannel.Type.SHARDED);
        ExecutorService threads = Executors.newFixedThreadPool(100);
        try (LockBackend holder =
                LockBackend.open(BackendUrl.parse(cluster.url()))) { // an open one would ask who its master is
            token(holder.tryAcquire(fresh(NAME)));
        }
        try (LockManager waiting = LockManager.open(cluster.url())) {
            cluster.masters().forEach(master -> ask(master, Command.CONFIG, "RESETSTAT"));
            List<CompletableFuture<Void>> all = Stream.generate(() -> CompletableFuture.runAsync(
                            () -> assertThatThrownBy(() -> waiting.lock(NAME).acquire(Duration.ofSeconds(3)))
                                    .isInstanceOf(LockTimeoutException.class),
                            threads))
                    .limit(100)
                    .toList();
            // The manager polls while it opens the connection for the subscription, however long that takes.
            Eventually.until(LONG, () -> calls(cluster, "ssubscribe") > 0);
            long before = calls(cluster, "eval") + calls(cluster, "evalsha") + 1;
            for (CompletableFuture<Void> each : all) {
                each.get(LONG.toSeconds(), TimeUnit.SECONDS);
            }

            assertThat(calls(cluster, "eval") + calls(cluster, "evalsha") + calls(cluster, "ssubscribe") - before)
                    .isLessThanOrEqualTo(6L);
        } finally {
            threads.shutdownNow();
        }
    }

    // moved slots and broken connections

    @ParameterizedTest
    @EnumSource
    void subscribesOnTheNewMasterOfASlot(ShardChannel.Type type) {
        RedisCluster cluster = use(type);
        LockBackend holder = open(cluster);
        LockBackend waiter = open(cluster);
        LockRequest held = acquired(holder);
        watch(waiter, NAME, a);
        RedisServer before = cluster.ownerOf(KEY);

        cluster.beginMigration(KEY).finish();

        if (type == ShardChannel.Type.PLAIN) {
            // without sharded channels the backend learns of the move only from a request for the lock
            contended(waiter.tryAcquire(fresh(NAME)));
        }
        assertThat(a.awaitGap()).isTrue();
        contended(waiter.tryAcquire(fresh(NAME)));
        assertThat(channels(before, type)).isZero();
        assertThat(channels(cluster.ownerOf(KEY), type)).isEqualTo(1);
        assertThat(holder.release(held)).isEqualTo(Ownership.HELD);
        assertThat(a.awaitRelease()).isTrue();
        assertThat(a.pendingReleases()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void aReleaseDuringAMigrationWakesAWaitingCallAtItsEndAtTheLatest(ShardChannel.Type type) throws Exception {
        RedisCluster cluster = use(type);
        for (Consumer<SlotMigration> before : List.<Consumer<SlotMigration>>of(begun -> {}, SlotMigration::moveKeys)) {
            try (LockManager holding = LockManager.open(cluster.url());
                    LockManager waiting = LockManager.open(cluster.url())) {
                Lease held = holding.lock(NAME).tryAcquire().orElseThrow();
                CompletableFuture<Lease> next = waiting.lock(NAME).acquireAsync(LONG);
                until(ANSWER_WITHIN, () -> channels(cluster.ownerOf(KEY), type) == 1);
                SlotMigration migration = cluster.beginMigration(KEY);
                before.accept(migration);
                held.close();
                migration.finish();

                try (Lease second = next.get(LONG.toSeconds(), TimeUnit.SECONDS)) {
                    assertThat(second.fencingToken().orElseThrow())
                            .isGreaterThan(held.fencingToken().orElseThrow());
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void reportsAGapAndSignalsAgainAfterAConnectionWasKilled(ShardChannel.Type type) {
        RedisCluster cluster = use(type);
        LockBackend holder = open(cluster);
        LockBackend waiter = open(cluster);
        String elsewhere = IntStream.range(0, 1_000)
                .mapToObj(i -> "lock-" + i)
                .filter(name -> !cluster.ownerOf("lock:" + name).equals(cluster.ownerOf(KEY)))
                .findFirst()
                .orElseThrow();
        LockRequest held = acquired(holder);
        LockRequest other = fresh(elsewhere);
        token(holder.tryAcquire(other));
        watch(waiter, NAME, a);
        watch(waiter, elsewhere, b);

        ask(cluster.ownerOf(KEY), Command.CLIENT, "KILL", "TYPE", "pubsub");

        assertThat(a.awaitGap()).isTrue();
        holder.release(held);
        assertThat(a.awaitRelease()).isTrue();
        holder.release(other);
        assertThat(b.awaitRelease()).isTrue();
        assertThat(b.hadGap()).as("a gap on another master").isFalse();
    }

    @Test
    void closingEndsTheThreadsAndTheConnections() {
        RedisCluster cluster = use(ShardChannel.Type.SHARDED);
        LockBackend waiter = open(cluster);
        assertThat(threads()).as("threads before the first waiting call").isZero();
        Subscription subscription = watch(waiter, NAME, a);
        assertThat(threads()).isPositive();

        waiter.close();
        subscription.close();

        until(LONG, () -> threads() == 0 && subscribedConnections(cluster) == 0);
        assertThatThrownBy(() -> watch(waiter, NAME, a)).isInstanceOf(IllegalStateException.class);
    }

    private RedisCluster use(ShardChannel.Type type) {
        RedisCluster cluster = CLUSTERS.computeIfAbsent(type, RedisClusterSignalsIT::start);
        used = Optional.of(cluster);
        return cluster;
    }

    private LockBackend open(RedisCluster cluster) {
        LockBackend backend = new RedisLockBackendFactory().open(BackendUrl.parse(cluster.url()));
        opened.add(backend);
        return backend;
    }

    private static LockRequest acquired(LockBackend backend) {
        LockRequest request = fresh(NAME);
        token(backend.tryAcquire(request));
        return request;
    }

    private static long subscribedConnections(RedisCluster cluster) {
        return cluster.masters().stream()
                .map(master -> ReplyValues.text(ask(master, Command.CLIENT, "LIST", "TYPE", "pubsub")))
                .mapToLong(list -> list.strip().lines().count())
                .sum();
    }

    private static long channels(RedisCluster cluster, ShardChannel.Type type) {
        return cluster.masters().stream()
                .mapToLong(master -> channels(master, type))
                .sum();
    }

    private static long channels(RedisServer server, ShardChannel.Type type) {
        return ask(server, Command.PUBSUB, type == ShardChannel.Type.SHARDED ? "SHARDCHANNELS" : "CHANNELS")
                        instanceof List<?> channels
                ? channels.size()
                : -1;
    }

    private static long calls(RedisCluster cluster, String command) {
        return cluster.masters().stream()
                .flatMap(master -> ReplyValues.text(ask(master, Command.INFO, "commandstats"))
                        .lines())
                .filter(line -> line.startsWith("cmdstat_" + command + ":"))
                .map(line -> line.replaceAll(".*:calls=(\\d+),.*", "$1"))
                .mapToLong(Long::parseLong)
                .sum();
    }

    private static Object ask(RedisServer server, Command command, String... arguments) {
        try (RedisClient client = RedisClient.create(server.host(), server.port())) {
            return client.executeCommand(new CommandArguments(command).addObjects((Object[]) arguments));
        }
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("polylock-redis-signals-"))
                .count();
    }

    /** Needs some locks and ignores signals. */
    private record NeededLocks(Map<String, Boolean> locks) implements SignalSubscriber.Listener {

        @Override
        public void released(String lock) {}

        @Override
        public void gap(Predicate<String> affected) {}

        @Override
        public Set<String> waitedFor() {
            return locks.keySet();
        }
    }
}
