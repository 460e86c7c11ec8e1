// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.Stages.answer;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import io.polylock.tck.FaultProxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;

/**
 * Requests that would wait for a connection. The backend has one connection for acquire requests. A blocking request whose reply is held
 * occupies it, so that the following ones form one batch.
 */
class SharedRoundTripsIT {

    private static final Duration LONG = Duration.ofSeconds(30);

    /** The gate knows only the names of the test kit. */
    private static final String OCCUPIER = "tck/" + UUID.randomUUID();

    private final RedisServer server = RedisServer.start();
    private final ServerProxy proxy = ServerProxy.to(server);

    /** A second proxy, which lets the reply to the occupier go while the first one holds the next reply. */
    private final FaultProxy gate = FaultProxy.to("127.0.0.1", proxy.faults().port());

    private final Jedis redis = JedisClients.single(server);
    private final LockBackend backend = open("?pool=2");
    private final AsyncRequests requests = Stages.of(backend);

    @AfterEach
    void stop() {
        backend.close();
        redis.close();
        gate.close();
        proxy.close();
        server.close();
    }

    @Test
    void queuedRequestsAreAllWrittenBeforeTheFirstReplyAndEachGetsItsOwn() {
        IntStream.range(0, 20).forEach(i -> redis.set("lock:" + 3 * i, "another owner"));
        CompletionStage<Acquisition> occupier = occupy();
        List<CompletionStage<Acquisition>> queued = queue(60);
        proxy.faults().holdNextReply();

        finish(occupier);

        awaitLock("59");
        assertThat(queued.getFirst()).isNotDone();
        proxy.faults().letGo();
        for (int i = 0; i < queued.size(); i++) {
            assertThat(answer(queued.get(i)))
                    .isInstanceOf(i % 3 == 0 ? Acquisition.Contended.class : Acquisition.Granted.class);
        }
    }

    @Test
    void readsShareARoundTrip() throws Exception {
        CompletionStage<Acquisition> occupier = occupy();
        List<Future<Acquisition>> reads = queueReads(5);
        proxy.faults().holdNextReply();

        finish(occupier);

        awaitLock("read4");
        assertThat(reads).noneMatch(Future::isDone);
        proxy.faults().letGo();
        for (Future<Acquisition> read : reads) {
            token(read.get());
        }
    }

    @Test
    void aRequestWhoseDeadlinePassesInTheQueueIsNeverWritten() {
        CompletionStage<Acquisition> occupier = occupy();
        CompletionStage<Acquisition> unread =
                requests.tryAcquire(fresh("unread").withAnswerWithin(Duration.ofMillis(10)));
        CompletionStage<Acquisition> patient = acquire("patient");

        assertThat(outcome(requests.tryAcquire(fresh("hasty").withAnswerWithin(Duration.ofMillis(20)))))
                .isEqualTo(Outcome.NOT_APPLIED);

        finish(occupier);
        token(answer(patient));
        assertThat(outcome(unread)).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(redis.exists("lock:hasty", "lock:unread")).isZero();
    }

    @Test
    @Tag("gate")
    void theLateReplyToOneRequestReachesNoOther() {
        redis.set("lock:taken", "another owner");
        CompletionStage<Acquisition> occupier = occupy();
        proxy.faults().holdNextReply();
        CompletionStage<Acquisition> hasty = requests.tryAcquire(HastyRequests.fresh("hasty"));
        CompletionStage<Acquisition> patient = acquire("taken");
        finish(occupier);
        awaitLock("hasty");

        assertThat(outcome(hasty)).isEqualTo(Outcome.UNKNOWN);

        proxy.faults().letGo();
        assertThat(answer(patient)).isInstanceOf(Acquisition.Contended.class);
    }

    @Test
    void aBrokenConnectionMakesOnlyTheWrittenRequestsUnknown() {
        CompletionStage<Acquisition> occupier = occupy();
        List<CompletionStage<Acquisition>> written = queue(5);
        proxy.faults().holdNextReply();
        finish(occupier);
        awaitLock("4");
        CompletionStage<Acquisition> waiting = acquire("waiting");

        proxy.faults().cut();

        assertThat(written).map(SharedRoundTripsIT::outcome).containsOnly(Outcome.UNKNOWN);
        token(answer(waiting));
    }

    @Test
    void anInterruptWithdrawsOnlyItsOwnRequest() {
        CompletionStage<Acquisition> occupier = occupy();
        CompletionStage<Acquisition> before = acquire("0");

        Thread.currentThread().interrupt();
        Outcome outcome = failure(() -> backend.tryAcquire(fresh("1"))).outcome();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(outcome).isEqualTo(Outcome.NOT_APPLIED);
        CompletionStage<Acquisition> after = acquire("2");
        finish(occupier);
        token(answer(before));
        token(answer(after));
        assertThat(redis.exists("lock:1")).isFalse();
    }

    @Test
    void anInterruptedCallerWaitsForTheReplyToItsWrittenRequest() throws Exception {
        CompletionStage<Acquisition> occupier = occupy();
        FutureTask<Boolean> staysInterrupted = new FutureTask<>(() -> {
            token(backend.tryAcquire(fresh("written")));
            return Thread.interrupted();
        });
        Thread caller = new Thread(staysInterrupted);
        caller.start();
        until(LONG, () -> caller.getState() == Thread.State.TIMED_WAITING);
        proxy.faults().holdNextReply();
        finish(occupier);
        awaitLock("written");

        caller.interrupt();

        until(LONG, () -> !caller.isInterrupted());
        proxy.faults().letGo();
        assertThat(staysInterrupted.get(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void anErrorAndAnEmptyScriptCacheAffectNoOtherRequest() {
        CompletionStage<Acquisition> occupier = occupy();
        List<CompletionStage<Acquisition>> queued = queue(3);
        redis.aclSetUser("default", "resetkeys", "~*lock:0*", "~*lock:2*");
        redis.scriptFlush();

        finish(occupier);

        token(answer(queued.get(0)));
        assertThat(outcome(queued.get(1))).isEqualTo(Outcome.REFUSED);
        token(answer(queued.get(2)));
    }

    @Test
    void aFullQueueRefusesAcquireRequestsAndDelaysNoHolder() {
        LockRequest held = fresh("held");
        token(backend.tryAcquire(held));
        CompletionStage<Acquisition> occupier = occupy();
        List<CompletionStage<Acquisition>> queued = queue(16_384);

        LockBackendException full = failure(() -> backend.tryAcquire(fresh("one more")));

        assertThat(full).hasMessageContaining("16384 requests already wait");
        assertThat(full.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        backend.close();
        finish(occupier);
        assertThat(outcome(queued.get(0))).isEqualTo(Outcome.NOT_APPLIED);
    }

    /** One thread sends to several stores, so a store that hangs must not block the sending. */
    @Test
    void aReleaseIsQueuedIfAcquireRequestsUseTheRestOfThePool() {
        LockRequest held = fresh("held");
        token(backend.tryAcquire(held));
        CompletionStage<Acquisition> occupier = occupy();
        proxy.faults().holdNextReply();
        CompletionStage<Ownership> unanswered = requests.release(held);
        until(LONG, () -> !redis.exists("lock:held"));

        CompletionStage<Ownership> queued = requests.release(fresh(OCCUPIER));

        finish(occupier);
        assertThat(answer(queued)).isEqualTo(Ownership.OTHER_OWNER);
        proxy.faults().letGo();
        assertThat(answer(unanswered)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aBlockingJoinWaitsAmongTheAcquireRequests() {
        QuorumMember member = backend.feature(QuorumMember.class).orElseThrow();
        CompletionStage<Acquisition> occupier = occupy();
        LockRequest request = fresh("joined").withAnswerWithin(Duration.ofMillis(100));

        Outcome outcome = failure(() -> member.join(request, Optional.empty())).outcome();

        assertThat(outcome).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(redis.exists("lock:joined")).isFalse();
        finish(occupier);
    }

    @Test
    void aJoinThatHandsOverDoesNotWaitAmongTheAcquireRequests() {
        LockRequest giver = fresh("held");
        token(backend.tryAcquire(giver));
        CompletionStage<Acquisition> occupier = occupy();

        CompletionStage<Vote.Join> join =
                backend.feature(AsyncQuorumMember.class).orElseThrow().join(fresh("held"), Optional.of(giver.owner()));

        assertThat(answer(join)).isInstanceOf(Vote.Joined.class);
        finish(occupier);
    }

    @Test
    void noGrantOfABatchCountsWithoutItsReplicas() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (LockBackend careful = open("?pool=1&replicas=1&replicasWithin=100")) {
            List<Callable<Outcome>> calls = IntStream.range(0, 10)
                    .<Callable<Outcome>>mapToObj(i -> () ->
                            failure(() -> careful.tryAcquire(fresh("" + i))).outcome())
                    .toList();
            for (Future<Outcome> each : threads.invokeAll(calls)) {
                assertThat(each.get()).isEqualTo(Outcome.UNKNOWN);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private LockBackend open(String options) {
        return new RedisLockBackendFactory().open(BackendUrl.parse("redis://127.0.0.1:" + gate.port() + options));
    }

    private CompletionStage<Acquisition> occupy() {
        gate.holdNextReply();
        CompletionStage<Acquisition> occupier = CompletableFuture.supplyAsync(
                () -> backend.tryAcquire(fresh(OCCUPIER)), task -> new Thread(task).start());
        awaitLock(OCCUPIER);
        return occupier;
    }

    private void finish(CompletionStage<Acquisition> occupier) {
        gate.letGo();
        token(answer(occupier));
    }

    private List<CompletionStage<Acquisition>> queue(int count) {
        return IntStream.range(0, count).mapToObj(i -> acquire("" + i)).toList();
    }

    /** Returns when the thread of each read waits for its answer. */
    private List<Future<Acquisition>> queueReads(int count) {
        Readers readers = new Readers(backend);
        List<Future<Acquisition>> reads = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            LockRequest request = fresh("read" + i);
            FutureTask<Acquisition> read = new FutureTask<>(() -> readers.tryAcquire(request));
            Thread caller = new Thread(read);
            caller.start();
            until(LONG, () -> caller.getState() == Thread.State.TIMED_WAITING);
            reads.add(read);
        }
        return reads;
    }

    private CompletionStage<Acquisition> acquire(String name) {
        return requests.tryAcquire(fresh(name));
    }

    private void awaitLock(String name) {
        until(LONG, () -> redis.exists("lock:" + name));
    }

    private static Outcome outcome(CompletionStage<Acquisition> pending) {
        return failure(() -> answer(pending)).outcome();
    }
}
