// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A lease takes the nodes on which its lock is free, so that it survives the next failure. */
class RegainTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    @AutoClose
    private final VirtualQuorum quorum = new VirtualQuorum(3);

    private final RedlockBackend client = quorum.open();

    private Ownership renew(LockRequest lease) throws Exception {
        return quorum.run(() -> client.renew(lease));
    }

    @Test
    void aLeaseOutlivesTheReplacementOfAllNodes() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        BatchRenewal batches = client.feature(BatchRenewal.class).orElseThrow();

        for (int node = 0; node < 3; node++) {
            quorum.store(node).restartEmpty();
            assertThat(renew(lease)).isEqualTo(Ownership.HELD);
        }
        for (int node = 0; node < 3; node++) {
            quorum.store(node).restartEmpty();
            assertThat(batches.renewAll(List.of(lease))).containsExactly(new RenewResult.Answered(Ownership.HELD));
        }

        assertThat(quorum.nodesWith("job")).containsExactly(0, 1, 2);
    }

    @Test
    void aNewLeaseTakesTheNodeOfACompetitorAndDoesNotLastLonger() throws Exception {
        LockRequest competitor = VirtualQuorum.request("job");
        assertThat(quorum.node(2).tryAcquire(competitor)).isInstanceOf(Acquisition.Granted.class);
        var _ = quorum.acquire(client, "job");
        quorum.clock.advance(SECOND);
        assertThat(quorum.node(2).release(competitor)).isEqualTo(Ownership.HELD);

        quorum.clock.advance(SECOND);
        assertThat(quorum.nodesWith("job")).containsExactly(0, 1, 2);

        quorum.clock.advance(VirtualQuorum.TTL.minus(SECOND.multipliedBy(2)));
        assertThat(quorum.nodesWith("job")).isEmpty();
    }

    @Test
    void leasesTakeANodeAsSoonAsItReturns() throws Exception {
        quorum.store(2).setNetwork(Network.REFUSES);
        LockRequest renewed = quorum.acquire(client, "renewed");
        quorum.clock.advance(VirtualQuorum.TTL.minus(SECOND));
        assertThat(renew(renewed)).isEqualTo(Ownership.HELD);
        var _ = quorum.acquire(client, "new");
        quorum.clock.advance(SECOND.multipliedBy(5));

        quorum.store(2).setNetwork(Network.UP);
        quorum.clock.advance(SECOND.multipliedBy(2));

        assertThat(quorum.nodesWith("renewed")).containsExactly(0, 1, 2);
        assertThat(quorum.nodesWith("new")).containsExactly(0, 1, 2);
    }

    @Test
    void aRenewalWithoutAMajorityTakesNoNode() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.store(0).evict("job");
        quorum.store(1).setNetwork(Network.REFUSES);
        quorum.requests.clear();

        assertThatThrownBy(() -> client.renew(lease)).isInstanceOf(LockBackendException.class);

        assertThat(quorum.requests).doesNotContain("join 0");
    }

    /** The lease loses node 1 and another owner holds nodes 1 and 2, while the join to node 2 is under way. */
    @Test
    void aLateJoinDoesNotBringALeaseBackAfterItsSuccessor() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.store(2).evict("job");
        quorum.delay(2, SECOND, "join");
        assertThat(renew(lease)).isEqualTo(Ownership.HELD);
        quorum.store(1).evict("job");
        quorum.delay(2, Duration.ZERO, "join");
        RedlockBackend other = quorum.open();
        LockRequest successor = quorum.acquire(other, "job");
        assertThat(quorum.run(() -> other.release(successor))).isEqualTo(Ownership.HELD);
        quorum.delay(2, VirtualQuorum.NEVER, "release");
        quorum.clock.advance(SECOND);
        assertThat(quorum.nodesWith("job")).containsExactly(0, 2);

        assertThat(renew(lease)).isEqualTo(Ownership.ABSENT);
    }

    /** Node 0 is all that keeps another owner out while the holder does not know of its loss. */
    @Test
    void aLossThatOnlyTheBackgroundHasSeenFreesOnlyTheRegainedNode() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.store(2).evict("job");
        quorum.delay(2, SECOND, "join");
        assertThat(renew(lease)).isEqualTo(Ownership.HELD);

        quorum.store(1).restartEmpty();
        quorum.clock.advance(SECOND);

        assertThat(quorum.nodesWith("job")).containsExactly(0);
    }

    /** A release of node 2 that is repeated later would leave the last renewal with node 0 alone. */
    @Test
    void aRegainedNodeIsNotReleasedWhileTheLeaseCanGoOn() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.store(2).evict("job");
        quorum.delay(2, SECOND, "join");
        assertThat(renew(lease)).isEqualTo(Ownership.HELD);
        quorum.delay(2, Duration.ZERO, "join");
        quorum.delay(2, VirtualQuorum.NEVER, "release");
        quorum.delay(1, VirtualQuorum.NEVER, "renew");
        quorum.clock.advance(Duration.ofMillis(3_500));
        quorum.delay(1, Duration.ZERO, "renew");
        quorum.delay(2, SECOND, "release");
        assertThat(renew(lease)).isEqualTo(Ownership.HELD);
        quorum.clock.advance(SECOND.multipliedBy(2));
        quorum.delay(1, VirtualQuorum.NEVER, "renew");
        assertThat(renew(lease)).isEqualTo(Ownership.HELD);

        quorum.clock.advance(VirtualQuorum.TTL.minus(SECOND));

        RedlockBackend other = quorum.open();
        assertThat(quorum.run(() -> other.tryAcquire(VirtualQuorum.request("job"))))
                .isInstanceOf(Acquisition.Contended.class);
    }

    /** The release of node 2 may arrive at any time, so the lease must not go on, although a late join has put it on node 1 again. */
    @Test
    void aLeaseIsLostOnceARegainedNodeIsReleased() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.store(2).evict("job");
        quorum.delay(2, SECOND, "join");
        assertThat(renew(lease)).isEqualTo(Ownership.HELD);
        quorum.store(1).evict("job");
        quorum.clock.advance(SECOND);
        assertThat(quorum.node(1).tryAcquire(lease)).isInstanceOf(Acquisition.Granted.class);

        assertThat(renew(lease)).isEqualTo(Ownership.ABSENT);
        assertThat(quorum.nodesWith("job")).isEmpty();
    }

    @Test
    void aLateAnswerToARenewalLeavesNoLockAfterTheRelease() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.delay(2, SECOND, "renew");
        assertThat(renew(lease)).isEqualTo(Ownership.HELD);

        assertThat(quorum.run(() -> client.release(lease))).isEqualTo(Ownership.HELD);
        quorum.requests.clear();
        quorum.clock.advance(SECOND.multipliedBy(3));

        assertThat(quorum.requests).doesNotContain("join 2");
        assertThat(quorum.nodesWith("job")).isEmpty();
    }
}
