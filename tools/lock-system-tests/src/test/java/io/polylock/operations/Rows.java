// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The rows of the test of operations, in the order of the table in docs/development/failovers.md. A row that allows a new Redisson client
 * only 5 s runs alone, because beside other rows that client can need longer to open its connections.
 */
final class Rows {

    private static final String KILLED = "master killed";
    private static final String REPLICA_RESTARTS = "a replica restarts and copies the data";

    private Rows() {}

    static Stream<Row<?>> all() {
        return Stream.of(withReplica(), sentinel(), cluster(), QuorumRows.all(), SqlRows.all(), MongoRows.all())
                .flatMap(rows -> rows);
    }

    static Stream<Row<?>> withReplica() {
        return Stream.of(
                new Row<>(
                        "Master and replica",
                        REPLICA_RESTARTS,
                        ReplicaDeployment::forJedis,
                        ReplicaDeployment::restartReplica,
                        Expected.noHarm(5)),
                new Row<>(
                                "Master and replica, Redisson",
                                REPLICA_RESTARTS,
                                ReplicaDeployment::forRedisson,
                                ReplicaDeployment::restartReplica,
                                Expected.noHarm(5))
                        .alone());
    }

    static Stream<Row<?>> sentinel() {
        return Stream.concat(sentinelThroughJedis(), sentinelThroughRedisson());
    }

    private static Stream<Row<?>> sentinelThroughJedis() {
        Sentinel plain = new Sentinel("Sentinel", () -> SentinelDeployment.forJedis(""));
        Sentinel one = new Sentinel("Sentinel, `replicas=1`", () -> SentinelDeployment.forJedis("?replicas=1"));
        Sentinel all = new Sentinel("Sentinel, `replicas=2`", () -> SentinelDeployment.forJedis("?replicas=2"));
        return Stream.of(
                plain.planned(Expected.noHarm(5).losingGrants(4)),
                plain.paused(Expected.noHarm(10)),
                plain.killed(Expected.noHarm(15).losingGrants(2)),
                plain.cutOff(Expected.noHarm(5).losingGrants(12).andAllOfTheCutOffClient()),
                plain.replicaRestarts(Expected.noHarm(5)),
                one.planned(Expected.noHarm(10).losingGrants(4)),
                one.killed(Expected.noHarm(15).losingReleases(2)),
                one.cutOff(Expected.noHarm(15).losingReleases(2)),
                all.planned(Expected.noHarm(20).losingReleases(4)));
    }

    private static Stream<Row<?>> sentinelThroughRedisson() {
        Sentinel unchecked = new Sentinel(
                "Sentinel, Redisson, `checkLockSyncedSlaves: false`",
                () -> SentinelDeployment.forRedisson("checkLockSyncedSlaves: false\n"));
        Sentinel plain = new Sentinel("Sentinel, Redisson", () -> SentinelDeployment.forRedisson(""));
        Sentinel strict = new Sentinel(
                "Sentinel, Redisson, `min-replicas-to-write 1`",
                () -> SentinelDeployment.forRedisson("").demandingAReplica());
        return Stream.of(
                unchecked.planned(Expected.noHarm(10).losingGrants(8)),
                unchecked.killed(Expected.noHarm(20).losingGrants(2)),
                unchecked.cutOff(Expected.noHarm(10).losingGrants(15).andAllOfTheCutOffClient()),
                plain.planned(Expected.noHarm(10).losingGrants(4)),
                plain.paused(Expected.noHarm(15)),
                plain.killed(Expected.noHarm(20).losingReleases(2)),
                plain.cutOff(Expected.noHarm(15).losingGrants(12)),
                plain.replicaRestarts(Expected.noHarm(5)).alone(),
                strict.cutOff(Expected.noHarm(20).losingReleases(2)));
    }

    /** Creates the rows of one setup with sentinels. */
    private record Sentinel(String setup, Supplier<SentinelDeployment> servers) {

        Row<?> planned(Expected expected) {
            return new Row<>(setup, "`SENTINEL FAILOVER`", servers, SentinelDeployment::failOver, expected);
        }

        Row<?> paused(Expected expected) {
            return new Row<>(
                    setup,
                    "the same after `CLIENT PAUSE`",
                    servers,
                    SentinelDeployment::failOverWithPausedWrites,
                    expected);
        }

        Row<?> killed(Expected expected) {
            return new Row<>(setup, KILLED, servers, SentinelDeployment::killMaster, expected);
        }

        Row<?> replicaRestarts(Expected expected) {
            return new Row<>(setup, REPLICA_RESTARTS, servers, SentinelDeployment::restartReplica, expected);
        }

        Row<?> cutOff(Expected expected) {
            return new Row<>(
                    setup, "master cut off with one client", servers, SentinelDeployment::cutOffMaster, expected);
        }
    }

    static Stream<Row<?>> cluster() {
        return Stream.concat(
                cluster(
                        "Cluster",
                        ClusterDeployment::forJedis,
                        Expected.noHarm(15).losingGrants(2)),
                cluster(
                        "Cluster, Redisson",
                        ClusterDeployment::forRedisson,
                        Expected.noHarm(20).losingReleases(2)));
    }

    private static Stream<Row<?>> cluster(String setup, Supplier<ClusterDeployment> servers, Expected failure) {
        return Stream.of(
                new Row<>(setup, "`CLUSTER FAILOVER`", servers, ClusterDeployment::failOver, Expected.noHarm(10)),
                new Row<>(setup, KILLED, servers, ClusterDeployment::killMaster, failure),
                new Row<>(setup, "master hangs", servers, ClusterDeployment::hangMaster, failure),
                new Row<>(setup, REPLICA_RESTARTS, servers, ClusterDeployment::restartReplica, Expected.noHarm(5))
                        .alone(),
                new Row<>(setup, "resharding", servers, ClusterDeployment::reshard, Expected.noHarm(5)).alone());
    }
}
