// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.Stages.answer;
import static io.polylock.redis.Stages.outcome;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.servers.RedisServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.args.ClientPauseMode;

/** Requests to one server for which no thread waits. */
@Isolated("one test looks at the sender threads of the JVM")
class AsyncRequestsIT {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(150);

    private final RedisServer server = RedisServer.start();
    private final ServerProxy proxy = ServerProxy.to(server);
    private final Jedis redis = JedisClients.single(server);

    @AfterEach
    void stop() {
        redis.close();
        proxy.close();
        server.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"URL", "POOLED_CLIENT"})
    void noCallWaitsForTheServerAndEachRequestGetsItsOwnReply(ClientKind kind) {
        IntStream.range(0, 100).forEach(i -> redis.set("lock:" + 3 * i, "another owner"));
        List<LockRequest> locks =
                IntStream.range(0, 300).mapToObj(i -> fresh("" + i)).toList();
        try (ClientKind.Opened opened = kind.open(server, RedisOptions.DEFAULTS)) {
            AsyncRequests requests = Stages.of(opened.backend());
            assertThat(requests.backend()).isSameAs(opened.backend());

            server.pause();
            List<CompletionStage<Acquisition>> acquisitions =
                    locks.stream().map(requests::tryAcquire).toList();
            server.resume();

            for (int i = 0; i < locks.size(); i++) {
                assertThat(answer(acquisitions.get(i)))
                        .isInstanceOf(i % 3 == 0 ? Acquisition.Contended.class : Acquisition.Granted.class);
            }
            List<CompletionStage<Ownership>> releases =
                    locks.stream().map(requests::release).toList();
            for (int i = 0; i < locks.size(); i++) {
                assertThat(answer(releases.get(i))).isEqualTo(i % 3 == 0 ? Ownership.OTHER_OWNER : Ownership.HELD);
            }
        }
    }

    @Test
    @Tag("gate")
    void eachRequestEndsAtItsOwnDeadlineWithItsOwnOutcome() {
        redis.set("lock:taken", "another owner");
        try (LockBackend backend = open("?pool=2")) {
            AsyncRequests requests = Stages.of(backend);
            CompletionStage<Acquisition> occupier = occupy(backend);
            CompletionStage<Acquisition> unsent =
                    requests.tryAcquire(fresh("unsent").withAnswerWithin(SHORT));

            assertThat(outcome(unsent)).isEqualTo(Outcome.NOT_APPLIED);

            redis.clientPause(LONG.toMillis(), ClientPauseMode.WRITE);
            CompletionStage<Acquisition> hasty = requests.tryAcquire(HastyRequests.fresh("hasty"));
            CompletionStage<Acquisition> patient = requests.tryAcquire(fresh("taken"));
            proxy.faults().letGo();
            token(answer(occupier));

            assertThat(outcome(hasty)).isEqualTo(Outcome.UNKNOWN);

            redis.clientUnpause();
            assertThat(answer(patient)).isInstanceOf(Acquisition.Contended.class);
            assertThat(redis.exists("lock:unsent")).isFalse();
        }
    }

    @Test
    void holdersDoNotWaitForQueuedAcquireRequests() {
        try (LockBackend backend = open("?pool=2")) {
            LockRequest held = fresh("held");
            granted(backend, held);
            CompletionStage<Acquisition> occupier = occupy(backend);
            List<CompletionStage<Acquisition>> flood = flood(backend, 500);

            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
            assertThat(answer(Stages.of(backend).release(held))).isEqualTo(Ownership.HELD);

            assertThat(occupier.toCompletableFuture()).isNotDone();
            proxy.faults().letGo();
            flood.forEach(each -> token(answer(each)));
        }
    }

    /** The acquire requests are many batches, and their sender asks for the only connection again as soon as it has returned it. */
    @Test
    void aReleaseGetsTheOnlyConnectionBeforeTheNextBatchOfAcquireRequests() {
        try (LockBackend backend = open("?pool=1")) {
            AsyncRequests requests = Stages.of(backend);
            for (int round = 0; round < 20; round++) {
                LockRequest held = fresh("held");
                granted(backend, held);
                CompletionStage<Acquisition> occupier = occupy(backend);
                CompletionStage<Acquisition> next = requests.tryAcquire(fresh("held"));
                CompletionStage<Ownership> release = requests.release(held);
                until(LONG, AsyncRequestsIT::aSenderWaitsForAConnection);

                proxy.faults().letGo();

                token(answer(occupier));
                assertThat(answer(release)).isEqualTo(Ownership.HELD);
                assertThat(answer(next)).isInstanceOf(Acquisition.Granted.class);
                redis.flushAll();
            }
        }
    }

    @Test
    void aGrantDoesNotCountWithoutItsReplicas() {
        try (LockBackend backend = open("?replicas=1&replicasWithin=20")) {
            assertThat(flood(backend, 10))
                    .map(Stages::failure)
                    .allSatisfy(failure -> assertThat(failure).hasMessageContaining("0 of 1 replicas"))
                    .map(LockBackendException::outcome)
                    .containsOnly(Outcome.UNKNOWN);
        }
    }

    @Test
    void aClosedBackendCompletesAllStages() {
        LockBackend backend = open("?pool=2");
        CompletionStage<Acquisition> written = occupy(backend);
        CompletionStage<Acquisition> queued =
                Stages.of(backend).tryAcquire(fresh("queued").withAnswerWithin(SHORT));

        backend.close();

        CompletionStage<Ownership> late = Stages.of(backend).release(fresh("late"));
        assertThatThrownBy(() -> answer(late)).isInstanceOf(IllegalStateException.class);
        assertThat(outcome(queued)).isEqualTo(Outcome.NOT_APPLIED);
        proxy.faults().letGo();
        token(answer(written));
    }

    @Test
    void theFeatureOfADerivedBackendNamesThatBackend() {
        try (RedisClient client = JedisClients.pooled(server);
                LockBackend derived =
                        RedisLockBackend.of(client).withSignals(client).withRetention(LONG)) {
            assertThat(Stages.of(derived).backend()).isSameAs(derived);
        }
    }

    private LockBackend open(String options) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(proxy.url() + options));
    }

    /** Keeps one connection busy until the proxy lets its reply go. */
    private CompletionStage<Acquisition> occupy(LockBackend backend) {
        backend.release(fresh("opens the connection"));
        proxy.faults().holdNextReply();
        CompletionStage<Acquisition> occupier = Stages.of(backend).tryAcquire(fresh("occupier"));
        until(LONG, () -> redis.exists("lock:occupier"));
        return occupier;
    }

    private static boolean aSenderWaitsForAConnection() {
        return Thread.getAllStackTraces().entrySet().stream()
                .filter(each -> each.getKey().getName().startsWith("polylock-redis-sender-"))
                .map(Map.Entry::getValue)
                .filter(frames -> frames.length > 0 && frames[0].getMethodName().equals("park"))
                .flatMap(Stream::of)
                .anyMatch(frame -> frame.getClassName().equals(ConnectionPool.class.getName()));
    }

    private static List<CompletionStage<Acquisition>> flood(LockBackend backend, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> Stages.of(backend).tryAcquire(fresh("" + i)))
                .toList();
    }
}
