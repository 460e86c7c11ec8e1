// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A minority that is slow or away delays no call and keeps no released lock. A slow majority is waited for. */
class SlowNodesTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration NODE_DEADLINE = RedlockOptions.DEFAULTS.nodeDeadline();

    @AutoClose
    private final VirtualQuorum quorum = new VirtualQuorum(3);

    private final RedlockBackend client = quorum.open();

    private Duration timeOfALock(String name) throws Exception {
        LockRequest request = VirtualQuorum.request(name);
        return quorum.timeOf(() -> {
            assertThat(client.tryAcquire(request)).isInstanceOf(Acquisition.Granted.class);
            return assertThat(client.release(request)).isEqualTo(Ownership.HELD);
        });
    }

    private void takeNode(int node, String name) {
        assertThat(quorum.node(node).tryAcquire(VirtualQuorum.request(name))).isInstanceOf(Acquisition.Granted.class);
    }

    /** Returns a lease that node 1 has lost, while node 0 has it and counts as down. */
    private LockRequest leaseThatNeedsANodeWhichIsDown() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.fill(0);
        var _ = quorum.acquire(client, "other");
        quorum.repair(0);
        quorum.store(1).evict("job");
        return lease;
    }

    @Test
    void aNodeThatIsDownIsAskedIfARenewalDependsOnIt() throws Exception {
        LockRequest lease = leaseThatNeedsANodeWhichIsDown();

        assertThat(quorum.run(() -> client.renew(lease))).isEqualTo(Ownership.HELD);
    }

    @Test
    void aNodeThatIsDownIsAskedIfAReleaseDependsOnIt() throws Exception {
        LockRequest lease = leaseThatNeedsANodeWhichIsDown();

        assertThat(quorum.run(() -> client.release(lease))).isEqualTo(Ownership.HELD);
    }

    @Test
    void aNodeThatIsDownIsAskedIfAHandOverDependsOnIt() throws Exception {
        LockRequest lease = leaseThatNeedsANodeWhichIsDown();
        Handover handover = client.feature(Handover.class).orElseThrow();

        assertThat(quorum.run(() -> handover.handOver(lease.owner(), VirtualQuorum.request("job"))))
                .isInstanceOf(Acquisition.Granted.class);
    }

    @Test
    void aNodeThatIsDownIsAskedIfAnInspectionDependsOnIt() throws Exception {
        LockRequest lease = leaseThatNeedsANodeWhichIsDown();
        Inspection inspection = client.feature(Inspection.class).orElseThrow();

        assertThat(quorum.run(() -> inspection.inspect(lease.name(), SECOND))).isPresent();
    }

    @Test
    void aNodeThatIsDownDelaysARenewalOnlyForTheNodeDeadline() throws Exception {
        LockRequest lease = leaseThatNeedsANodeWhichIsDown();
        quorum.store(0).setNetwork(Network.REFUSES);
        quorum.delay(0, VirtualQuorum.NEVER);

        assertThat(quorum.timeOf(() -> assertThatThrownBy(() -> client.renew(lease))))
                .isEqualTo(NODE_DEADLINE);
    }

    @ParameterizedTest
    @ValueSource(ints = {10, 100, 100_000})
    void aSlowNodeDelaysOnlyTheFirstCallAndKeepsNoLock(int millis) throws Exception {
        quorum.delay(2, Duration.ofMillis(millis));

        assertThat(timeOfALock("first")).isLessThanOrEqualTo(Duration.ofMillis(50));
        for (int i = 0; i < 20; i++) {
            assertThat(timeOfALock("next " + i)).isZero();
        }

        quorum.clock.advance(SECOND);
        IntStream.range(0, 20)
                .forEach(i -> assertThat(quorum.nodesWith("next " + i)).isEmpty());
    }

    @Test
    void aReleaseDoesNotOvertakeItsJoin() throws Exception {
        quorum.delay(2, SECOND, "join");

        var _ = timeOfALock("job");
        quorum.clock.advance(SECOND);

        assertThat(quorum.nodesWith("job")).isEmpty();
    }

    @Test
    void aCallWaitsForANodeThatIsLateOnlyOnce() throws Exception {
        quorum.delay(2, Duration.ofMillis(20), "release");

        var _ = timeOfALock("job");

        assertThat(quorum.nodesWith("job")).isEmpty();
    }

    @Test
    void aMajorityMayTakeLongerThanTheNodeDeadline() throws Exception {
        IntStream.range(0, 3).forEach(node -> quorum.delay(node, NODE_DEADLINE.multipliedBy(3)));

        assertThat(timeOfALock("job")).isEqualTo(NODE_DEADLINE.multipliedBy(9));
    }

    @Test
    void aRenewalWaitsForTheDecidingNodeUntilItsTimeLimit() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.store(0).evict("job");
        quorum.delay(2, VirtualQuorum.LIMIT.minusMillis(1), "renew");

        assertThat(quorum.run(() -> client.renew(lease))).isEqualTo(Ownership.HELD);
    }

    @Test
    void splitVotesWaitForASilentNodeUntilTheNodeDeadline() throws Exception {
        var _ = quorum.acquire(client, "starts the first check");
        quorum.clock.advance(SECOND);
        takeNode(0, "job");
        quorum.delay(2, VirtualQuorum.NEVER);

        Duration time = quorum.timeOf(() ->
                assertThat(client.tryAcquire(VirtualQuorum.request("job"))).isInstanceOf(Acquisition.Contended.class));

        assertThat(time).isEqualTo(NODE_DEADLINE);
    }

    @Test
    void aNodeThatAnswersOtherRequestsIsNotSilent() throws Exception {
        LockRequest other = quorum.acquire(client, "other");
        takeNode(0, "job");
        quorum.delay(2, SECOND, "join");

        CompletionStage<Acquisition> attempt =
                client.feature(AsyncRequests.class).orElseThrow().tryAcquire(VirtualQuorum.request("job"));
        for (int i = 0; i < 10; i++) {
            assertThat(client.renew(other)).isEqualTo(Ownership.HELD);
            quorum.clock.advance(SECOND.dividedBy(10));
        }

        assertThat(attempt.toCompletableFuture()).isCompletedWithValueMatching(Acquisition.Granted.class::isInstance);
    }

    @Test
    void aLateVoteReplacesANodeThatHangsBeforeItsConfirmation() throws Exception {
        quorum.delay(2, Duration.ofMillis(100));
        quorum.delay(0, VirtualQuorum.NEVER, "confirm");

        Duration time = quorum.timeOf(() ->
                assertThat(client.tryAcquire(VirtualQuorum.request("job"))).isInstanceOf(Acquisition.Granted.class));

        assertThat(time).isLessThan(SECOND);
    }

    @Test
    void aSlowConfirmationIsAwaitedWhenAnotherOneFails() throws Exception {
        quorum.delay(2, Duration.ofMillis(100));
        quorum.delay(1, Duration.ofMillis(100), "confirm");
        CompletionStage<Acquisition> attempt =
                client.feature(AsyncRequests.class).orElseThrow().tryAcquire(VirtualQuorum.request("job"));

        quorum.store(0).setNetwork(Network.REFUSES);
        quorum.clock.advance(SECOND);

        assertThat(attempt.toCompletableFuture()).isCompletedWithValueMatching(Acquisition.Granted.class::isInstance);
    }

    @Test
    void anAttemptIsUnknownIfAMajorityMayKeepItsLock() {
        quorum.delay(0, Duration.ofMillis(1), "confirm");
        IntStream.of(1, 2).forEach(node -> quorum.delay(node, VirtualQuorum.NEVER, "confirm", "release"));
        CompletionStage<Acquisition> attempt =
                client.feature(AsyncRequests.class).orElseThrow().tryAcquire(VirtualQuorum.request("job"));

        quorum.store(0).evict("job");
        quorum.clock.advance(VirtualQuorum.LIMIT);

        assertThatThrownBy(() -> attempt.toCompletableFuture().getNow(new Acquisition.Contended(Optional.empty())))
                .cause()
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }

    @Test
    void aFailedAttemptAwaitsItsReleaseWhileAMajorityMayKeepTheLock() {
        IntStream.range(0, 3).forEach(node -> {
            quorum.delay(node, Duration.ofMillis(1), "confirm");
            quorum.delay(node, Duration.ofMillis(500), "release");
        });
        CompletionStage<Acquisition> attempt =
                client.feature(AsyncRequests.class).orElseThrow().tryAcquire(VirtualQuorum.request("job"));

        IntStream.of(0, 1).forEach(node -> quorum.store(node).evict("job"));
        quorum.clock.advance(SECOND);

        assertThat(attempt.toCompletableFuture()).isCompletedWithValueMatching(Acquisition.Contended.class::isInstance);
        assertThat(quorum.nodesWith("job")).isEmpty();
    }

    @Test
    void aMissedReleaseIsRepeatedWithEnoughTime() throws Exception {
        LockRequest lease = quorum.acquire(client, "job");
        quorum.delay(2, Duration.ofMillis(100));

        assertThat(quorum.run(() -> client.release(lease.withAnswerWithin(Duration.ofMillis(80)))))
                .isEqualTo(Ownership.HELD);
        quorum.clock.advance(SECOND);

        assertThat(quorum.nodesWith("job")).isEmpty();
    }

    @Test
    void theLostReleaseOfAFailedAttemptIsNotRepeatedAfterItsOwnerHasAskedAgain() throws Exception {
        LockRequest other = VirtualQuorum.request("job");
        IntStream.of(0, 1)
                .forEach(node ->
                        assertThat(quorum.node(node).tryAcquire(other)).isInstanceOf(Acquisition.Granted.class));
        quorum.delay(2, VirtualQuorum.NEVER, "release");
        LockRequest request = VirtualQuorum.request("job");
        assertThat(quorum.run(() -> client.tryAcquire(request))).isInstanceOf(Acquisition.Contended.class);
        IntStream.of(0, 1).forEach(node -> quorum.store(node).evict("job"));
        quorum.delay(2, Duration.ZERO);

        assertThat(quorum.run(() -> client.tryAcquire(request))).isInstanceOf(Acquisition.Granted.class);
        quorum.clock.advance(SECOND.multipliedBy(5));

        assertThat(quorum.nodesWith("job")).containsExactly(0, 1, 2);
    }

    @Test
    void aNodeThatHasRefusedGetsOnlyTheReleasesThatItNeeds() throws Exception {
        LockRequest before = quorum.acquire(client, "before");
        quorum.refuse(0);
        var _ = timeOfALock("meanwhile");
        assertThat(client.release(before)).isEqualTo(Ownership.HELD);
        quorum.requests.clear();
        quorum.clock.advance(SECOND.multipliedBy(5));

        quorum.repair(0);
        quorum.clock.advance(SECOND);

        assertThat(quorum.nodesWith("before")).isEmpty();
        assertThat(quorum.requests).containsOnlyOnce("release 0");
    }

    @Test
    void aNodeThatWasDownIsAskedAtOnceWhenAnotherFails() throws Exception {
        quorum.store(0).setNetwork(Network.REFUSES);
        var _ = timeOfALock("first");
        quorum.store(0).setNetwork(Network.UP);
        quorum.store(1).setNetwork(Network.REFUSES);

        assertThat(timeOfALock("second")).isZero();
    }

    @Test
    void aNodeThatReturnsGetsOnlyTheReleasesThatItNeeds() throws Exception {
        LockRequest before = quorum.acquire(client, "before");
        LockRequest expired = quorum.acquire(client, "expired");
        quorum.store(0).setNetwork(Network.REFUSES);
        assertThat(client.release(expired.withTtl(SECOND))).isEqualTo(Ownership.HELD);
        var _ = timeOfALock("meanwhile");
        assertThat(client.release(before)).isEqualTo(Ownership.HELD);
        quorum.clock.advance(SECOND.multipliedBy(5));
        quorum.requests.clear();

        quorum.store(0).setNetwork(Network.UP);
        quorum.clock.advance(SECOND);

        assertThat(quorum.nodesWith("before")).isEmpty();
        assertThat(quorum.requests).containsOnlyOnce("release 0");
    }

    @Test
    void aHandOverFreesTheGiverOnANodeThatWasDown() throws Exception {
        LockRequest giver = quorum.acquire(client, "job");
        quorum.store(0).setNetwork(Network.REFUSES);
        LockRequest heir = VirtualQuorum.request("job");
        assertThat(client.feature(Handover.class).orElseThrow().handOver(giver.owner(), heir))
                .isInstanceOf(Acquisition.Granted.class);

        quorum.store(0).setNetwork(Network.UP);
        quorum.clock.advance(SECOND);

        assertThat(quorum.node(0).renew(giver)).isNotEqualTo(Ownership.HELD);
    }
}
