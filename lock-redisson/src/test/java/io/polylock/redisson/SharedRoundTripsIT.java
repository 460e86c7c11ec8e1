// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Confirmation.grantElsewhere;
import static io.polylock.redisson.Confirmation.introduce;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.servers.RedisServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ClientPauseMode;
import redis.clients.jedis.params.SetParams;

/** Requests that wait in a queue and travel in one batch of Redisson. */
@Timeout(60)
class SharedRoundTripsIT {

    private static final Duration LIMIT = Batches.LIMIT;

    private final RedisServer server = RedisServer.start();
    private final ServerProxy proxy = ServerProxy.to(server);
    private final Jedis redis = JedisClients.single(server);
    private final RedissonClient client = client(2);
    private final LockBackend backend = RedissonLockBackend.of(client);
    private final Batches batches = new Batches(backend);
    private final LockRequest held = fresh("held").withAnswerWithin(LIMIT);

    private RedissonClient client(int connections) {
        Config config = RedissonFixture.config(proxy.url()).setNettyThreads(1);
        config.useSingleServer().setConnectionPoolSize(connections).setConnectionMinimumIdleSize(connections);
        return Redisson.create(config);
    }

    @BeforeEach
    void loadScript() {
        grantElsewhere(client, held);
        introduce(backend, "first");
    }

    @AfterEach
    void stop() {
        backend.close();
        client.shutdown();
        redis.close();
        proxy.close();
        server.close();
    }

    @Test
    void aBatchIsWrittenBeforeItsFirstReplyAndDelaysNoHolder() {
        IntStream.range(0, 20)
                .forEach(i -> redis.set(
                        "n" + 3 * i, "another owner", SetParams.setParams().px(60_000)));

        List<CompletableFuture<Acquisition>> batch = withHeldReply(() -> batches.acquireAll("n", 60), "n59");

        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(batches.requests().release(held).toCompletableFuture().join())
                .isEqualTo(Ownership.HELD);
        assertThat(batch).noneMatch(Future::isDone);
        proxy.faults().letGo();
        for (int i = 0; i < batch.size(); i++) {
            assertThat(batch.get(i).join())
                    .isInstanceOf(i % 3 == 0 ? Acquisition.Contended.class : Acquisition.Granted.class);
        }
    }

    @Test
    void releasesShareAScriptAndEachChecksItsOwner() {
        List<LockRequest> mine =
                IntStream.range(0, 20).mapToObj(i -> fresh("n" + i)).toList();
        mine.forEach(backend::tryAcquire);
        redis.clientPause(LIMIT.toMillis(), ClientPauseMode.WRITE);
        redis.configResetStat();

        List<CompletableFuture<Ownership>> answers = Stream.concat(
                        mine.stream(), Stream.of(fresh("held"), fresh("free")))
                .map(request -> batches.requests().release(request).toCompletableFuture())
                .toList();
        redis.clientUnpause();

        assertThat(answers.subList(0, 20)).allMatch(answer -> answer.join() == Ownership.HELD);
        assertThat(answers.get(20).join()).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(answers.get(21).join()).isEqualTo(Ownership.ABSENT);
        assertThat(redis.keys("n*")).isEmpty();
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(redis.info("commandstats")).containsPattern("cmdstat_evalsha:calls=1?[0-9],");
    }

    @Test
    void readsShareARoundTrip() throws Exception {
        grantElsewhere(client, fresh("loading the script").withMode(LockMode.READ));

        List<Future<Acquisition>> reads = withHeldReply(
                () -> {
                    proxy.forgetRequests();
                    List<Future<Acquisition>> queued = queueReads(5);
                    assertThat(proxy.requests()).doesNotContain("EVALSHA");
                    return queued;
                },
                "read4");

        assertThat(reads).noneMatch(Future::isDone);
        proxy.faults().letGo();
        for (Future<Acquisition> read : reads) {
            token(read.get());
        }
    }

    @Test
    @Tag("gate")
    void aWrittenRequestEndsAtItsOwnDeadlineAndItsReplyReachesNoOther() {
        List<CompletableFuture<Acquisition>> batch = withHeldReply(
                () -> List.of(
                        batches.acquire(fresh("hasty").withAnswerWithin(Duration.ofSeconds(1))),
                        batches.acquire("held")),
                "hasty");

        assertThat(Batches.outcome(batch.get(0))).isEqualTo(Outcome.UNKNOWN);

        proxy.faults().letGo();
        assertThat(batch.get(1).join()).isInstanceOf(Acquisition.Contended.class);
    }

    @Test
    void aRequestWhoseBatchStillWaitsForAConnectionIsNeverApplied() {
        BlockedConnections blocked = new BlockedConnections(server.url(), 2);
        List<CompletableFuture<Acquisition>> batch = batches.together(server, "occupier", () -> {
            blocked.block(client);
            return List.of(
                    batches.acquire(fresh("hasty").withAnswerWithin(Duration.ofMillis(300))),
                    batches.acquire("patient"));
        });

        assertThat(Batches.outcome(batch.get(0))).isEqualTo(Outcome.NOT_APPLIED);

        blocked.unblock();
        token(batch.get(1).join());
        assertThat(redis.exists("hasty")).isFalse();
    }

    @Test
    void anErrorAndAnEmptyScriptCacheAffectNoOtherRequest() {
        redis.aclSetUser("default", "resetkeys", "~polylock*", "~occupier", "~n0", "~n2");
        List<CompletableFuture<Acquisition>> batch = batches.together(server, "occupier", () -> {
            proxy.faults().holdNextRequest();
            proxy.forgetRequests();
            return batches.acquireAll("n", 3);
        });
        until(LIMIT, () -> proxy.requests().contains("EVALSHA"));
        redis.scriptFlush();

        proxy.faults().letGo();

        token(batch.get(0).join());
        assertThat(Batches.outcome(batch.get(1))).isEqualTo(Outcome.REFUSED);
        token(batch.get(2).join());
    }

    @Test
    @Tag("gate")
    void aBatchWithoutAnAnswerIsUnknownAndNotSentAgain() {
        List<CompletableFuture<Acquisition>> batch = withHeldReply(
                () -> Stream.of("a", "b")
                        .map(name -> batches.acquire(fresh(name).withAnswerWithin(Duration.ofSeconds(1))))
                        .toList(),
                "b");
        redis.del("a", "b");

        proxy.faults().cut();

        assertThat(batch).map(Batches::outcome).containsOnly(Outcome.UNKNOWN);
        granted(backend, fresh("later").withAnswerWithin(LIMIT));
        assertThat(redis.exists("a", "b")).isZero();
    }

    @Test
    void blockingCallersLeaveConnectionsToTheApplication() throws Exception {
        RedissonClient shared =
                client(12); // with fewer than ten, Redisson gives a connection to several commands at once
        try (LockBackend busy = RedissonLockBackend.of(shared)) {
            redis.clientPause(LIMIT.toMillis(), ClientPauseMode.WRITE);
            List<FutureTask<Acquisition>> calls = startCallers(busy, 30);

            assertThat(shared.getBucket("absent").getAsync().get(10, TimeUnit.SECONDS))
                    .isNull();

            redis.clientUnpause();
            for (Future<Acquisition> call : calls) {
                token(call.get());
            }
        } finally {
            shared.shutdown();
        }
    }

    @Test
    void manyBlockingCallersShareRoundTripsAlthoughThePoolHasRoom() throws Exception {
        RedissonClient large = client(40);
        try (LockBackend busy = RedissonLockBackend.of(large)) {
            redis.clientPause(LIMIT.toMillis(), ClientPauseMode.WRITE);
            List<FutureTask<Acquisition>> calls = startCallers(busy, 30);

            until(LIMIT, () -> blockedConnections() > 16);

            assertThat(blockedConnections())
                    .as("16 callers and at most 3 batches")
                    .isLessThanOrEqualTo(19);

            redis.clientUnpause();
            for (Future<Acquisition> call : calls) {
                token(call.get());
            }
        } finally {
            large.shutdown();
        }
    }

    private long blockedConnections() {
        return redis.clientList()
                .lines()
                .filter(line -> line.contains(" flags=b "))
                .count();
    }

    /** Returns when all callers wait for their replies. */
    private static List<FutureTask<Acquisition>> startCallers(LockBackend busy, int count) {
        List<FutureTask<Acquisition>> calls = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LockRequest request = fresh("n" + i).withAnswerWithin(LIMIT);
            calls.add(new FutureTask<>(() -> busy.tryAcquire(request)));
        }
        List<Thread> callers = calls.stream().map(Thread::new).toList();
        callers.forEach(Thread::start);
        until(LIMIT, () -> callers.stream().allMatch(caller -> caller.getState() == Thread.State.TIMED_WAITING));
        return calls;
    }

    /** Returns when the thread of each read waits for its answer. */
    private List<Future<Acquisition>> queueReads(int count) {
        Readers readers = new Readers(backend);
        List<Future<Acquisition>> reads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LockRequest request = fresh("read" + i).withAnswerWithin(LIMIT);
            FutureTask<Acquisition> read = new FutureTask<>(() -> readers.tryAcquire(request));
            Thread caller = new Thread(read);
            caller.start();
            until(LIMIT, () -> caller.getState() == Thread.State.TIMED_WAITING);
            reads.add(read);
        }
        return reads;
    }

    private <T> T withHeldReply(Supplier<T> requests, String writtenLock) {
        T batch = batches.together(server, "occupier", () -> {
            proxy.faults().holdNextReply();
            return requests.get();
        });
        until(LIMIT, () -> redis.exists(writtenLock));
        return batch;
    }
}
