// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;

/** A running backend works again when a new one would. */
@Tag("gate")
class RecoveryIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final int CONNECTIONS = 4;

    private final Deque<AutoCloseable> opened = new ArrayDeque<>();
    private final RecordingSignalListener listener = new RecordingSignalListener();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "sentinel", "cluster", "client"})
    void silentlyDroppedConnectionsCostOneRequest(String kind) {
        RedisServer server = kind.equals("cluster") ? start("cluster-enabled yes") : start();
        ServerProxy proxy = keep(ServerProxy.to(server));
        LockBackend backend = open(kind, server, proxy);
        openConnections(backend, proxy);

        proxy.dropSilently();
        failure(() -> backend.tryAcquire(fresh("lost").withAnswerWithin(Duration.ofMillis(1_100))));

        openConnections(backend, proxy);
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "sentinel", "client"})
    void connectionsThatWereClosedWhileIdleCostNoRequest(String kind) {
        RedisServer server = start();
        ServerProxy proxy = keep(ServerProxy.to(server));
        LockBackend backend = open(kind, server, proxy);
        openConnections(backend, proxy);

        proxy.faults().cut();
        stayIdle();

        openConnections(backend, proxy);
    }

    @ParameterizedTest
    @ValueSource(strings = {"server", "client"})
    void requestsAndSignalsLeaveADemotedMasterBehindTheSameAddress(String kind) {
        RedisServer former = start();
        RedisServer next = start();
        ServerProxy proxy = keep(ServerProxy.to(former));
        LockBackend backend = open(kind, former, proxy);
        token(backend.tryAcquire(fresh("job")));
        watch(backend, "job", listener);

        demote(former);
        proxy.redirectTo(next);

        assertRecoversOn(next, backend);
    }

    @Test
    void signalsLeaveASilentConnectionAfterARequestHasFailed() {
        RedisServer former = start();
        RedisServer next = start();
        ServerProxy proxy = keep(ServerProxy.to(former));
        LockBackend backend = open(proxy.url());
        token(backend.tryAcquire(fresh("job")));
        watch(backend, "job", listener);

        former.pause();
        proxy.redirectTo(next);

        assertRecoversOn(next, backend);
    }

    @Test
    void aDemotedNodeOfAQuorumDoesNotReportItsOutdatedHolder() {
        RedisServer server = start();
        LockBackend backend = open(server.url());
        token(backend.tryAcquire(fresh("job")));
        demote(server);

        QuorumMember member = backend.feature(QuorumMember.class).orElseThrow();
        assertThat(failure(() -> member.join(fresh("job"), Optional.empty()))).hasMessageContaining("READONLY");
    }

    @Test
    void aRefusedSubscriptionMakesNoRequestWaitForTheSentinels() {
        RedisServer server = start();
        start("replicaof 127.0.0.1 " + server.port()); // without one, a grant would need the sentinel
        server.awaitAcknowledgingReplicas();
        server.ask("ACL", "SETUSER", "default", "resetchannels", "&__sentinel__:hello");
        RedisServer sentinel = sentinelOf(server.port());
        ServerProxy proxy = keep(ServerProxy.to(sentinel));
        LockBackend backend = open(sentinelUrl(proxy.url()));
        token(backend.tryAcquire(fresh("job")));
        proxy.forgetRequests();
        until(LIMIT, () -> !proxy.requests().isEmpty()); // the polling in the background has its connection
        long before = connectionsTo(sentinel);

        assertThat(failure(() -> watch(backend, "job", listener)).outcome()).isEqualTo(Outcome.REFUSED);
        token(backend.tryAcquire(fresh("other")));

        assertThat(connectionsTo(sentinel))
                .as("a request would ask on a new connection")
                .isEqualTo(before + 1);
    }

    /** Counts all connections since the start of the server, and the one on which it asks. */
    private static long connectionsTo(RedisServer server) {
        return Long.parseLong(String.join("", server.ask("INFO", "stats"))
                .replaceFirst("(?s).*total_connections_received:(\\d+).*", "$1"));
    }

    @Test
    void aFormerMasterThatRestartedWhileTheBackendWasIdleGrantsNothing() {
        RedisServer former = start();
        RedisServer next = start();
        RedisServer ofFormer = sentinelOf(former.port());
        ServerProxy sentinel = keep(ServerProxy.to(ofFormer));
        LockBackend backend = open(sentinelUrl(sentinel.url()));
        token(backend.tryAcquire(fresh("first")));

        former.kill();
        ofFormer.kill();
        sentinel.redirectTo(sentinelOf(next.port()));
        token(open(next.url()).tryAcquire(fresh("job")));
        former.restartEmpty();
        stayIdle();

        contended(answered(() -> backend.tryAcquire(fresh("job"))));
    }

    private void assertRecoversOn(RedisServer next, LockBackend backend) {
        LockBackend holder = open(next.url());
        LockRequest held = fresh("job");
        token(holder.tryAcquire(held));
        failure(() -> backend.tryAcquire(fresh("job").withAnswerWithin(Duration.ofMillis(300))));

        assertThat(listener.awaitGap()).as("subscribed again").isTrue();
        contended(answered(() -> backend.tryAcquire(fresh("job")))); // after the pause for a replaced server
        holder.release(held);
        assertThat(listener.awaitRelease()).isTrue();
    }

    /** Sends requests that overlap, so that each needs its own connection. Fails if one of them does. */
    private static void openConnections(LockBackend backend, ServerProxy proxy) {
        proxy.forgetRequests();
        List<CompletableFuture<Ownership>> replies = new ArrayList<>();
        while (replies.size() < CONNECTIONS) {
            proxy.faults().holdNextReply();
            CompletableFuture<Ownership> reply = CompletableFuture.supplyAsync(
                    () -> backend.release(fresh("job").withAnswerWithin(Duration.ofSeconds(4))),
                    task -> new Thread(task).start());
            replies.add(reply);
            until(LIMIT, () -> reply.isDone() || scripts(proxy) >= replies.size());
        }
        proxy.faults().letGo();
        replies.forEach(CompletableFuture::join);
    }

    private static long scripts(ServerProxy proxy) {
        return proxy.requests().stream()
                .filter(command -> command.startsWith("EVAL"))
                .count();
    }

    /** Connections are checked after one second without use. */
    private static void stayIdle() {
        until(LIMIT, Deadline.in(Duration.ofMillis(1_100))::hasPassed);
    }

    /** Makes a server a replica that receives nothing, because its master is paused. */
    private void demote(RedisServer server) {
        RedisServer master = start();
        master.pause();
        RedisCommands.ask(server, Command.REPLICAOF, master.host(), Integer.toString(master.port()));
    }

    private LockBackend open(String kind, RedisServer server, ServerProxy proxy) {
        return switch (kind) {
            case "sentinel" ->
                open(sentinelUrl(sentinelOf(proxy.faults().port()).url()));
            case "cluster" -> {
                Jedis node = keep(new Jedis(server.host(), server.port()));
                node.configSet("cluster-announce-ip", server.host());
                node.configSet(
                        "cluster-announce-port", Integer.toString(proxy.faults().port()));
                node.clusterAddSlots(IntStream.range(0, 16_384).toArray());
                until(LIMIT, () -> node.clusterInfo().contains("cluster_state:ok"));
                yield open(proxy.url().replace("redis:", "redis+cluster:"));
            }
            case "client" ->
                keep(RedisLockBackend.of(keep(RedisClient.create(proxy.url())))
                        .withSignals(keep(RedisClient.create(proxy.url()))));
            default -> open(proxy.url());
        };
    }

    private LockBackend open(String url) {
        return keep(new RedisLockBackendFactory().open(BackendUrl.parse(url)));
    }

    private RedisServer sentinelOf(int port) {
        RedisServer sentinel = start("sentinel monitor locks 127.0.0.1 " + port + " 1");
        until(
                LIMIT,
                () -> !sentinel.ask("SENTINEL", "MASTER", "locks").toString().contains("disconnected"));
        return sentinel;
    }

    private static String sentinelUrl(String url) {
        return url.replace("redis:", "redis+sentinel:") + "/locks";
    }

    private RedisServer start(String... configLines) {
        return keep(RedisServer.start(new RedisServerOptions(Optional.empty(), List.of(configLines))));
    }

    private <T extends AutoCloseable> T keep(T resource) {
        opened.push(resource);
        return resource;
    }
}
