// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.redis.internal.cluster.ClusterScriptExecutor;
import io.polylock.redis.internal.cluster.ClusterTopology;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.RedisKeysTest;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.SlotMigration;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import io.polylock.spi.ResendingClient;
import io.polylock.spi.Sharding;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.util.PrefixedKeyArgumentPreProcessor;

/** A backend on a cluster while slots move and nodes fail. */
@Tag("failover")
class RedisClusterIT {

    private static final String NAME = "orders/42";
    private static final String KEY = "lock:" + NAME;
    private static final Duration LONG = Duration.ofSeconds(20);

    private static RedisCluster cluster;
    private LockBackend backend;

    static List<String> oddNames() {
        return RedisKeysTest.names();
    }

    @BeforeAll
    static void start() {
        cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @BeforeEach
    void open() {
        backend = open(cluster.url());
    }

    @AfterEach
    void close() {
        backend.close();
        cluster.masters().forEach(RedisClusterIT::flush);
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }

    private static void flush(RedisServer server) {
        try (RedisClient client = RedisClient.create(server.host(), server.port())) {
            client.flushAll();
        }
    }

    private static String name(int number) {
        return "lock-" + number;
    }

    @Test
    @SuppressWarnings("deprecation") // applications may still use one
    void refusesAKeyPreprocessorThatSeparatesTheKeysOfALock() {
        RedisServer seed = cluster.masters().get(0);
        try (RedisClusterClient client = RedisClusterClient.builder()
                        .nodes(Set.of(new HostAndPort(seed.host(), seed.port())))
                        .keyPreProcessor(new PrefixedKeyArgumentPreProcessor("shop:"))
                        .build();
                LockBackend given = RedisLockBackend.of(client)) {
            assertThatThrownBy(() -> given.tryAcquire(fresh(NAME).withAnswerWithin(LONG)))
                    .hasMessageContainingAll("key preprocessor", "hash tag");
        }
    }

    /** The plain URL leads to one node, which refuses a script on several slots as Redis Enterprise does. */
    @Test
    void listsTheLocksOfAServerThatRefusesScriptsAcrossSlots() {
        RedisServer node = cluster.ownerOf(RedisKeys.INCARNATION);
        List<String> names = IntStream.range(0, 30)
                .mapToObj(number -> "job/" + number)
                .filter(name -> cluster.ownerOf("lock:" + name).equals(node))
                .toList();
        try (LockBackend plain = open(node.url())) {
            names.forEach(name -> token(plain.tryAcquire(fresh(name).withAnswerWithin(LONG))));

            assertThat(plain.feature(Inspection.class)
                            .orElseThrow()
                            .list(Optional.empty(), 100, LONG)
                            .holders())
                    .hasSameSizeAs(names)
                    .hasSizeGreaterThan(1)
                    .allMatch(holder -> holder.fencingToken().isPresent());
        }
    }

    @Test
    void worksThroughAClusterClientOfTheApplication() {
        Set<HostAndPort> nodes = cluster.masters().stream()
                .map(master -> new HostAndPort(master.host(), master.port()))
                .collect(Collectors.toSet());
        try (RedisClusterClient client = RedisClusterClient.create(nodes);
                LockBackend through = RedisLockBackend.of(client)) {
            for (int i = 0; i < 20; i++) {
                LockRequest held = fresh(name(i));
                token(through.tryAcquire(held));
                contended(backend.tryAcquire(fresh(name(i))));
                assertThat(through.renew(held)).isEqualTo(Ownership.HELD);
                assertThat(through.release(held)).isEqualTo(Ownership.HELD);
            }
            assertThat(through.feature(ReleaseSignals.class)).isEmpty();
            assertThatThrownBy(() -> RedisLockBackend.of(client).withSignals(client))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessage("release signals need a client of one server, not of a cluster");
        }
    }

    /** A name whose lock is on another master than that of {@link #NAME}. */
    private static String elsewhere() {
        RedisServer owner = cluster.ownerOf(KEY);
        return IntStream.range(0, 1_000)
                .mapToObj(RedisClusterIT::name)
                .filter(name -> !cluster.ownerOf("lock:" + name).equals(owner))
                .findFirst()
                .orElseThrow();
    }

    // slots

    @ParameterizedTest
    @MethodSource("oddNames")
    void keepsAllKeysOfALockInOneSlot(String name) {
        LockRequest request = fresh(name);

        long first = token(backend.tryAcquire(request));
        contended(backend.tryAcquire(fresh(name)));

        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        assertThat(token(backend.tryAcquire(fresh(name)))).isGreaterThan(first);
    }

    /** The manager renews the leases of each master on threads of their own. */
    @Test
    void namesTheMasterOfALock() {
        RedisServer seed = cluster.masters().get(0);
        try (RedisClusterClient client = RedisClusterClient.create(new HostAndPort(seed.host(), seed.port()));
                LockBackend through = RedisLockBackend.of(client)) {
            token(backend.tryAcquire(fresh(NAME)));
            for (LockBackend each : List.of(backend, through)) {
                Sharding sharding = each.feature(Sharding.class).orElseThrow();
                until(LONG, () -> !sharding.serverOf(new LockName(NAME)).isEmpty());
                for (int i = 0; i < 10; i++) {
                    assertThat(sharding.serverOf(new LockName(name(i))))
                            .endsWith(":" + cluster.ownerOf("lock:" + name(i)).port());
                }
            }
        }
    }

    /** The first renewals of a manager need the masters already. */
    @Test
    void readsTheSlotsBehindAClientBeforeTheyAreNeeded() {
        RedisServer seed = cluster.masters().get(0);
        try (RedisClusterClient client = RedisClusterClient.create(new HostAndPort(seed.host(), seed.port()))) {
            long borrowed = borrowedConnections(client);
            try (LockBackend through = RedisLockBackend.of(client)) {
                assertThat(through.feature(Sharding.class)).isPresent();
                until(LONG, () -> borrowedConnections(client) > borrowed);
            }
        }
    }

    private static long borrowedConnections(RedisClusterClient client) {
        return client.getClusterNodes().values().stream()
                .mapToLong(pool -> pool.getBorrowedCount())
                .sum();
    }

    @Test
    void isNeitherAQuorumMemberNorAResendingClient() {
        assertThat(backend.feature(QuorumMember.class)).isEmpty();
        assertThat(backend.feature(ResendingClient.class)).isEmpty();
        assertThat(backend).hasToString(cluster.url());
    }

    @Test
    void renewsLeasesOfAllMastersInOneBatch() {
        List<LockRequest> held =
                IntStream.range(0, 200).mapToObj(number -> fresh(name(number))).toList();
        held.forEach(backend::tryAcquire);
        List<LockRequest> all = new ArrayList<>(held);
        all.add(100, fresh("free"));

        List<RenewResult> results =
                backend.feature(BatchRenewal.class).orElseThrow().renewAll(all);

        List<RenewResult> expected = new ArrayList<>();
        held.forEach(each -> expected.add(new RenewResult.Answered(Ownership.HELD)));
        expected.add(100, new RenewResult.Answered(Ownership.ABSENT));
        assertThat(results).isEqualTo(expected);
    }

    @Test
    void listsLocksOfAllMastersWhileASlotMoves() {
        Set<String> held =
                IntStream.range(0, 100).mapToObj(RedisClusterIT::name).collect(Collectors.toSet());
        held.forEach(name -> backend.tryAcquire(fresh(name)));
        SlotMigration migration = cluster.beginMigration("lock:" + name(0));
        migration.moveKeys();

        List<Holder> seen = new ArrayList<>();
        Optional<String> after = Optional.empty();
        do {
            Inspection.Page page =
                    backend.feature(Inspection.class).orElseThrow().list(after, 7, HastyRequests.ANSWER_WITHIN);
            seen.addAll(page.holders());
            after = page.next();
        } while (after.isPresent());

        migration.finish();
        assertThat(seen).extracting(Holder::name).containsAll(held);
        assertThat(seen).allSatisfy(each -> {
            assertThat(each.label().orElseThrow()).startsWith("host:" + each.ownerHint());
            assertThat(each.fencingToken()).isPresent();
        });
    }

    @Test
    void listingFailsIfAMasterDoesNotAnswer() {
        RedisServer silent = cluster.masters().get(2);
        backend.tryAcquire(fresh(NAME));
        silent.pause();
        try {
            Inspection inspection = backend.feature(Inspection.class).orElseThrow();
            Outcome outcome = failure(() -> {
                Optional<String> after = Optional.empty();
                do {
                    after = inspection
                            .list(after, 1_000, Duration.ofMillis(500))
                            .next();
                } while (after.isPresent());
            });
            assertThat(outcome).isNotEqualTo(Outcome.REFUSED);
        } finally {
            silent.resume();
            cluster.awaitWhole();
        }
    }

    // seeds

    @Test
    void opensWithOneReachableSeed() {
        RedisServer last = cluster.masters().get(2);
        try (LockBackend other = open("redis+cluster://127.0.0.1:1,127.0.0.1:2," + last.host() + ":" + last.port())) {
            oddNames().forEach(name -> token(other.tryAcquire(fresh(name))));
        }
    }

    @Test
    void refusesAServerThatIsNotANodeOfACluster() {
        try (RedisServer single = RedisServer.start();
                LockBackend other = open(single.url().replace("redis:", "redis+cluster:"))) {
            LockBackendException failure =
                    catchThrowableOfType(LockBackendException.class, () -> other.tryAcquire(fresh(NAME)));

            assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(failure).hasMessageContaining("is not a node of a cluster");
        }
    }

    // moving slots

    @Test
    void renewsALeaseWhileItsSlotMoves() {
        LockRequest request = fresh(NAME);
        long token = token(backend.tryAcquire(request));

        SlotMigration migration = cluster.beginMigration(KEY);
        assertThat(backend.renew(request)).as("before its keys move").isEqualTo(Ownership.HELD);
        contended(backend.tryAcquire(fresh(NAME)));

        migration.moveKeys();
        assertThat(backend.renew(request)).as("after its keys moved").isEqualTo(Ownership.HELD);
        contended(backend.tryAcquire(fresh(NAME)));
        assertThat(token(backend.tryAcquire(request))).isEqualTo(token);

        migration.finish();
        assertThat(backend.renew(request)).as("after the slot moved").isEqualTo(Ownership.HELD);
        contended(backend.tryAcquire(fresh(NAME)));
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        assertThat(token(backend.tryAcquire(fresh(NAME)))).isGreaterThan(token);
    }

    @Test
    void readersJoinRenewAndLeaveWhileTheirSlotMoves() {
        Readers readers = new Readers(backend);
        LockRequest first = fresh(NAME);
        LockRequest second = fresh(NAME);
        long token = token(readers.tryAcquire(first));

        SlotMigration migration = cluster.beginMigration(KEY);
        assertThat(token(readers.tryAcquire(second))).isEqualTo(token);
        migration.moveKeys();
        assertThat(readers.renew(first)).isEqualTo(Ownership.HELD);
        readers.holdBackReaders(fresh(NAME));
        contended(readers.tryAcquire(fresh(NAME)));
        assertThat(readers.release(first)).isEqualTo(Ownership.HELD);
        assertThat(readers.release(second)).isEqualTo(Ownership.HELD);

        migration.finish();
        assertThat(token(backend.tryAcquire(fresh(NAME)))).isGreaterThan(token);
    }

    @ParameterizedTest
    @MethodSource("oddNames")
    void theKeysOfReadersAreInOneSlot(String name) {
        Readers readers = new Readers(backend);
        LockRequest reader = fresh(name);

        token(readers.tryAcquire(reader));
        readers.holdBackReaders(fresh(name));

        assertThat(readers.renew(reader)).isEqualTo(Ownership.HELD);
        assertThat(readers.release(reader)).isEqualTo(Ownership.HELD);
    }

    @Test
    void releasesALockWhoseSlotIsMoving() {
        LockRequest before = fresh(NAME);
        LockRequest after = fresh("{" + KEY + "}second");
        LockBackend unprefixed = open(cluster.url() + "?prefix=");
        try (unprefixed) {
            backend.tryAcquire(before);
            unprefixed.tryAcquire(after);
            SlotMigration migration = cluster.beginMigration(KEY);

            assertThat(backend.release(before)).isEqualTo(Ownership.HELD);
            migration.moveKeys();
            assertThat(unprefixed.release(after)).isEqualTo(Ownership.HELD);
            assertThat(unprefixed.release(after)).as("a second time").isNotEqualTo(Ownership.HELD);
            migration.finish();
        }
    }

    @Test
    void grantsNothingWhileTheKeysOfALockAreOnTwoNodes() {
        LockRequest request = fresh(NAME);
        backend.tryAcquire(request);
        SlotMigration migration = cluster.beginMigration(KEY);
        migration.moveKey(RedisKeys.companion(KEY));

        assertThat(failure(() -> backend.tryAcquire(fresh(NAME)))).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(failure(() -> backend.renew(request))).isEqualTo(Outcome.NOT_APPLIED);

        migration.moveKey(KEY);
        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
        migration.finish();
    }

    @Test
    void renewsABatchAfterItsSlotsMoved() {
        List<LockRequest> held =
                IntStream.range(0, 20).mapToObj(number -> fresh(name(number))).toList();
        held.forEach(backend::tryAcquire);
        SlotMigration stays = cluster.beginMigration("lock:" + name(0));
        SlotMigration moves = cluster.beginMigration("lock:" + name(1));
        moves.moveKeys();
        SlotMigration moved = cluster.beginMigration("lock:" + name(2));
        moved.finish();

        assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(held))
                .hasSize(20)
                .containsOnly(new RenewResult.Answered(Ownership.HELD));
        stays.finish();
        moves.finish();
    }

    @Test
    void waitingCallsAcquireALockWhoseSlotMoves() throws Exception {
        try (LockManager holding = LockManager.open(cluster.url());
                LockManager waiting = LockManager.open(cluster.url())) {
            Lease held = holding.lock(NAME).tryAcquire().orElseThrow();
            CompletableFuture<Lease> next = waiting.lock(NAME).acquireAsync(LONG);
            cluster.beginMigration(KEY).finish();
            assertThat(held.isHeld()).isTrue();
            assertThat(next).isNotDone();
            held.close();

            try (Lease second = next.get(LONG.toSeconds(), TimeUnit.SECONDS)) {
                assertThat(second.fencingToken().orElseThrow())
                        .isGreaterThan(held.fencingToken().orElseThrow());
            }
        }
    }

    @Test
    void acquiresAFreeLockWhoseSlotMoves() throws Exception {
        try (LockManager manager = LockManager.open(cluster.url())) {
            SlotMigration migration = cluster.beginMigration(KEY);
            CompletableFuture<Lease> lease = manager.lock(NAME).acquireAsync(LONG);
            migration.finish();

            lease.get(LONG.toSeconds(), TimeUnit.SECONDS).close();
        }
    }

    // failing nodes

    @Test
    void servesOtherSlotsWhileAMasterDoesNotAnswer() {
        String elsewhere = elsewhere();
        LockRequest here = fresh(NAME);
        LockRequest there = fresh(elsewhere);
        backend.tryAcquire(here);
        backend.tryAcquire(there);
        RedisServer silent = cluster.ownerOf(KEY);
        ExecutorService threads = Executors.newFixedThreadPool(32);
        silent.pause();
        try {
            List<CompletableFuture<Outcome>> outcomes = Stream.generate(() -> CompletableFuture.supplyAsync(
                            () -> failure(() -> backend.tryAcquire(fresh(NAME))), threads))
                    .limit(32)
                    .toList();
            assertThat(backend.renew(there)).isEqualTo(Ownership.HELD);
            assertThat(backend.release(there)).isEqualTo(Ownership.HELD);
            token(backend.tryAcquire(there));
            assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(here, there)))
                    .satisfiesExactly(
                            first -> assertThat(first).isInstanceOf(RenewResult.Failed.class),
                            second -> assertThat(second).isEqualTo(new RenewResult.Answered(Ownership.HELD)));
            assertThat(outcomes).allSatisfy(each -> assertThat(each.join()).isNotEqualTo(Outcome.REFUSED));
        } finally {
            threads.shutdownNow();
            silent.resume();
            cluster.awaitWhole();
        }
    }

    @Test
    void usesOtherSeedsIfTheFirstDoesNotAnswer() {
        RedisServer silent = cluster.masters().get(0);
        String name = IntStream.range(0, 1_000)
                .mapToObj(RedisClusterIT::name)
                .filter(each -> !cluster.ownerOf("lock:" + each).equals(silent))
                .findFirst()
                .orElseThrow();
        silent.pause();
        try {
            token(backend.tryAcquire(fresh(name)));
        } finally {
            silent.resume();
            cluster.awaitWhole();
        }
    }

    @Test
    void doesNotRepeatARequestWithAnUnknownOutcome() {
        Map<Integer, ServerProxy> proxies =
                cluster.masters().stream().collect(Collectors.toMap(RedisServer::port, ServerProxy::to));
        BackendParts parts = new BackendParts(cluster.url());
        ClusterTopology topology = parts.topology(node -> BackendUrl.parse(
                        requireNonNull(proxies.get(node.port().orElseThrow())).url())
                .hosts()
                .get(0));
        ScriptCalls calls = new ScriptCalls(new RedisKeys("lock:", Retention.DEFAULT));
        LockRequest request = fresh(NAME);
        try (parts;
                ClusterScriptExecutor executor = new ClusterScriptExecutor(parts.threads, topology)) {
            ServerProxy proxy = requireNonNull(proxies.get(cluster.ownerOf(KEY).port()));
            executor.run(calls.renew(List.of(request)), QueueKind.HOLDER, Deadline.in(HastyRequests.ANSWER_WITHIN));
            proxy.forgetRequests();
            proxy.faults().cutNextReply();

            assertThat(failure(() -> executor.run(
                            calls.acquire(request, Optional.empty()),
                            QueueKind.ACQUIRE,
                            Deadline.in(HastyRequests.ANSWER_WITHIN))))
                    .isEqualTo(Outcome.UNKNOWN);
            assertThat(proxy.requests()).containsExactly("EVAL");
        } finally {
            proxies.values().forEach(ServerProxy::close);
        }
    }

    private static Outcome failure(ThrowingCallable request) {
        long start = System.nanoTime();
        LockBackendException failure = catchThrowableOfType(LockBackendException.class, request);
        assertThat(failure).as("a failure").isNotNull();
        assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(LONG);
        return failure.outcome();
    }
}
