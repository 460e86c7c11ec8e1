// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static io.polylock.redis.internal.cluster.ScriptedCluster.A;
import static io.polylock.redis.internal.cluster.ScriptedCluster.B;
import static io.polylock.redis.internal.cluster.ScriptedCluster.C;
import static io.polylock.redis.internal.cluster.ScriptedCluster.LIMIT;
import static io.polylock.redis.internal.cluster.ScriptedCluster.SLOT;
import static io.polylock.redis.internal.cluster.ScriptedCluster.slots;
import static io.polylock.servers.testing.TestRequests.failure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.redissupport.internal.Slots;
import io.polylock.spi.BackendUrl.Host;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How a backend learns the masters of a cluster, in virtual time. */
class ClusterTopologyTest {

    /** Much longer than the 20 s for which a node must fail, because the backend chooses among the masters at random. */
    private static final Duration UNTIL_REMOVAL = Duration.ofSeconds(90);

    private static final Host D = new Host("d", OptionalInt.of(1));

    private final ScriptedCluster cluster = new ScriptedCluster();

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void aSilentNodeLeavesTimeForTheOthers() {
        cluster.silence(A);

        assertThat(master()).isEqualTo(A);

        assertThat(cluster.queries).containsExactly(A, B);
        assertThat(cluster.millis()).isEqualTo(500);
    }

    @Test
    void aRequestIsNotAppliedIfNoNodeHasEverAnswered() {
        cluster.silence(A, B, C);

        assertThat(failure(this::master).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void keepsTheKnownMasterIfNoNodeAnswersAndAsksTheSuspectedOneLast() {
        cluster.connect();
        cluster.silence(A, B, C);
        cluster.topology.suspect(A);

        assertThat(cluster.await(
                        () -> cluster.topology.master(SLOT, cluster.threads.deadlineIn(Duration.ofMillis(400)))))
                .isEqualTo(A);

        assertThat(cluster.queries).containsExactly(B, C, A);
    }

    @Test
    void followsAnotherClusterOnlyIfMostHostsOfTheUrlReportIt() {
        cluster.connect();
        cluster.report(slots("other", B), B);
        cluster.topology.suspect(A);
        assertThat(master()).isEqualTo(A);

        cluster.clock.advance(Duration.ofMillis(100));
        cluster.report(slots("other", B), C);
        cluster.topology.suspect(A);
        assertThat(master()).isEqualTo(B);
    }

    @Test
    void findsAReplicaThatReportsItsPromotionWithinASecond() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.report(slots("", B), B);

        cluster.clock.advance(Duration.ofSeconds(1));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(B);
    }

    @Test
    void doesNotBelieveAReplicaThatNamesAnotherMaster() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.report(slots("", C, B), B);

        cluster.clock.advance(Duration.ofSeconds(3));

        assertThat(cluster.queries).filteredOn(B::equals).hasSizeGreaterThanOrEqualTo(3);
        assertThat(cluster.topology.knownMaster(SLOT)).contains(A);
    }

    @Test
    void asksTheMasterForANewReplicaAndThenTheReplica() {
        cluster.connect();
        cluster.report(slots("", A, B), A, B, C);

        cluster.clock.advance(Duration.ofSeconds(2));

        assertThat(cluster.queries).containsExactly(A, B);
    }

    @Test
    void stopsAskingTheOnlyReplicaAfterItsRemoval() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();

        cluster.report(slots("", A), A);
        cluster.report(slots("other", B), B);

        assertThat(queriesAfterAWhile()).containsOnly(A);
    }

    @Test
    void findsThePromotionOfAReplicaThatItsMasterCallsFailed() {
        cluster.members = node -> "a\nb";

        assertThat(masterAfterAFailedReplicaIsPromoted()).contains(B);
    }

    @Test
    void findsThatPromotionAlsoIfTheUserMayNotListTheNodes() {
        cluster.members = node -> {
            throw ScriptedCluster.error("NOPERM this user has no permissions to run the 'cluster|nodes' command");
        };

        assertThat(masterAfterAFailedReplicaIsPromoted()).contains(B);
    }

    private Optional<Host> masterAfterAFailedReplicaIsPromoted() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.report(slots("", A), A);
        cluster.silence(B);
        cluster.clock.advance(Duration.ofMinutes(1));

        cluster.report(slots("", B), B);
        cluster.clock.advance(Duration.ofSeconds(4));
        return cluster.topology.knownMaster(SLOT);
    }

    @Test
    void trustsAMasterThatANodeWithoutConnectionToItCallsFailed() {
        cluster.members = node -> "a\nb\nc";
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.report(slots("", C, B), B);

        cluster.clock.advance(Duration.ofSeconds(3));

        assertThat(cluster.topology.trustedMaster(SLOT)).contains(A);
    }

    @Test
    void stopsAskingAReplicaWhoseAddressTheClusterHasDropped() {
        cluster.members = node -> "a a:1@2 myself,master\nb :0@0 slave,fail,noaddr a";
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();

        cluster.report(slots("", A), A);
        cluster.silence(B);

        assertThat(queriesAfterAWhile()).containsOnly(A);
    }

    @Test
    void stopsAskingTheFormerAddressOfAReplica() {
        cluster.members = node -> "a\nb";
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();

        cluster.report(List.of(List.of(0L, Slots.COUNT - 1L, node(A, A), node(C, B))), A, C);
        cluster.silence(B);

        assertThat(queriesAfterAWhile()).containsOnly(C);
    }

    @Test
    void keepsAskingTheNewAddressOfAReplicaThatItsMasterListsAtTheFormerOne() {
        cluster.members = node -> "a\nb\nc";
        cluster.report(withSecondMaster(A, B), A, B, C);
        cluster.connect();
        List<Object> second = List.of(0L, 0L, node(C, C));
        cluster.report(List.of(List.of(1L, Slots.COUNT - 1L, node(A, A), node(D, B)), second), C, D);
        cluster.silence(B);
        cluster.clock.advance(Duration.ofSeconds(30));
        cluster.report(List.of(List.of(1L, Slots.COUNT - 1L, node(D, B)), second), C);
        cluster.silence(D);
        cluster.clock.advance(Duration.ofSeconds(30));

        cluster.report(List.of(List.of(1L, Slots.COUNT - 1L, node(D, B)), second), D);
        cluster.clock.advance(Duration.ofSeconds(4));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(D);
    }

    @Test
    void trustsAMasterThatAnotherNodeHasForgotten() {
        cluster.members = node -> node.equals(A) ? "a\nb\nc" : "b\nc";
        cluster.report(withSecondMaster(A, B), A, B, C);
        cluster.connect();

        cluster.report(withSecondMaster(D, B), B, C);
        cluster.clock.advance(Duration.ofSeconds(30));

        assertThat(cluster.topology.trustedMaster(SLOT)).contains(A);
    }

    /** A further read of the slots could accept those of a node that is cut off, and would drop a failed replica. */
    @Test
    void readsNoSlotsAfterAnOutageThatNoRequestHasSeen() {
        cluster.members = node -> node.equals(B) ? "b\nc" : "a\nb\nc";
        cluster.report(withSecondMaster(A, B), A, B, C);
        cluster.connect();

        cluster.report(withSecondMaster(D, B), B);
        cluster.silence(A);
        cluster.clock.advance(Duration.ofMinutes(1));

        assertThat(cluster.topology.trustedMaster(SLOT)).contains(A);
    }

    @Test
    void doesNotReturnToAFormerMasterThatAnOutdatedNodeListsAsAReplica() {
        cluster.members = node -> "a\nb\nc\nd";
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();

        cluster.report(slots("", D, B, C), B);
        cluster.report(slots("", C), C);
        cluster.clock.advance(Duration.ofSeconds(5));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(A);
    }

    @Test
    void findsThePromotionOfAReplicaThatHasRejoinedAfterAShardWasAdded() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.report(withSecondMaster(A), A);
        cluster.silence(B);
        cluster.clock.advance(UNTIL_REMOVAL);
        cluster.report(withSecondMaster(A, B), A, B);
        cluster.clock.advance(Duration.ofSeconds(2));

        cluster.report(withSecondMaster(B), B);
        cluster.clock.advance(Duration.ofSeconds(2));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(B);
    }

    /** For a minute after CLUSTER FORGET, only the node through which a replica has joined again lists it. */
    @Test
    void findsThePromotionOfARemovedReplicaThatOnlyOneMasterListsAgain() {
        List<Object> second = List.of(0L, 0L, node(C, C), node(D, D));
        cluster.report(List.of(List.of(1L, Slots.COUNT - 1L, node(A, A), node(B, B)), second), A, B, C, D);
        cluster.connect();
        cluster.report(List.of(List.of(1L, Slots.COUNT - 1L, node(A, A)), second), A, C, D);
        cluster.members = node -> "a\nc\nd";
        cluster.silence(B);
        cluster.clock.advance(Duration.ofSeconds(30));
        cluster.report(List.of(List.of(1L, Slots.COUNT - 1L, node(A, A), node(B, B)), second), B, C);
        cluster.clock.advance(Duration.ofSeconds(2));

        cluster.report(List.of(List.of(1L, Slots.COUNT - 1L, node(B, B)), second), B, C);
        cluster.clock.advance(Duration.ofSeconds(2));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(B);
    }

    @Test
    void doesNotFollowAnotherClusterThatHasTwoOfItsFormerReplicas() {
        cluster.report(slots("", A, B, C), A, B, C);
        cluster.connect();

        cluster.report(List.of(List.of(0L, Slots.COUNT - 1L, node(B, D), node(C, C))), B, C);
        cluster.clock.advance(Duration.ofSeconds(4));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(A);
    }

    @Test
    void asksASuspectedMasterForANewReplica() {
        cluster.connect();
        cluster.topology.suspect(A);
        cluster.report(slots("", A, B), A, B, C);

        cluster.clock.advance(Duration.ofSeconds(2));

        assertThat(cluster.topology.knownSlots().replicas()).containsExactly(B);
    }

    @Test
    void doesNotFollowAnotherClusterAtTheAddressesOfOneShard() {
        cluster.report(withSecondMaster(A, B), A, B, C);
        cluster.connect();
        cluster.report(slots("other", A, B), A, B);
        cluster.silence(C);
        cluster.clock.advance(Duration.ofSeconds(2));

        cluster.report(slots("other", B, A), A, B);
        cluster.clock.advance(Duration.ofSeconds(2));

        assertThat(cluster.topology.knownMaster(0)).contains(C);
    }

    @Test
    void anIdleBackendSendsNothingToAMasterThatHasLeft() {
        cluster.report(withSecondMaster(A), A, B, C);
        cluster.connect();

        cluster.report(slots("", C), B, C);
        cluster.silence(A);

        assertThat(queriesAfterAWhile()).containsOnly(C);
        assertThat(master()).isEqualTo(C);
        assertThat(cluster.queries).doesNotContain(A);
    }

    @Test
    void staysWithASilentMasterWhileAHostOfTheUrlServesAnotherCluster() {
        cluster.connect();

        cluster.report(slots("other", B), B, C);
        cluster.silence(A);

        assertThat(queriesAfterAWhile()).containsOnly(A);
        assertThat(cluster.topology.trustedMaster(SLOT)).contains(A);
    }

    /** The new replica may take over before any other node lists it. */
    @Test
    void findsThePromotionOfAReplicaThatWasReplacedAtItsAddress() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.report(slots("", A), A);
        cluster.silence(B);
        cluster.clock.advance(Duration.ofSeconds(10));
        cluster.report(List.of(List.of(0L, Slots.COUNT - 1L, node(A, A), node(B, D))), B);
        cluster.clock.advance(Duration.ofSeconds(4));

        cluster.report(List.of(List.of(0L, Slots.COUNT - 1L, node(B, D))), B);
        cluster.clock.advance(Duration.ofSeconds(2));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(B);
    }

    @Test
    void keepsAskingAReplicaThatAnotherNodeCallsAMaster() {
        cluster.report(slots("", A, B, C), A, B, C);
        cluster.connect();
        cluster.report(slots("", B, C), A, C);
        cluster.silence(B);
        cluster.clock.advance(Duration.ofSeconds(3));

        cluster.report(slots("", B, C), B);
        cluster.clock.advance(Duration.ofSeconds(4));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(B);
    }

    @Test
    void findsThePromotionOfAReplicaThatOnlyItsMasterHasForgotten() {
        cluster.members = node -> node.equals(A) ? "a\nc" : "a\nb\nc";
        cluster.report(withSecondMaster(A, B), A, B, C);
        cluster.connect();
        cluster.report(withSecondMaster(A), A, C);
        cluster.silence(B);
        cluster.clock.advance(Duration.ofMinutes(1));

        cluster.report(withSecondMaster(B), B);
        cluster.clock.advance(Duration.ofSeconds(4));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(B);
    }

    /** The reply to CLUSTER SLOTS in which {@code C} has the first slot. */
    private static Object withSecondMaster(Host... masterAndReplicas) {
        return List.of(((List<?>) slots("", masterAndReplicas)).get(0), List.of(0L, 0L, node(C, C)));
    }

    /** A node in the reply to CLUSTER SLOTS. Its id is the name of its first address. */
    private static List<Object> node(Host address, Host firstAddress) {
        return List.of(address.name().getBytes(UTF_8), 1L, firstAddress.name().getBytes(UTF_8));
    }

    @Test
    void aSilentMasterDoesNotDelayAPromotionWhileAnotherReplicaIsRemoved() {
        cluster.members = node -> {
            if (node.equals(A)) {
                cluster.threads.await(new CompletableFuture<>(), LIMIT);
                throw ScriptedCluster.noAnswer();
            }
            return "a\nb";
        };
        cluster.report(slots("", A, B, C), A, B, C);
        cluster.connect();
        cluster.report(slots("", A, B), B);
        cluster.silence(A, C);
        cluster.clock.advance(Duration.ofSeconds(1));

        cluster.report(slots("", B), B);
        cluster.clock.advance(Duration.ofSeconds(1));

        assertThat(cluster.topology.knownMaster(SLOT)).contains(B);
    }

    /** A master that is cut off could list a former master as a replica. */
    @Test
    void asksNoMasterWhileEnoughReplicasAnswer() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();

        assertThat(queriesAfterAWhile()).containsOnly(B);
    }

    private List<Host> queriesAfterAWhile() {
        cluster.clock.advance(UNTIL_REMOVAL);
        cluster.queries.clear();
        cluster.clock.advance(Duration.ofSeconds(10));
        return List.copyOf(cluster.queries);
    }

    private Host master() {
        return cluster.await(() -> cluster.topology.master(SLOT, cluster.threads.deadlineIn(LIMIT)));
    }
}
