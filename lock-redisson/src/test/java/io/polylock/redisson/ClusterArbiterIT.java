// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Confirmation.assertUnconfirmed;
import static io.polylock.redisson.Confirmation.grantElsewhere;
import static io.polylock.redisson.Confirmation.introduce;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** A master of a cluster that has lost its replica counts only if most masters still take it for one. */
@Tag("failover")
@Timeout(120)
class ClusterArbiterIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final RedisCluster cluster = RedisCluster.startWithReplicas(RedisServerOptions.DEFAULTS);
    private final RedisServer master = cluster.ownerOf("a");
    private final RedisServer replica = cluster.replicaOf(master);
    private final LockRequest held = fresh("{a}held");
    private RedissonClient client;
    private LockBackend backend;

    @BeforeEach
    void connect() {
        master.awaitAcknowledgingReplicas();
        client = clientOf(master);
        backend = RedissonLockBackend.of(client);
        grantElsewhere(client, held);
        introduce(backend, "{a}first");
    }

    private static RedissonClient clientOf(RedisServer node) {
        Config config = new Config().setNettyThreads(2);
        config.useClusterServers()
                .addNodeAddress(node.url())
                .setScanInterval(600_000) // keeps the owner of the slot
                .setMasterConnectionMinimumIdleSize(1)
                .setSlaveConnectionMinimumIdleSize(1);
        return Redisson.create(config);
    }

    @AfterEach
    void stop() {
        backend.close();
        client.shutdown();
        cluster.close();
    }

    /** The master has forgotten its replica, so it does not learn of the promotion, as if it were cut off. */
    @Test
    void aMasterThatWasReplacedWithoutKnowingItGrantsNothing() {
        master.ask("CLUSTER", "FORGET", replica.ask("CLUSTER", "MYID").getFirst());

        cluster.promoteReplicaOf(master);

        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.tryAcquire(fresh("{a}wanted")));
        assertUnconfirmed(Outcome.NOT_APPLIED, () -> backend.tryAcquire(fresh("{a}second")));
        assertUnconfirmed(Outcome.NOT_APPLIED, () -> backend.renew(held));
        assertThat(master.ask("ROLE")).startsWith("master");
        assertThat(master.ask("EXISTS", "{a}second")).containsExactly("0");
        assertThat(replica.ask("EXISTS", "{a}held")).containsExactly("1");
    }

    @Test
    void aMasterWhoseReplicaDiesGoesOnAlthoughAnotherMasterIsSilent() {
        RedisServer other = cluster.strangerTo("a");
        cluster.replicaOf(other).kill();
        other.pause();

        replica.kill();

        token(backend.tryAcquire(fresh("{a}wanted")));
        contended(backend.tryAcquire(fresh("{a}wanted")));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aMasterWithoutReplicaNeedsAMajorityAndGoesOnWhenThatIsBack() {
        cluster.masters().stream()
                .filter(each -> !each.equals(master))
                .forEach(each -> each.ask("ACL", "SETUSER", "default", "-cluster"));
        replica.kill();
        until(LIMIT, () -> master.ask("INFO", "replication").getFirst().contains("connected_slaves:0"));

        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.renew(held));

        cluster.masters().forEach(each -> each.ask("ACL", "SETUSER", "default", "+cluster"));
        assertThat(answered(() -> backend.renew(held))).isEqualTo(Ownership.HELD);
    }
}
