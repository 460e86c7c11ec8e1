// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Options and features of Redis nodes that do not apply to their quorum. The nodes have no replicas. */
@Timeout(120)
class ReplicaOptionsIT {

    private static final Duration BOUND = Duration.ofSeconds(30);

    private static QuorumFixture nodes;

    @BeforeAll
    static void startServers() {
        nodes = QuorumFixture.start(3);
    }

    @AfterAll
    static void stopServers() {
        nodes.close();
    }

    private static LockRequest request(String name) {
        return new LockRequest(new LockName(name), OwnerToken.random(), "test", Duration.ofMinutes(1), BOUND);
    }

    @Test
    void aRenewalDoesNotWaitForReplicas() {
        assertRenews(nodes.url() + "&replicas=1&replicasWithin=50");
        assertRenews("redlock:"
                + IntStream.range(0, 3)
                        .mapToObj(i -> nodes.server(i).url() + "?replicas=1")
                        .collect(Collectors.joining(";"))
                + ";maxSkew=" + BOUND.toMillis() + ";maxTtl=" + QuorumFixture.MAX_TTL.toMillis());
    }

    /** The feature of a node would lock only that node. */
    @Test
    void theQuorumDoesNotPassOnTheAsyncRequestsOfANode() {
        try (LockBackend quorum = LockBackend.open(BackendUrl.parse(nodes.url()))) {
            assertThat(quorum.feature(AsyncRequests.class).orElseThrow().backend())
                    .isSameAs(quorum);
        }
    }

    private static void assertRenews(String url) {
        try (LockBackend quorum = LockBackend.open(BackendUrl.parse(url))) {
            LockRequest held = request("renewed");
            assertThat(quorum.tryAcquire(held)).isInstanceOf(Acquisition.Granted.class);
            assertThat(quorum.renew(held)).isEqualTo(Ownership.HELD);
            assertThat(quorum.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(held)))
                    .containsExactly(new RenewResult.Answered(Ownership.HELD));
            assertThat(quorum.release(held)).isEqualTo(Ownership.HELD);
        }
    }
}
