// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.memory.VirtualClock;
import io.polylock.redlock.InterceptedBackend.Interceptor;
import io.polylock.redlock.internal.node.BlockingNodeAdapter;
import io.polylock.redlock.internal.node.NodeThreads;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Faults of some nodes must not affect requests to others, and faults of the client must not count as faults of its nodes. */
class FaultyNodesTest {

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    /** The delay of a slow node: longer than the backend waits for an answer that it does not need. */
    private static final Duration SLOW_ANSWER = Duration.ofMillis(300);

    private static final Interceptor NO_FAULT = (operation, bound) -> {};

    private final VirtualClock clock = new VirtualClock();
    private final List<MemoryStore> stores = new ArrayList<>();
    private final Map<Integer, Interceptor> interceptors = new HashMap<>();
    private final List<String> events = new CopyOnWriteArrayList<>();
    private final CountDownLatch end = new CountDownLatch(1);
    private Optional<RedlockBackend> opened = Optional.empty();

    @AfterEach
    void close() {
        end.countDown();
        opened.ifPresent(RedlockBackend::close);
    }

    /** Nodes with an interceptor have no {@link io.polylock.spi.AsyncQuorumMember}. */
    private RedlockBackend quorum(int nodes, Duration nodeDeadline, LockClock time) {
        List<LockBackend> backends = new ArrayList<>();
        for (int i = 0; i < nodes; i++) {
            stores.add(MemoryStore.on(time));
            backends.add(
                    interceptors.containsKey(i)
                            ? InterceptedBackend.blocking(stores.get(i), interceptors.get(i))
                            : MemoryLockBackend.of(stores.get(i)));
        }
        return open(backends, nodeDeadline, time);
    }

    private RedlockBackend open(List<LockBackend> backends, Duration nodeDeadline, LockClock time) {
        RedlockOptions options = RedlockOptions.DEFAULTS
                .withNodeDeadline(nodeDeadline)
                .withMaxSkew(LIMIT) // a stall between two answers looks like a difference of the clocks
                .withListener(new RedlockListener() {
                    @Override
                    public void down(String node, String why) {
                        events.add("down");
                    }

                    @Override
                    public void up(String node) {
                        events.add("up");
                    }

                    @Override
                    public void clocksApart(Duration spread) {
                        events.add("clocks " + spread);
                    }
                });
        RedlockBackend backend = RedlockBackend.of(backends, options, time);
        opened = Optional.of(backend);
        backend.initialise(LIMIT);
        return backend;
    }

    private static LockRequest request(String name) {
        return new LockRequest(new LockName(name), OwnerToken.random(), "", Duration.ofSeconds(30), LIMIT);
    }

    /** Acquires a lock. Reads the answers that were not needed too. */
    private LockRequest acquire(LockBackend backend, String name) {
        LockRequest request = request(name);
        assertThat(backend.tryAcquire(request)).isInstanceOf(Acquisition.Granted.class);
        clock.advance(Duration.ZERO);
        return request;
    }

    private static LockBackendException failure(Outcome outcome, String why) {
        return new LockBackendException(outcome, why);
    }

    private boolean isLocked(int node, String name) {
        return MemoryLockBackend.of(stores.get(node))
                .feature(Inspection.class)
                .orElseThrow()
                .inspect(new LockName(name), ANSWER_WITHIN)
                .isPresent();
    }

    private void hang() {
        try {
            var _ = end.await(2 * LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private static void eventually(String what, BooleanSupplier condition) {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime() - start).as(what).isLessThan(LIMIT.toNanos());
            LockSupport.parkNanos(1_000_000);
        }
    }

    @Test
    void renewalsDoNotWaitForSubscriptions() {
        Interceptor hanging = (operation, bound) -> {
            if (operation.equals("watch")) {
                hang();
            }
        };
        List<LockBackend> nodes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            nodes.add(InterceptedBackend.withAsyncRequests(MemoryStore.on(LockClock.system()), hanging));
        }
        RedlockBackend backend = open(nodes, Duration.ofSeconds(1), LockClock.system());
        LockRequest held = acquire(backend, "held");
        ReleaseSignals signals = backend.feature(ReleaseSignals.class).orElseThrow();
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> signals.watch(held.name(), new IgnoringListener(), Duration.ofMillis(100)))
                    .isInstanceOf(LockBackendException.class);
        }

        BatchRenewal renewals = backend.feature(BatchRenewal.class).orElseThrow();

        eventually(
                "the lease is renewed", () -> renewals.renewAll(List.of(held)).get(0) instanceof RenewResult.Answered);
    }

    private static final class IgnoringListener implements ReleaseSignals.SignalListener {

        @Override
        public void released() {}

        @Override
        public void gap() {}
    }

    @Test
    @Tag("gate")
    void hangingNodesDoNotPreventProbesOfOtherNodes() {
        List<Duration> bounds = new CopyOnWriteArrayList<>();
        Interceptor hanging = (operation, bound) -> {
            if (operation.equals("join")) {
                throw failure(Outcome.UNKNOWN, "no answer");
            }
            if (operation.equals("release")) {
                bounds.add(bound);
                hang();
            }
        };
        interceptors.put(0, hanging);
        interceptors.put(1, hanging);
        Duration nodeDeadline = Duration.ofSeconds(1);
        RedlockBackend backend = quorum(7, nodeDeadline, LockClock.system());
        for (int i = 3; i < 6; i++) {
            LockRequest others = request("contended");
            assertThat(MemoryLockBackend.of(stores.get(i)).tryAcquire(others)).isInstanceOf(Acquisition.Granted.class);
        }
        assertThat(backend.tryAcquire(request("contended").withAnswerWithin(ANSWER_WITHIN)))
                .isInstanceOf(Acquisition.Contended.class);
        eventually("both nodes received a release", () -> bounds.size() == 2);

        stores.get(2).setNetwork(Network.REFUSES);
        LockRequest held = request("held").withAnswerWithin(ANSWER_WITHIN);
        assertThat(backend.tryAcquire(held)).isInstanceOf(Acquisition.Granted.class);
        stores.get(2).setNetwork(Network.UP);

        eventually("the third node is up", () -> {
            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
            return events.contains("up");
        });
        assertThat(bounds).allSatisfy(bound -> assertThat(bound).isLessThanOrEqualTo(ANSWER_WITHIN));
    }

    @Test
    void aNodeThatAnswersAnotherRequestIsNotLeftOut() {
        List<Runnable> meanwhile = new ArrayList<>();
        Interceptor busy = (operation, bound) -> {
            if (!meanwhile.isEmpty()) {
                clock.advance(Duration.ofMillis(1));
                meanwhile.remove(0).run();
                throw failure(Outcome.NOT_APPLIED, "all connections are in use");
            }
        };
        RedlockBackend backend = threeNodesWithFirst(busy);
        LockRequest held = acquire(backend, "held");
        meanwhile.add(() -> assertThat(backend.renew(held)).isEqualTo(Ownership.HELD));
        assertThat(backend.tryAcquire(request("other"))).isInstanceOf(Acquisition.Granted.class);

        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);

        assertThat(isLocked(0, "held")).isFalse();
    }

    @Test
    void anInterruptedRequestDoesNotMarkANodeAsDown() {
        RedlockBackend backend = threeNodesWithFirst((operation, bound) -> {
            if (Thread.currentThread().isInterrupted()) {
                throw failure(Outcome.NOT_APPLIED, "interrupted while waiting for a connection");
            }
        });
        LockRequest held = acquire(backend, "held");
        Thread.currentThread().interrupt();
        try {
            assertThat(backend.tryAcquire(request("other"))).isInstanceOf(Acquisition.Granted.class);
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }

        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);

        assertThat(isLocked(0, "held")).isFalse();
    }

    private RedlockBackend threeNodesWithFirst(Interceptor interceptor) {
        List<LockBackend> nodes = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            stores.add(MemoryStore.on(clock));
            nodes.add(InterceptedBackend.withAsyncRequests(stores.get(i), i == 0 ? interceptor : NO_FAULT));
        }
        return open(nodes, Duration.ofMillis(200), clock);
    }

    @Test
    void aLateGrantOfANodeThatIsDownIsReleased() {
        AtomicReference<Interceptor> third = new AtomicReference<>(NO_FAULT);
        interceptors.put(2, (operation, bound) -> requireNonNull(third.get()).before(operation, bound));
        RedlockBackend backend = quorum(3, Duration.ofSeconds(10), LockClock.system());
        CountDownLatch arrives = new CountDownLatch(1);
        third.set((operation, bound) -> {
            if (operation.equals("memory")) {
                hang(); // the first acquisition starts a check, and its answer would show that the node is up
            } else if (operation.equals("join") && arrives.getCount() == 1) {
                arrives.countDown();
                hang();
            } else if (end.getCount() == 1) {
                throw failure(Outcome.NOT_APPLIED, "no connection");
            }
        });
        // the TTL outlasts the last wait, so that only a release can free the node
        LockRequest held = request("held").withTtl(LIMIT.multipliedBy(2)).withAnswerWithin(Duration.ofSeconds(20));
        assertThat(backend.tryAcquire(held)).isInstanceOf(Acquisition.Granted.class);
        eventually("the third node has received the request that hangs", () -> arrives.getCount() == 0);
        LockRequest other = acquire(backend, "other");
        eventually("the node is down", () -> events.contains("down"));
        assertThat(backend.release(other)).isEqualTo(Ownership.HELD);

        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        end.countDown();

        eventually("the late grant has arrived", () -> stores.get(2).size() > 0);
        eventually("the late grant is released", () -> !isLocked(2, "held"));
    }

    @Test
    void theTimeLimitIncludesTheWaitForAThread() {
        List<Duration> bounds = new ArrayList<>();
        List<Runnable> queue = new ArrayList<>();
        LockBackend node = InterceptedBackend.blocking(MemoryStore.on(clock), (operation, bound) -> bounds.add(bound));
        BlockingNodeAdapter requests = new BlockingNodeAdapter(node, new NodeThreads("node", queue::add, clock));

        var _ = requests.join(request("held").withAnswerWithin(Duration.ofMillis(100)), Optional.empty());
        clock.advance(Duration.ofMillis(70));
        queue.forEach(Runnable::run);

        assertThat(bounds).containsExactly(Duration.ofMillis(30));
    }

    @Test
    void aNodeIsProbedAgainAfterTheJvmCouldNotStartAThread() {
        List<String> shortage = new CopyOnWriteArrayList<>();
        LockClock time = new ClockWithExecutors(clock, (name, executor) -> task -> {
            if (!shortage.isEmpty()) {
                throw new OutOfMemoryError("unable to create native thread");
            }
            executor.execute(task);
        });
        RedlockBackend backend = quorum(3, Duration.ofMillis(200), time);
        LockRequest held = acquire(backend, "held");
        stores.get(0).setNetwork(Network.REFUSES);
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        stores.get(0).setNetwork(Network.UP);
        clock.advance(Duration.ofSeconds(1));
        shortage.add("no threads");

        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);

        shortage.clear();
        clock.advance(Duration.ofSeconds(1));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        clock.advance(Duration.ofSeconds(1));
        assertThat(events).containsExactly("down", "up");
    }

    @Test
    void aNodeThatIsDownIsAskedIfTheOthersAreNoMajority() {
        RedlockBackend backend = fiveNodesOfWhichTwoLostTheirData();
        stores.get(4).setNetwork(Network.REFUSES);
        assertThatThrownBy(() -> backend.tryAcquire(request("first"))).isInstanceOf(LockBackendException.class);
        stores.get(4).setNetwork(Network.UP);

        var _ = acquire(backend, "second");
    }

    @Test
    void aReleaseFreesAMajorityOfTheNodesThatCount() {
        RedlockBackend backend = fiveNodesOfWhichTwoLostTheirData();
        LockRequest held = acquire(backend, "released");
        stores.get(4).setNetwork(Network.REFUSES);
        assertThatThrownBy(() -> backend.tryAcquire(request("other"))).isInstanceOf(LockBackendException.class);
        stores.get(4).setNetwork(Network.UP);

        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);

        var _ = acquire(backend, "released");
    }

    @Test
    void aMissingConfirmationIsNoContentionIfTwoNodesDoNotCount() {
        interceptors.put(4, (operation, bound) -> {
            if (operation.equals("confirm")) {
                throw failure(Outcome.UNKNOWN, "the connection was lost");
            }
        });
        RedlockBackend backend = fiveNodesOfWhichTwoLostTheirData();

        assertThatThrownBy(() -> backend.tryAcquire(request("free"))).isInstanceOf(LockBackendException.class);
    }

    @Test
    @Tag("gate")
    void aMissingAnswerThatIsNotNeededIsNoFailure() {
        interceptors.put(2, (operation, bound) -> {
            if (operation.equals("confirm")) {
                stores.get(2).evict("brief");
            }
        });
        interceptors.put(3, (operation, bound) -> {
            if (operation.equals("confirm")) {
                hang();
            }
        });
        RedlockBackend backend = quorum(5, Duration.ofSeconds(1), LockClock.system());
        stores.get(0).setNetwork(Network.REFUSES);
        stores.get(1).setNetwork(Network.REFUSES);

        assertThat(backend.tryAcquire(request("brief").withAnswerWithin(ANSWER_WITHIN)))
                .isInstanceOf(Acquisition.Contended.class);
    }

    private RedlockBackend fiveNodesOfWhichTwoLostTheirData() {
        RedlockBackend backend = quorum(5, Duration.ofMillis(200), clock);
        stores.get(0).restartEmpty();
        stores.get(1).restartEmpty();
        return backend;
    }

    @Test
    void aNodeThatFailsTwiceIsCountedOnce() {
        interceptors.put(0, (operation, bound) -> {
            if (operation.equals("confirm") || operation.equals("release")) {
                throw failure(Outcome.UNKNOWN, "the connection was lost");
            }
        });
        RedlockBackend backend = quorum(3, Duration.ofMillis(200), clock);
        assertThat(MemoryLockBackend.of(stores.get(1)).tryAcquire(request("contended")))
                .isInstanceOf(Acquisition.Granted.class);

        assertThat(backend.tryAcquire(request("contended"))).isInstanceOf(Acquisition.Contended.class);
    }

    @Test
    void aConnectionThatBreaksBeforeTheConfirmationIsNoContention() {
        CountDownLatch confirming = new CountDownLatch(1);
        interceptors.put(0, (operation, bound) -> {
            if (operation.equals("confirm")) {
                confirming.countDown();
                throw failure(Outcome.UNKNOWN, "the connection was lost");
            }
        });
        interceptors.put(1, (operation, bound) -> {
            if (operation.equals("join")) {
                await(confirming);
                throw failure(Outcome.NOT_APPLIED, "no connection");
            }
        });
        RedlockBackend backend = quorum(3, LIMIT, LockClock.system());

        assertThatThrownBy(() -> backend.tryAcquire(request("free")))
                .isInstanceOf(LockBackendException.class)
                .hasMessageContaining("the connection was lost");
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void aFailureHasTheOwnReasonOfANodeThatIsDown() {
        RedlockBackend backend = quorum(3, Duration.ofMillis(200), clock);
        LockRequest held = acquire(backend, "held");
        stores.get(0).setNetwork(Network.REFUSES);
        Inspection inspection = backend.feature(Inspection.class).orElseThrow();
        for (int i = 0; i < 3; i++) {
            assertThat(inspection.list(Optional.empty(), 10, ANSWER_WITHIN).holders())
                    .hasSize(1);
        }
        stores.get(1).evict("held");

        assertThatThrownBy(() -> backend.renew(held))
                .hasMessageContaining("no connection")
                .hasMessageNotContaining("left out");
    }

    @Test
    void differingClocksAreReportedOncePerMinute() {
        RedlockBackend backend = quorum(3, Duration.ofMillis(200), clock);
        stores.get(2).moveClock(Duration.ofMillis(-50));
        LockRequest unused = acquire(backend, "first");
        unused = acquire(backend, "second");
        assertThat(events).containsExactly("clocks PT0.05S");

        clock.advance(Duration.ofMinutes(1));
        unused = acquire(backend, "third");

        assertThat(events).containsExactly("clocks PT0.05S", "clocks PT0.05S");
    }

    /** Nodes 0 and 1 still have the record of a former owner, and nodes 3 and 4, which the holder has, answer late. */
    @Test
    void theRecordsOfAMinorityAreNotReportedAsTheTtlOfTheHolder() {
        for (int node : List.of(3, 4)) {
            interceptors.put(node, hangsIn("join"));
        }
        RedlockBackend backend = quorum(5, Duration.ofSeconds(10), LockClock.system());
        lockNodes(request("orders").withTtl(Duration.ofMinutes(2)), 0, 1);
        lockNodes(request("orders").withTtl(Duration.ofMinutes(1)), 2, 3, 4);

        assertThat(backend.tryAcquire(request("orders"))).isEqualTo(new Acquisition.Contended(Optional.empty()));
    }

    /** Nodes 0 and 1 confirm the token. The first answers to the repeated request come from nodes 1 and 2. */
    @Test
    void aRepeatedRequestWaitsForTheNodesThatConfirmedItsToken() {
        AtomicInteger joinsOfNode0 = new AtomicInteger();
        interceptors.put(0, (operation, bound) -> {
            if (operation.equals("join") && joinsOfNode0.incrementAndGet() == 2) {
                LockSupport.parkNanos(SLOW_ANSWER.toNanos());
            }
        });
        AtomicInteger joinsOfNode2 = new AtomicInteger();
        interceptors.put(2, (operation, bound) -> {
            if (operation.equals("join") && joinsOfNode2.incrementAndGet() == 1) {
                hang();
            }
        });
        RedlockBackend backend = quorum(3, Duration.ofSeconds(10), LockClock.system());
        LockRequest request = request("orders");
        Acquisition first = backend.tryAcquire(request);

        assertThat(first).isInstanceOf(Acquisition.Granted.class).isEqualTo(backend.tryAcquire(request));
    }

    /** The holder has nodes 0 and 1. The first answers come from nodes 1 and 2, which disagree. */
    @Test
    void aRenewalWaitsForTheNodesThatShowAnotherOwner() {
        interceptors.put(0, (operation, bound) -> {
            if (operation.equals("renew")) {
                LockSupport.parkNanos(SLOW_ANSWER.toNanos());
            }
        });
        RedlockBackend backend = quorum(3, Duration.ofSeconds(10), LockClock.system());
        lockNodes(request("orders"), 0, 1);

        assertThat(backend.renew(request("orders"))).isEqualTo(Ownership.OTHER_OWNER);
    }

    /** The holder has nodes 0 and 1. Its successor takes node 2 before the revocation arrives there. */
    @Test
    void aLateRevocationLeavesTheSuccessorAlone() {
        LockRequest successor = request("orders");
        interceptors.put(2, (operation, bound) -> {
            if (operation.startsWith("revoke")) {
                lockNodes(successor, 2);
                events.add("successor");
            }
        });
        RedlockBackend backend = quorum(3, Duration.ofSeconds(10), LockClock.system());
        lockNodes(request("orders"), 0, 1);

        assertThat(backend.feature(Inspection.class).orElseThrow().revoke(successor.name(), LIMIT))
                .isPresent();

        assertThat(events).contains("successor");
        assertThat(MemoryLockBackend.of(stores.get(2)).renew(successor)).isEqualTo(Ownership.HELD);
    }

    /** The holder has nodes 0 and 1. An attempt that is still under way has node 2, and may become the successor. */
    @Test
    void aRevocationFromTheHolderLeavesAnotherOwnerAlone() {
        interceptors.put(0, (operation, bound) -> LockSupport.parkNanos(SLOW_ANSWER.toNanos()));
        RedlockBackend backend = quorum(3, Duration.ofSeconds(10), LockClock.system());
        LockRequest successor = request("orders");
        lockNodes(request("orders"), 0, 1);
        lockNodes(successor, 2);

        assertThat(backend.feature(Inspection.class).orElseThrow().revoke(successor.name(), LIMIT))
                .isPresent();

        assertThat(MemoryLockBackend.of(stores.get(2)).renew(successor)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aLostLeaseIsReleasedOnANodeWhoseRenewalIsLate() {
        interceptors.put(2, hangsIn("renew"));
        RedlockBackend backend = quorum(3, Duration.ofSeconds(10), LockClock.system());
        LockRequest lost = leaseThatIsLeftOnNode(2);

        assertThat(backend.renew(lost)).isEqualTo(Ownership.ABSENT);
        end.countDown();

        eventually("the node is released", () -> !isLocked(2, "lost"));
    }

    /** A search for permits renews many locks with a new owner token, and must not cause a release for each. */
    @Test
    void aLateNodeReceivesReleasesOnlyForTheLostLeasesThatItRenewed() {
        AtomicInteger releases = new AtomicInteger();
        interceptors.put(2, (operation, bound) -> {
            releases.addAndGet(operation.equals("release") ? 1 : 0);
            hangsIn("renewAll").before(operation, bound);
        });
        RedlockBackend backend = quorum(3, Duration.ofSeconds(10), LockClock.system());
        List<LockRequest> batch = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            batch.add(request("never held " + i));
        }
        batch.add(leaseThatIsLeftOnNode(2));

        assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(batch))
                .containsOnly(new RenewResult.Answered(Ownership.ABSENT));
        end.countDown();

        eventually("the node is released", () -> !isLocked(2, "lost"));
        assertThat(releases).hasValue(1);
    }

    /** The TTL outlasts the wait of the test, so that only a release can free the node. */
    private LockRequest leaseThatIsLeftOnNode(int node) {
        LockRequest lost = request("lost").withTtl(LIMIT.multipliedBy(2));
        lockNodes(lost, node);
        return lost;
    }

    private void lockNodes(LockRequest request, int... nodes) {
        for (int node : nodes) {
            assertThat(MemoryLockBackend.of(stores.get(node)).tryAcquire(request))
                    .isInstanceOf(Acquisition.Granted.class);
        }
    }

    private Interceptor hangsIn(String hangingOperation) {
        return (operation, bound) -> {
            if (operation.equals(hangingOperation)) {
                hang();
            }
        };
    }
}
