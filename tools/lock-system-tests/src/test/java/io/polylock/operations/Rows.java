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
        return Stream.of(redis(), QuorumRows.all(), SqlRows.all(), MongoRows.all())
                .flatMap(rows -> rows);
    }

    /** The rows of both Redis backends, which have default options. */
    static Stream<Row<?>> redis() {
        return Stream.of(
                        oneServer("One Redis", "redis"),
                        oneServer("One Redis, Redisson", "redisson"),
                        withReplica(),
                        sentinelThroughJedis(),
                        sentinelThroughRedisson(),
                        cluster("Cluster", ClusterDeployment::forJedis, Expected.noHarm(15)),
                        cluster("Cluster, Redisson", ClusterDeployment::forRedisson, Expected.noHarm(20)))
                .flatMap(rows -> rows);
    }

    /** A snapshot brings back the leases that were released after it, and no client remembers those. */
    private static Stream<Row<?>> oneServer(String setup, String scheme) {
        Supplier<ServerDeployment> server = () -> new ServerDeployment(scheme);
        return Stream.of(
                new Row<>(setup, "restart without data", server, ServerDeployment::restartEmpty, Expected.noHarm(10)),
                new Row<>(
                        setup,
                        "snapshot, and a restart from it 1 s later",
                        server,
                        ServerDeployment::restartFromSnapshot,
                        Expected.noHarm(10).losingReleases(2)));
    }

    private static Stream<Row<?>> withReplica() {
        return Stream.of(
                replicaRestarts("Master and replica", () -> ReplicaDeployment.atOneAddress("redis")),
                addressMoves("Master and replica", "redis"),
                replicaRestarts("Master and replica, Redisson", ReplicaDeployment::withBothNodesInRedisson)
                        .alone(),
                addressMoves("Master and replica, Redisson", "redisson"));
    }

    private static Row<?> replicaRestarts(String setup, Supplier<ReplicaDeployment> servers) {
        return new Row<>(setup, REPLICA_RESTARTS, servers, ReplicaDeployment::restartReplica, Expected.noHarm(5));
    }

    private static Row<?> addressMoves(String setup, String scheme) {
        return new Row<>(
                setup,
                "the URL's address moves to the promoted replica, open connections stay",
                () -> ReplicaDeployment.atOneAddress(scheme),
                ReplicaDeployment::moveAddress,
                Expected.noHarm(10));
    }

    private static Stream<Row<?>> sentinelThroughJedis() {
        Sentinel sentinel = new Sentinel("Sentinel", SentinelDeployment::forJedis);
        return Stream.of(
                sentinel.planned(Expected.noHarm(5)),
                sentinel.killed(Expected.noHarm(15)),
                sentinel.cutOff(Expected.noHarm(15).losingReleases(8)),
                sentinel.replicaRestarts(Expected.noHarm(5)));
    }

    private static Stream<Row<?>> sentinelThroughRedisson() {
        Sentinel sentinel = new Sentinel("Sentinel, Redisson", SentinelDeployment::forRedisson);
        return Stream.of(
                sentinel.planned(Expected.noHarm(10)),
                sentinel.killed(Expected.noHarm(20)),
                sentinel.cutOff(Expected.noHarm(20).losingReleases(8)),
                sentinel.replicaRestarts(Expected.noHarm(5)).alone());
    }

    /** Creates the rows of one setup with sentinels. */
    private record Sentinel(String setup, Supplier<SentinelDeployment> servers) {

        Row<?> planned(Expected expected) {
            return new Row<>(setup, "`SENTINEL FAILOVER`", servers, SentinelDeployment::failOver, expected);
        }

        Row<?> killed(Expected expected) {
            return new Row<>(setup, KILLED, servers, SentinelDeployment::killMaster, expected);
        }

        Row<?> replicaRestarts(Expected expected) {
            return new Row<>(setup, REPLICA_RESTARTS, servers, SentinelDeployment::restartReplica, expected);
        }

        /** Until the sentinels miss the master, they confirm it, and a release counts that no replica has. */
        Row<?> cutOff(Expected expected) {
            return new Row<>(
                    setup, "master cut off with one client", servers, SentinelDeployment::cutOffMaster, expected);
        }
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
