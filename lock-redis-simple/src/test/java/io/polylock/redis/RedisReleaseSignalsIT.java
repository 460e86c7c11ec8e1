// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.TTL;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;

/** Release signals on a real server: which backend a release wakes, and the requests that this costs. */
@Tag("gate")
class RedisReleaseSignalsIT {

    private static final String NAME = "orders/42";
    private static final String KEY = "lock:" + NAME;
    private static final String WAITING = RedisKeys.waitingList(KEY);

    /** All commands except INFO, by which the client of this test reads the numbers. */
    private static final String OF_BACKENDS = "(?!info:)[^:]+";

    private static RedisServer server;
    private static RedisClient redis;

    private final List<LockBackend> opened = new ArrayList<>();
    private final RecordingSignalListener a = new RecordingSignalListener();
    private final RecordingSignalListener b = new RecordingSignalListener();
    private LockBackend holder;
    private LockBackend first;
    private LockBackend second;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        ConnectionPoolConfig pool = new ConnectionPoolConfig();
        pool.setTestWhileIdle(false); // its PING would count as a command of a backend
        redis = RedisClient.builder()
                .hostAndPort(server.host(), server.port())
                .poolConfig(pool)
                .build();
    }

    @AfterAll
    static void stop() {
        redis.close();
        server.close();
    }

    @BeforeEach
    void open() {
        redis.flushAll();
        holder = open("");
        first = open("");
        second = open("");
    }

    @AfterEach
    void close() {
        opened.forEach(LockBackend::close);
        until(ANSWER_WITHIN, () -> subscribedConnections() == 0);
    }

    // the backend that is woken

    @Test
    void wakesOneBackendPerReleaseInTurn() {
        RecordingSignalListener c = new RecordingSignalListener();
        LockBackend third = open("");
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, a);
        watch(second, NAME, b);
        watch(third, NAME, c);
        List<LockBackend> backends = List.of(first, second, third);
        List<RecordingSignalListener> signalListeners = List.of(a, b, c);

        LockBackend releaser = holder;
        for (int round = 0; round < 9; round++) {
            assertThat(releaser.release(held)).isEqualTo(Ownership.HELD);

            assertThat(signalListeners.get(round % 3).awaitRelease())
                    .as("round %s", round)
                    .isTrue();
            releaser = backends.get(round % 3);
            held = acquired(releaser, TTL);
            contended(backends.get((round + 2) % 3).tryAcquire(fresh(NAME)));
        }
        assertThat(signalListeners)
                .allSatisfy(each -> assertThat(each.pendingReleases()).isZero());
    }

    @Test
    void tellsWhetherAReleaseHasWokenAnotherBackend() {
        ReleaseSignals signals = holder.feature(ReleaseSignals.class).orElseThrow();
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, a);

        holder.release(held);
        assertThat(signals.leftToOthers(held.name())).isPresent();

        held = acquired(holder, TTL);
        watch(holder, NAME, b).close();
        holder.release(held);
        assertThat(signals.leftToOthers(held.name()))
                .as("after its own old entry")
                .isEmpty();
    }

    @Test
    void passesTheSignalOfASilentBackendOnWhileTheLockIsFree() {
        ReleaseSignals signals = holder.feature(ReleaseSignals.class).orElseThrow();
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, a);
        watch(second, NAME, b);
        assertThat(signals.passOn(held.name(), ANSWER_WITHIN))
                .as("while it is held")
                .isFalse();
        holder.release(held);

        assertThat(signals.passOn(held.name(), ANSWER_WITHIN)).isTrue();

        assertThat(b.awaitRelease()).isTrue();
        assertThat(signals.passOn(held.name(), ANSWER_WITHIN))
                .as("after the last entry")
                .isFalse();
    }

    @Test
    void skipsClosedBackends() {
        LockRequest held = acquired(holder, TTL);
        for (int i = 0; i < 5; i++) {
            LockBackend dead = open("");
            watch(dead, NAME, a);
            dead.close();
        }
        until(ANSWER_WITHIN, () -> subscribedConnections() == 0);
        watch(second, NAME, b);

        holder.release(held);

        assertThat(b.awaitRelease()).isTrue();
        assertThat(redis.exists(WAITING)).isFalse();
    }

    @Test
    void returnsToTheFrontOfTheListIfAnotherClientTookTheLock() {
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, a);
        watch(second, NAME, b);
        holder.release(held);
        assertThat(a.awaitRelease()).isTrue();
        held = acquired(holder, TTL);
        contended(first.tryAcquire(fresh(NAME)));

        holder.release(held);

        assertThat(a.awaitRelease()).isTrue();
        held = acquired(first, TTL);
        contended(first.tryAcquire(fresh(NAME)));
        first.release(held);
        assertThat(b.awaitRelease()).isTrue();
        assertThat(a.pendingReleases()).isZero();
    }

    @Test
    void wakesAnotherBackendBeforeTheReleasingOne() {
        LockRequest held = acquired(first, TTL);
        watch(first, NAME, a);
        Subscription others = watch(second, NAME, b);

        first.release(held);

        assertThat(b.awaitRelease()).isTrue();
        held = acquired(second, TTL);
        others.close();
        second.release(held);
        assertThat(a.awaitRelease()).as("its entry in the list").isTrue();
        held = acquired(first, TTL);
        contended(first.tryAcquire(fresh(NAME)));
        first.release(held);
        assertThat(a.awaitRelease()).as("the only waiting backend").isTrue();
        assertThat(b.pendingReleases()).isZero();
    }

    @Test
    @SuppressWarnings("ReferenceEquality")
    void returnsTheReleasingBackendToTheListWithoutAnotherRequest() {
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, a);
        watch(second, NAME, b);
        holder.release(held);
        LockBackend releaser = first;
        for (int round = 0; round < 6; round++) {
            assertThat((round % 2 == 0 ? a : b).awaitRelease())
                    .as("round %s", round)
                    .isTrue();
            held = acquired(releaser, TTL);
            redis.pexpire(WAITING, 5_000);
            releaser.release(held);
            assertThat(redis.pttl(WAITING))
                    .as("the TTL until the next request of a waiting backend")
                    .isGreaterThan(5_000);
            releaser = releaser == first ? second : first;
        }
    }

    @Test
    void doesNotChangeAForeignValueAtTheKeyOfTheList() {
        watch(first, NAME, a);
        LockRequest held = acquired(first, TTL);
        redis.set(WAITING, "foreign");

        first.release(held);

        assertThat(redis.get(WAITING)).isEqualTo("foreign");
        assertThat(redis.pttl(WAITING)).isEqualTo(-1);
    }

    @Test
    void aRevocationWakesAWaitingBackend() {
        acquired(holder, TTL);
        watch(first, NAME, a);

        holder.feature(Inspection.class).orElseThrow().revoke(fresh(NAME).name(), ANSWER_WITHIN);

        assertThat(a.awaitRelease()).isTrue();
    }

    @Test
    void aHandOverWakesNoBackend() {
        LockRequest held = acquired(holder, TTL);
        LockRequest heir = fresh(NAME);
        watch(first, NAME, a);

        token(holder.feature(Handover.class).orElseThrow().handOver(held.owner(), heir));
        redis.publish("unrelated", "x");
        assertThat(a.pendingReleases()).isZero();
        holder.release(heir);

        assertThat(a.awaitRelease()).isTrue();
        assertThat(a.pendingReleases()).isZero();
    }

    @Test
    void signalsAtOnceIfTheLockIsFree() {
        watch(first, NAME, a);

        assertThat(a.awaitRelease()).isTrue();
    }

    @Test
    void passesOnASignalThatNoRequestFollowed() {
        LockRequest held = acquired(holder, TTL);
        Subscription subscription = watch(first, NAME, a);
        watch(second, NAME, b);
        holder.release(held);
        assertThat(a.awaitRelease()).isTrue();

        subscription.close();

        assertThat(b.awaitRelease()).isTrue();
    }

    @Test
    void passesOnASignalForALockWithoutWaitingCalls() {
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, a).close();
        watch(second, NAME, b);

        holder.release(held);

        assertThat(b.awaitRelease()).isTrue();
        assertThat(a.pendingReleases()).isZero();
    }

    @Test
    void doesNotPassOnASignalThatARequestFollowed() {
        LockRequest held = acquired(holder, TTL);
        Subscription subscription = watch(first, NAME, a);
        watch(second, NAME, b);
        holder.release(held);
        assertThat(a.awaitRelease()).isTrue();
        LockRequest next = acquired(first, TTL);
        long before = scripts();

        subscription.close();
        first.renew(next);

        assertThat(scripts()).isEqualTo(before + 1);
        first.release(next);
        assertThat(b.awaitRelease()).isTrue();
        assertThat(b.pendingReleases()).isZero();
    }

    @Test
    void losesNoSignalBetweenAFailedAttemptAndTheSubscription() throws Exception {
        Random random = new Random(11);
        for (int round = 0; round < 2_000; round++) {
            LockRequest held = acquired(holder, TTL);
            int delay = random.nextInt(400_000);
            CompletableFuture<Void> release = CompletableFuture.runAsync(() -> {
                LockSupport.parkNanos(delay);
                holder.release(held);
            });
            LockRequest wanted = fresh(NAME);
            if (first.tryAcquire(wanted) instanceof Acquisition.Contended) {
                RecordingSignalListener listener = new RecordingSignalListener();
                Subscription subscription = watch(first, NAME, listener);
                try (subscription) {
                    while (first.tryAcquire(wanted) instanceof Acquisition.Contended) {
                        assertThat(listener.awaitRelease())
                                .as("round %s", round)
                                .isTrue();
                    }
                }
            }
            first.release(wanted);
            release.get(5, TimeUnit.SECONDS);
        }
    }

    @Test
    void survivesAListenerThatThrows() {
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, new ReleaseSignals.SignalListener() {
            @Override
            public void released() {
                throw new AssertionError("thrown by the test");
            }

            @Override
            public void gap() {
                throw new IllegalStateException("thrown by the test");
            }
        });
        watch(first, NAME, a);
        holder.release(held);
        assertThat(a.awaitRelease()).isTrue();
        killSubscribedConnections();
        assertThat(a.awaitGap()).isTrue();
        held = acquired(first, TTL);
        contended(first.tryAcquire(fresh(NAME)));

        first.release(held);

        assertThat(a.awaitRelease()).isTrue();
    }

    // the waiting list

    @Test
    void keepsTheListForTenSecondsAndRestoresTheEntryWithEachRequest() {
        acquired(holder, Duration.ofSeconds(2));
        watch(first, NAME, a);
        assertThat(redis.pttl(WAITING)).isBetween(9_000L, 10_000L);

        redis.pexpire(WAITING, 1_000);
        contended(first.tryAcquire(fresh(NAME)));
        assertThat(redis.pttl(WAITING)).isBetween(9_000L, 10_000L);

        redis.del(WAITING);
        contended(first.tryAcquire(fresh(NAME)));
        assertThat(redis.llen(WAITING)).isEqualTo(1);
    }

    @Test
    void shortensTheTtlOfTheListWithTheRelease() {
        LockRequest held = acquired(holder, Duration.ofHours(1));
        watch(first, NAME, a);
        watch(second, NAME, b);

        holder.release(held);

        assertThat(a.awaitRelease()).isTrue();
        assertThat(redis.llen(WAITING)).isEqualTo(1);
        assertThat(redis.pttl(WAITING)).isBetween(1L, 10_000L);
    }

    @Test
    void locksWorkWithAForeignValueAtTheKeyOfTheList() {
        redis.set(WAITING, "foreign");
        LockRequest held = acquired(holder, TTL);
        LockRequest heir = fresh(NAME);

        LockBackendException failure = catchThrowableOfType(LockBackendException.class, () -> watch(first, NAME, a));

        assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
        assertThat(failure).hasMessageContaining("polylock\\x02{" + KEY + "}");
        contended(first.tryAcquire(fresh(NAME)));
        assertThat(holder.renew(TestRequests.withTtl(held, TTL.multipliedBy(2))))
                .isEqualTo(Ownership.HELD);
        token(holder.feature(Handover.class).orElseThrow().handOver(held.owner(), heir));
        assertThat(holder.release(heir)).isEqualTo(Ownership.HELD);
        redis.del(WAITING);
        held = acquired(holder, TTL);
        watch(first, NAME, a);
        redis.set(WAITING, "foreign");
        contended(first.tryAcquire(fresh(NAME)));
        assertThat(holder.release(held)).isEqualTo(Ownership.HELD);
        acquired(first, TTL);
        assertThat(redis.get(WAITING)).isEqualTo("foreign");
        assertThat(redis.pttl(WAITING)).isEqualTo(-1);
    }

    @Test
    void releasesWithoutThePermissionToSignal() {
        redis.executeCommand(new CommandArguments(Command.ACL)
                .add("SETUSER")
                .addObjects("withoutPublish", "on", ">x", "~*", "&*", "+@all", "-publish"));
        LockBackend withoutPublish = open(server.url().replace("redis://", "redis://withoutPublish:x@"), "");
        LockRequest held = acquired(withoutPublish, TTL);
        watch(first, NAME, a);

        assertThat(withoutPublish.release(held)).isEqualTo(Ownership.HELD);

        assertThat(redis.exists(KEY)).isFalse();
    }

    // the connection

    @Test
    void usesOneChannelForAllLocks() {
        for (int i = 0; i < 5_000; i++) {
            watch(first, "n" + i, a);
        }

        assertThat(redis.executeCommand(new CommandArguments(Command.PUBSUB).add("CHANNELS")))
                .asInstanceOf(InstanceOfAssertFactories.LIST)
                .hasSize(1);
        assertThat(subscribedConnections()).isEqualTo(1);
    }

    @Test
    void concurrentCallsOpenOneConnection() {
        acquired(holder, TTL);
        long before = calls("subscribe");
        List<CompletableFuture<Subscription>> all = new ArrayList<>();
        for (int i = 0; i < 16; i++) {
            String name = "n" + i;
            all.add(CompletableFuture.supplyAsync(() -> watch(first, name, a), task -> new Thread(task).start()));
        }

        assertThat(all)
                .allSatisfy(each ->
                        assertThat(each.orTimeout(5, TimeUnit.SECONDS).join()).isNotNull());

        assertThat(calls("subscribe")).isEqualTo(before + 1);
    }

    @Test
    void aWaitingCallCostsThreeRequestsAndOneSubscribe() {
        acquired(holder, TTL);
        holder.close(); // a holder would ask who its master is
        LockRequest warm = fresh("warm");
        token(first.tryAcquire(warm));
        first.release(warm);
        redis.executeCommand(new CommandArguments(Command.CONFIG).add("RESETSTAT"));

        contended(first.tryAcquire(fresh(NAME)));
        watch(first, NAME, a);
        contended(first.tryAcquire(fresh(NAME)));

        assertThat(scripts()).isEqualTo(3);
        assertThat(calls("subscribe")).isEqualTo(1);
        assertThat(redis.lrange(WAITING, 0, -1)).hasSize(1);
        long before = calls(OF_BACKENDS);
        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(3));
        assertThat(calls(OF_BACKENDS)).isEqualTo(before);
    }

    @Test
    void reportsAGapAndSignalsAgainAfterItsConnectionWasKilled() {
        LockRequest held = acquired(holder, TTL);
        watch(first, NAME, a);
        watch(first, "other", b);
        b.awaitRelease();

        killSubscribedConnections();

        assertThat(a.awaitGap()).isTrue();
        assertThat(b.awaitGap()).isTrue();
        holder.release(held);
        assertThat(a.awaitRelease()).isTrue();
    }

    @Test
    void reconnectsAfterARestartOfTheServer() {
        try (RedisServer own = RedisServer.start();
                LockBackend waiter =
                        new RedisLockBackendFactory().open(BackendUrl.parse(own.url() + "?restoreWithin=0"));
                LockBackend releaser = new RedisLockBackendFactory().open(BackendUrl.parse(own.url()))) {
            own.ask("SET", "lock:" + NAME, "theirs", "PX", "60000");
            watch(waiter, NAME, a);
            own.kill();
            // unknown if the client noticed the end of the connection only after it had sent the request
            assertThat(outcomeOf(() -> watch(waiter, "other", b))).isIn(Outcome.NOT_APPLIED, Outcome.UNKNOWN);
            own.restartEmpty();

            until(Duration.ofSeconds(10), a::awaitGap);

            LockRequest held = fresh(NAME);
            until(ANSWER_WITHIN, () -> granted(releaser, held));
            until(ANSWER_WITHIN, () -> refused(waiter));
            releaser.release(held);
            assertThat(a.awaitRelease()).isTrue();
        }
    }

    @Test
    void doesNotReconnectWithoutWaitingCalls() {
        acquired(holder, TTL);
        watch(first, NAME, a).close();
        long before = calls("subscribe");

        killSubscribedConnections();
        until(ANSWER_WITHIN, () -> subscribedConnections() == 0);
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(500));

        assertThat(calls("subscribe")).isEqualTo(before);
        watch(first, NAME, a);
        assertThat(subscribedConnections()).isEqualTo(1);
    }

    @Test
    void leavesNoKeyAndNoThreadIfTheSubscriptionFails() {
        redis.executeCommand(new CommandArguments(Command.ACL)
                .add("SETUSER")
                .addObjects("withoutSubscribe", "on", ">x", "~*", "&*", "+@all", "-subscribe"));
        LockBackend withoutSubscribe = open(server.url().replace("redis://", "redis://withoutSubscribe:x@"), "");
        LockBackend withoutServer = open("redis://127.0.0.1:1", "");

        assertThat(outcomeOf(() -> watch(withoutSubscribe, NAME, a))).isEqualTo(Outcome.REFUSED);
        assertThat(outcomeOf(() -> watch(withoutServer, NAME, a))).isEqualTo(Outcome.NOT_APPLIED);

        until(Duration.ofSeconds(5), () -> threads().isEmpty());
        assertThat(redis.keys("*")).isEmpty();
    }

    @Test
    void keepsTheDeadlineIfTheServerHangs() {
        try (RedisServer own = RedisServer.start();
                LockBackend waiter = new RedisLockBackendFactory().open(BackendUrl.parse(own.url()))) {
            own.pause();
            long start = System.nanoTime();

            LockBackendException failure = catchThrowableOfType(
                    LockBackendException.class,
                    () -> waiter.feature(ReleaseSignals.class)
                            .orElseThrow()
                            .watch(fresh(NAME).name(), a, Duration.ofMillis(300)));

            assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(1));
            own.resume();
        }
    }

    @Test
    void closingEndsTheThreadAndTheConnection() {
        // The reader of the previous test ends a moment after the close of its backend.
        until(Duration.ofSeconds(5), () -> threads().isEmpty());
        acquired(holder, TTL);
        assertThat(threads()).as("threads before the first waiting call").isEmpty();
        watch(first, NAME, a);
        assertThat(threads()).anyMatch(name -> name.startsWith("polylock-redis-signals-"));

        first.close();

        until(Duration.ofSeconds(5), () -> threads().isEmpty() && subscribedConnections() == 0);
        assertThatThrownBy(() -> watch(first, NAME, a)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void worksWithAPoolOfOneConnection() {
        LockBackend only = open("?pool=1");
        LockRequest held = acquired(only, TTL);
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (int i = 0; i < 8; i++) {
            String name = "n" + i;
            all.add(CompletableFuture.runAsync(
                    () -> {
                        for (int round = 0; round < 50; round++) {
                            LockRequest request = fresh(name);
                            token(only.tryAcquire(request));
                            watch(only, name, a).close();
                            only.release(request);
                        }
                    },
                    task -> new Thread(task).start()));
        }
        for (int i = 0; i < 50; i++) {
            assertThat(only.renew(held)).isEqualTo(Ownership.HELD);
        }
        assertThat(all).allSatisfy(each -> each.orTimeout(30, TimeUnit.SECONDS).join());
        watch(first, NAME, b);
        only.release(held);
        assertThat(b.awaitRelease()).isTrue();
    }

    private LockBackend open(String options) {
        return open(server.url(), options);
    }

    private LockBackend open(String url, String options) {
        LockBackend backend = new RedisLockBackendFactory().open(BackendUrl.parse(url + options));
        opened.add(backend);
        return backend;
    }

    private static LockRequest acquired(LockBackend backend, Duration ttl) {
        LockRequest request = fresh(NAME, ttl);
        token(backend.tryAcquire(request));
        return request;
    }

    private static boolean granted(LockBackend backend, LockRequest request) {
        try {
            return backend.tryAcquire(request) instanceof Acquisition.Granted;
        } catch (LockBackendException stale) {
            return false;
        }
    }

    private static boolean refused(LockBackend backend) {
        try {
            return backend.tryAcquire(fresh(NAME)) instanceof Acquisition.Contended;
        } catch (LockBackendException stale) {
            return false;
        }
    }

    private static Outcome outcomeOf(Runnable operation) {
        LockBackendException failure = catchThrowableOfType(LockBackendException.class, operation::run);
        assertThat(failure).as("a failure").isNotNull();
        return failure.outcome();
    }

    private static void killSubscribedConnections() {
        client("KILL", "TYPE", "pubsub");
    }

    private static long subscribedConnections() {
        return client("LIST", "TYPE", "pubsub").lines().count();
    }

    private static String client(String... arguments) {
        Object reply = redis.executeCommand(new CommandArguments(Command.CLIENT).addObjects((Object[]) arguments));
        return reply instanceof byte[] text ? new String(text, StandardCharsets.UTF_8).strip() : String.valueOf(reply);
    }

    private static List<String> threads() {
        return Thread.getAllStackTraces().keySet().stream()
                .map(Thread::getName)
                .filter(name -> name.startsWith("polylock-redis-signal"))
                .toList();
    }

    /** EVAL and EVALSHA, because a script is sent as text the first time. */
    private long scripts() {
        return calls("eval") + calls("evalsha");
    }

    /** @param command a regular expression */
    private static long calls(String command) {
        return redis.info("commandstats")
                .lines()
                .filter(line -> line.matches("cmdstat_" + command + ":.*"))
                .map(line -> line.replaceAll(".*:calls=(\\d+),.*", "$1"))
                .mapToLong(Long::parseLong)
                .sum();
    }
}
