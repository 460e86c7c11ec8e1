// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.memory.VirtualClock;
import io.polylock.redlock.RedlockOptions.Tokens;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A quorum of {@code memory:} stores, some of which fail. */
class RedlockBackendTest {

    private static final Duration BOUND = Duration.ofSeconds(30);

    private final VirtualClock clock = new VirtualClock();
    private final List<MemoryStore> stores =
            IntStream.range(0, 5).mapToObj(i -> MemoryStore.on(clock)).toList();
    private RedlockBackend backend;

    @BeforeEach
    void open() {
        backend = client();
        backend.initialise(BOUND);
    }

    @AfterEach
    void close() {
        backend.close();
    }

    private RedlockBackend client() {
        return quorumOf(stores.stream().map(MemoryLockBackend::of).toList());
    }

    private RedlockBackend quorumOf(List<MemoryLockBackend> nodes) {
        return RedlockBackend.of(nodes, RedlockOptions.DEFAULTS, clock);
    }

    private static LockRequest request() {
        return new LockRequest(new LockName("orders/42"), OwnerToken.random(), "me", Duration.ofSeconds(30), BOUND);
    }

    private static long token(Acquisition acquisition) {
        assertThat(acquisition).isInstanceOf(Acquisition.Granted.class);
        return ((Acquisition.Granted) acquisition).fencingToken().orElseThrow();
    }

    @Test
    void locksSurviveTheLossOfAMinority() {
        LockRequest first = request();
        long before = token(backend.tryAcquire(first));
        stores.get(0).setNetwork(Network.REFUSES);
        stores.get(3).setNetwork(Network.LOSES_REPLIES);

        assertThat(backend.renew(first)).isEqualTo(Ownership.HELD);
        assertThat(backend.tryAcquire(request())).isInstanceOf(Acquisition.Contended.class);
        assertThat(backend.release(first)).isEqualTo(Ownership.HELD);

        stores.get(0).setNetwork(Network.UP);
        stores.get(3).setNetwork(Network.UP);
        assertThat(token(backend.tryAcquire(request()))).isGreaterThan(before);
    }

    /** A node that lost its data counts again after maxTtl, so no lease may last longer. */
    @Test
    void everyRequestWithATtlIsRefusedAboveMaxTtl() {
        Duration maxTtl = RedlockOptions.DEFAULTS.maxTtl();
        LockRequest held = request();
        LockRequest tooLong = held.withTtl(maxTtl.plusMillis(1));
        token(backend.tryAcquire(held));
        Handover handover = backend.feature(Handover.class).orElseThrow();

        for (Runnable each : List.<Runnable>of(
                () -> backend.tryAcquire(tooLong),
                () -> backend.renew(tooLong),
                () -> handover.handOver(held.owner(), request().withTtl(tooLong.ttl())))) {
            assertThatThrownBy(each::run)
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                    .hasMessageContaining("(maxTtl)");
        }

        assertThat(backend.renew(held.withTtl(maxTtl))).isEqualTo(Ownership.HELD);
        assertThat(backend.release(tooLong)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aBatchRefusesOnlyTheRenewalsAboveMaxTtl() {
        LockRequest held = request();
        LockRequest other = new LockRequest(new LockName("other"), OwnerToken.random(), "me", held.ttl(), BOUND);
        token(backend.tryAcquire(held));
        token(backend.tryAcquire(other));
        LockRequest tooLong = held.withTtl(Duration.ofMinutes(10));
        BatchRenewal batches = backend.feature(BatchRenewal.class).orElseThrow();

        List<RenewResult> results = batches.renewAll(List.of(tooLong, other));

        assertThat(results.get(0))
                .isInstanceOfSatisfying(
                        RenewResult.Failed.class,
                        failed -> assertThat(failed.failure().outcome()).isEqualTo(Outcome.REFUSED));
        assertThat(results.get(1)).isEqualTo(new RenewResult.Answered(Ownership.HELD));
        assertThat(batches.renewAll(List.of(tooLong))).singleElement().isInstanceOf(RenewResult.Failed.class);
        for (MemoryStore store : stores) {
            assertThat(MemoryLockBackend.of(store).tryAcquire(request()))
                    .isInstanceOfSatisfying(
                            Acquisition.Contended.class,
                            contended ->
                                    assertThat(contended.freeIn().orElseThrow()).isLessThanOrEqualTo(held.ttl()));
        }
    }

    @Test
    void anExtensionAboveMaxTtlLeavesTheLeaseAsItWas() throws InterruptedException {
        try (LockManager locks = TestManagers.of(client());
                Lease lease = locks.lock("report").acquire(BOUND)) {
            DistributedLock lock = locks.lock("report");
            Duration tooLong = Duration.ofMinutes(10);

            for (DistributedLock longer : List.of(lock.withTtl(tooLong), lock.withMinHold(tooLong))) {
                assertThatThrownBy(() -> longer.extend(lease)).hasMessageContaining("(maxTtl)");
            }

            assertThat(lease.remaining()).isPositive().isLessThan(Duration.ofSeconds(30));
        }
    }

    @Test
    void withoutAMajorityAnAttemptFailsAndIsGivenBack() {
        for (int i = 0; i < 3; i++) {
            stores.get(i).setNetwork(Network.REFUSES);
        }

        assertThatThrownBy(() -> backend.tryAcquire(request()))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED))
                .hasMessageContaining("needs 3 of 5 nodes")
                .hasMessageContaining("no answer from 3");

        stores.forEach(store -> store.setNetwork(Network.UP));
        assertThat(token(backend.tryAcquire(request()))).isPositive();
    }

    @Test
    void aReleaseIsUnknownIfTheAnswersOfAMajorityAreLost() {
        LockRequest request = request();
        token(backend.tryAcquire(request));
        for (int i = 0; i < 3; i++) {
            stores.get(i).setNetwork(Network.LOSES_REPLIES);
        }

        assertThatThrownBy(() -> backend.release(request))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    void aReleaseOnAMinorityMayHaveFreedTheLock() {
        LockRequest request = request();
        stores.get(0).setNetwork(Network.REFUSES);
        token(backend.tryAcquire(request));
        stores.subList(1, 3).forEach(store -> store.setNetwork(Network.REFUSES));

        assertThatThrownBy(() -> backend.release(request))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));

        stores.forEach(store -> store.setNetwork(Network.UP));
        try (RedlockBackend other = client()) {
            assertThat(token(other.tryAcquire(request()))).isPositive();
        }
    }

    @Test
    void aReleaseThatReachesNoNodeIsNotApplied() {
        LockRequest request = request();
        token(backend.tryAcquire(request));
        stores.forEach(store -> store.setNetwork(Network.REFUSES));

        assertThatThrownBy(() -> backend.release(request))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    }

    @Test
    void aSplitVoteIsContentionAndIsGivenBack() {
        LockRequest[] others = {request(), request()};
        for (int i = 0; i < 3; i++) {
            MemoryLockBackend node = MemoryLockBackend.of(stores.get(i));
            assertThat(node.tryAcquire(others[i % 2])).isInstanceOf(Acquisition.Granted.class);
        }

        assertThat(backend.tryAcquire(request())).isInstanceOf(Acquisition.Contended.class);

        for (int i = 3; i < 5; i++) {
            MemoryLockBackend node = MemoryLockBackend.of(stores.get(i));
            assertThat(node.tryAcquire(request())).as("node %s is free", i).isInstanceOf(Acquisition.Granted.class);
        }
    }

    @Test
    void aRenewalDoesNotCountNodesThatHaveLostTheLease() {
        LockRequest request = request();
        token(backend.tryAcquire(request));
        for (int i = 0; i < 3; i++) {
            stores.get(i).evict("orders/42");
        }

        assertThat(backend.renew(request)).isEqualTo(Ownership.ABSENT);
        assertThat(backend.release(request)).isEqualTo(Ownership.ABSENT);
    }

    /** The giver holds nodes 0, 1 and 2. At the hand-over node 0 is down, and nodes 3 and 4 do not know the giver. */
    @Test
    void aHandOverIsUnknownIfOnlyAMinorityDeniesTheGiver() {
        stores.get(3).setNetwork(Network.REFUSES);
        stores.get(4).setNetwork(Network.REFUSES);
        LockRequest giver = request();
        token(backend.tryAcquire(giver));
        stores.get(3).setNetwork(Network.UP);
        stores.get(4).setNetwork(Network.UP);
        stores.get(0).setNetwork(Network.REFUSES);

        try (RedlockBackend client = client()) {
            Handover handover = client.feature(Handover.class).orElseThrow();
            assertThatThrownBy(() -> handover.handOver(giver.owner(), request()))
                    .isInstanceOf(LockBackendException.class);
        }
    }

    @Test
    void aHandOverWithoutAConfirmedTokenIsUnknown() {
        try (RedlockBackend three = quorumOf(
                stores.subList(0, 3).stream().map(MemoryLockBackend::of).toList())) {
            LockRequest giver = request();
            token(three.tryAcquire(giver));
            stores.get(0).evict("orders/42");
            assertThat(MemoryLockBackend.of(stores.get(0)).tryAcquire(request()))
                    .isInstanceOf(Acquisition.Granted.class);
            stores.get(1).moveClock(Duration.ofSeconds(3)); // so node 2 cannot confirm the token

            Handover handover = three.feature(Handover.class).orElseThrow();
            assertThatThrownBy(() -> handover.handOver(giver.owner(), request()))
                    .isInstanceOf(LockBackendException.class);
        }
    }

    @Test
    void aNodeThatLostItsDataDoesNotCountYet() {
        stores.get(4).restartEmpty();
        stores.get(0).setNetwork(Network.REFUSES);
        assertThat(token(backend.tryAcquire(request()))).isPositive();
        stores.get(1).setNetwork(Network.REFUSES);

        assertThatThrownBy(() -> backend.tryAcquire(
                        new LockRequest(new LockName("other"), OwnerToken.random(), "", Duration.ofSeconds(5), BOUND)))
                .isInstanceOf(LockBackendException.class)
                .hasMessageContaining("new or have lost their data");
        assertThat(backend.nodes(BOUND))
                .map(NodeStatus::state)
                .containsExactly(
                        NodeStatus.State.DOWN,
                        NodeStatus.State.DOWN,
                        NodeStatus.State.UP,
                        NodeStatus.State.UP,
                        NodeStatus.State.QUARANTINED);
        stores.get(0).setNetwork(Network.UP);
        stores.get(1).setNetwork(Network.UP);
        assertThatThrownBy(() -> backend.initialise(BOUND))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("not new");
    }

    @Test
    void aNewQuorumWaitsUntilItIsInitialised() {
        List<MemoryLockBackend> fresh = IntStream.range(0, 3)
                .mapToObj(i -> MemoryLockBackend.of(MemoryStore.on(clock)))
                .toList();
        try (RedlockBackend quorum = quorumOf(fresh)) {
            assertThatThrownBy(() -> quorum.tryAcquire(request())).isInstanceOf(LockBackendException.class);

            quorum.initialise(BOUND);
            quorum.initialise(BOUND);

            assertThat(token(quorum.tryAcquire(request()))).isPositive();
        }
    }

    @Test
    void aStoreThatIsListedTwiceIsRefused() {
        List<MemoryLockBackend> twice = List.of(
                MemoryLockBackend.of(stores.get(0)),
                MemoryLockBackend.of(stores.get(0)),
                MemoryLockBackend.of(stores.get(1)));
        try (RedlockBackend quorum = quorumOf(twice)) {
            assertThatThrownBy(() -> quorum.tryAcquire(request()))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                    .hasMessageContaining("one store");
        }
        assertThat(MemoryLockBackend.of(stores.get(0)).tryAcquire(request()))
                .as("a lock on the store")
                .isInstanceOf(Acquisition.Granted.class);
    }

    @Test
    void aWrongNumberOfNodesIsRefused() {
        for (int size : new int[] {0, 2, 4, 6, 8, 9}) {
            List<MemoryLockBackend> nodes = IntStream.range(0, size)
                    .mapToObj(i -> MemoryLockBackend.create())
                    .toList();
            assertThatThrownBy(() -> RedlockBackend.of(nodes))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("1, 3, 5 or 7 nodes but has " + size);
        }
        MemoryLockBackend one = MemoryLockBackend.create();
        assertThatThrownBy(() -> RedlockBackend.of(List.of(one, one, MemoryLockBackend.create())))
                .hasMessageContaining("twice");
    }

    @Test
    void nodesThatCannotConfirmTokensAreAcceptedWithoutFencingTokens() {
        List<LockBackend> plain = IntStream.range(0, 3)
                .<LockBackend>mapToObj(i -> new BackendWithoutFeatures(MemoryLockBackend.create()))
                .toList();
        assertThatThrownBy(() -> RedlockBackend.of(plain))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("QuorumMember");

        try (RedlockBackend quorum = RedlockBackend.of(plain, RedlockOptions.DEFAULTS.withTokens(Tokens.UNFENCED))) {
            LockRequest request = request();
            assertThat(quorum.feature(Fencing.class)).isEmpty();
            assertThat(quorum.feature(Handover.class)).isEmpty();
            assertThat(quorum.tryAcquire(request)).isEqualTo(new Acquisition.Granted(OptionalLong.empty()));
            assertThat(quorum.tryAcquire(request())).isInstanceOf(Acquisition.Contended.class);
            assertThat(quorum.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aTtlAboveTheMaximumIsRefused() {
        assertThatThrownBy(() -> backend.tryAcquire(request().withTtl(Duration.ofSeconds(61))))
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED))
                .hasMessageContaining("at most 60 s");
    }

    @Test
    void aQuorumMayHaveOneNode() {
        try (RedlockBackend quorum = RedlockBackend.of(List.of(MemoryLockBackend.create()))) {
            quorum.initialise(BOUND);
            LockRequest request = request();
            assertThat(token(quorum.tryAcquire(request))).isPositive();
            assertThat(quorum.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    /** A backend without features. */
    private record BackendWithoutFeatures(LockBackend store) implements LockBackend {

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            return store.tryAcquire(request) instanceof Acquisition.Contended contended
                    ? contended
                    : new Acquisition.Granted(OptionalLong.empty());
        }

        @Override
        public Ownership renew(LockRequest request) {
            return store.renew(request);
        }

        @Override
        public Ownership release(LockRequest request) {
            return store.release(request);
        }

        @Override
        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
            return Optional.empty();
        }

        @Override
        public void close() {
            store.close();
        }
    }
}
