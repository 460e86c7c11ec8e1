// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static io.polylock.redis.internal.cluster.ScriptedCluster.A;
import static io.polylock.redis.internal.cluster.ScriptedCluster.B;
import static io.polylock.redis.internal.cluster.ScriptedCluster.C;
import static io.polylock.redis.internal.cluster.ScriptedCluster.LIMIT;
import static io.polylock.redis.internal.cluster.ScriptedCluster.SLOT;
import static io.polylock.redis.internal.cluster.ScriptedCluster.slots;
import static io.polylock.servers.testing.TestRequests.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.BackendUrl.Host;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How a backend learns the masters of a cluster, in virtual time. */
class ClusterTopologyTest {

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

    /** No address of a removed node thus gets the password. */
    @Test
    void anIdleBackendAsksNoNode() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.clock.advance(Duration.ofMinutes(2));
        assertThat(cluster.queries).isEmpty();
    }

    @Test
    void takesThePromotedReplicaFromAnotherNodeAfterItsMasterWasSuspected() {
        cluster.report(slots("", A, B), A, B, C);
        cluster.connect();
        cluster.report(slots("", B), B, C);
        cluster.topology.suspect(A);
        assertThat(master()).isEqualTo(B);
    }

    private Host master() {
        return cluster.await(() -> cluster.topology.master(SLOT, cluster.threads.deadlineIn(LIMIT)));
    }
}
