// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.tck.FaultInjector.Way;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A quorum of five Redis servers, some of which are killed, paused, restarted without data, slow, or disconnected from one
 * client.
 */
@Tag("gate")
class RedlockFaultsIT {

    /** A node that was down keeps its locks at most so long. */
    private static final Duration TTL = Duration.ofSeconds(10);

    private static final Duration BOUND = Duration.ofSeconds(5);

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private static QuorumFixture quorum;
    private static int names;

    private final List<String> events = new CopyOnWriteArrayList<>();
    private RedlockBackend backend;
    private LockName name;
    private long lastToken;

    @BeforeAll
    static void startServers() {
        quorum = QuorumFixture.start(5);
    }

    @AfterAll
    static void stopServers() {
        quorum.close();
    }

    @BeforeEach
    void open() {
        name = new LockName("orders/" + names++);
        backend = client();
        useLock();
    }

    @AfterEach
    void heal() {
        backend.close();
        quorum.heal();
        quorum.forget(); // initialises the quorum too, so that all nodes count in the next test
    }

    private RedlockBackend client() {
        return quorum.open(RedlockOptions.DEFAULTS.withListener(new RedlockListener() {
            @Override
            public void down(String node, String why) {
                events.add("down " + node);
            }

            @Override
            public void up(String node) {
                events.add("up " + node);
            }

            @Override
            public void quarantined(String node, Duration left) {
                events.add("quarantined " + node);
            }
        }));
    }

    private LockRequest request() {
        return new LockRequest(name, OwnerToken.random(), "me", TTL, BOUND);
    }

    private LockRequest acquire() {
        LockRequest request = request();
        Acquisition acquisition = backend.tryAcquire(request);
        assertThat(acquisition).isInstanceOf(Acquisition.Granted.class);
        long token = ((Acquisition.Granted) acquisition).fencingToken().orElseThrow();
        assertThat(token).as("the next fencing token").isGreaterThan(lastToken);
        lastToken = token;
        return request;
    }

    /** An attempt succeeds with the grants of three nodes. If two of these are killed at once, the lease has no majority left. */
    private void awaitGrantsOfAllNodes() {
        eventually(
                "all nodes have granted the lock", () -> IntStream.range(0, 5).allMatch(this::isLocked));
    }

    /** Acquires, renews and releases the lock, which is contended for another owner meanwhile. */
    private void useLock() {
        LockRequest request = acquire();
        assertThat(backend.tryAcquire(request())).isInstanceOf(Acquisition.Contended.class);
        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
    }

    private boolean isLocked(int node) {
        try (LockBackend one =
                LockBackend.open(BackendUrl.parse(quorum.server(node).url()))) {
            return one.feature(Inspection.class)
                    .orElseThrow()
                    .inspect(name, BOUND)
                    .isPresent();
        }
    }

    /**
     * Waits for a condition. Sends requests meanwhile, so that the backend notices a node that fails.
     */
    private void eventually(String what, BooleanSupplier condition) {
        long end = System.nanoTime() + LIMIT.toNanos();
        LockRequest request = new LockRequest(new LockName("another"), OwnerToken.random(), "", TTL, BOUND);
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - end).as(what).isNegative();
            sendRequest(request);
            LockSupport.parkNanos(5_000_000);
        }
    }

    private void sendRequest(LockRequest request) {
        try {
            Object unused = backend.tryAcquire(request);
            unused = backend.release(request);
        } catch (LockBackendException noQuorumYet) {
            assertThat(noQuorumYet).hasMessageContaining("needs 3 of 5 nodes");
        }
    }

    @Test
    void locksWorkWithTwoKilledNodesWhichCountAgainAfterARestart() {
        LockRequest held = acquire();
        awaitGrantsOfAllNodes();
        quorum.server(1).kill();
        quorum.server(4).kill();

        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        for (int i = 0; i < 20; i++) {
            useLock();
        }

        quorum.server(1).restart();
        quorum.server(4).restart();
        eventually(
                "both nodes are up",
                () -> events.stream().filter(line -> line.startsWith("up")).count() == 2);
        eventually("locks on them that were released meanwhile have expired", () -> !isLocked(1) && !isLocked(4));
        useLock();
    }

    @Test
    void locksWorkWithTwoHangingNodesWhichCountAgainAfterwards() {
        quorum.server(0).pause();
        quorum.server(2).pause();
        for (int i = 0; i < 20; i++) {
            useLock();
        }
        eventually(
                "both nodes are left out",
                () -> events.stream().filter(line -> line.startsWith("down")).count() == 2);

        quorum.server(0).resume();
        quorum.server(2).resume();
        eventually(
                "both nodes are up",
                () -> events.stream().filter(line -> line.startsWith("up")).count() == 2);
        eventually("late grants are released or have expired", () -> !isLocked(0) && !isLocked(2));
        useLock();
    }

    @Test
    void locksWorkWithTwoSlowNodes() {
        try (NodeFault slow = NodeFault.parse("2 slow")) {
            slow.begin(List.of(quorum.server(1), quorum.server(3)));
            for (int i = 0; i < 20; i++) {
                useLock();
            }
        }
        quorum.heal();
        eventually("late grants are released or have expired", () -> !isLocked(1) && !isLocked(3));
        useLock();
    }

    @Test
    void withoutAMajorityEveryRequestFailsWithinItsTimeLimit() {
        LockRequest held = acquire();
        quorum.server(0).kill();
        quorum.server(1).kill();
        quorum.server(2).pause();

        for (int i = 0; i < 3; i++) {
            long start = System.nanoTime();
            assertThatThrownBy(() -> backend.tryAcquire(request()))
                    .isInstanceOf(LockBackendException.class)
                    .hasMessageContaining("needs 3 of 5 nodes");
            assertThatThrownBy(() -> backend.renew(held)).isInstanceOf(LockBackendException.class);
            assertThat(System.nanoTime() - start)
                    .isLessThan(BOUND.multipliedBy(2).toNanos());
        }
        assertThatThrownBy(() -> backend.release(held)).isInstanceOf(LockBackendException.class);
        assertThat(isLocked(3)).as("the lock on a node that answers").isFalse();
        assertThat(isLocked(4)).isFalse();

        quorum.heal();
        eventually("the lock is free on all nodes", () -> !isLocked(0) && !isLocked(1) && !isLocked(2));
        useLock();
    }

    @Test
    void aNodeWithoutItsDataDoesNotCountYet() {
        quorum.server(3).kill();
        quorum.server(3).restartEmpty();
        useLock();
        eventually("the listener is called", () -> events.contains("quarantined " + nodeName(3)));
        assertThat(backend.nodes(BOUND).get(3).state()).isEqualTo(NodeStatus.State.QUARANTINED);
        quorum.server(0).kill();
        useLock();
        quorum.server(1).kill();

        assertThatThrownBy(() -> backend.tryAcquire(request()))
                .isInstanceOf(LockBackendException.class)
                .hasMessageContaining("new or have lost their data");

        quorum.server(0).restart();
        quorum.server(1).restart();
        eventually(
                "a majority counts",
                () -> backend.nodes(BOUND).stream()
                                .filter(node -> node.state() == NodeStatus.State.UP)
                                .count()
                        == 4);
        useLock();
    }

    private String nodeName(int node) {
        return backend.nodes(BOUND).get(node).node();
    }

    @Test
    void aClientThatIsDisconnectedFromAMinorityCanUseLocks() {
        List<Way> ways = new ArrayList<>();
        try {
            List<LockBackend> nodes = new ArrayList<>(quorum.nodes());
            for (int i = 0; i < 2; i++) {
                nodes.remove(0).close();
                ways.add(quorum.faults(i).openWay());
            }
            ways.forEach(way -> nodes.add(way.backend()));
            try (RedlockBackend disconnected = RedlockBackend.of(nodes)) {
                ways.forEach(Way::holdNextRequest);
                LockRequest held = request();
                assertThat(disconnected.tryAcquire(held)).isInstanceOf(Acquisition.Granted.class);
                assertThat(backend.tryAcquire(request())).isInstanceOf(Acquisition.Contended.class);
                assertThat(disconnected.release(held)).isEqualTo(Ownership.HELD);
                ways.forEach(Way::letGo);
                eventually("late grants are released or have expired", () -> !isLocked(0) && !isLocked(1));
            }
            useLock();
        } finally {
            ways.forEach(Way::close);
        }
    }

    @Test
    void aServerWithTwoNamesIsRefused() {
        String port = ":" + quorum.server(0).port();
        String url = "redlock://127.0.0.1" + port + ",localhost" + port + ",127.0.0.1:"
                + quorum.server(1).port() + "?nodeDeadline=4000";
        // Otherwise two different servers could grant the lock before both names of the first one have answered.
        quorum.server(1).pause();
        try (LockBackend twice = LockBackend.open(BackendUrl.parse(url))) {
            assertThatThrownBy(() -> twice.tryAcquire(request()))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                    .hasMessageContaining("are one store");
        }
    }
}
