// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.MongoCluster;
import io.polylock.servers.MongoReplicaSet;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The rows on MongoDB. */
final class MongoRows {

    private static final String SHARDED = "MongoDB, sharded";

    private MongoRows() {}

    static Stream<Row<?>> all() {
        return Stream.concat(shortRows(), longRows());
    }

    /** Each row runs alone. Four replica sets on two cores need half a second for a request, and a writer needs five within its wait. */
    static Stream<Row<?>> shortRows() {
        String setup = "MongoDB";
        Supplier<MongoDeployment> servers = () -> new MongoDeployment("", Traffic.LIGHT);
        return Stream.<Row<?>>of(
                        new Row<>(setup, "`replSetStepDown`", servers, MongoDeployment::stepDown, Expected.noHarm(15)),
                        new Row<>(
                                setup,
                                "rolling restart",
                                servers,
                                MongoDeployment::restartOneByOne,
                                Expected.noHarm(15)),
                        new Row<>(setup, "primary killed", servers, MongoDeployment::killPrimary, Expected.noHarm(20)),
                        new Row<>(
                                "MongoDB, `w=1` in the URL",
                                "primary cut off with one client, connections rejected",
                                () -> new MongoDeployment("&w=1", Traffic.LIGHT),
                                (set, trial) -> set.cutOffPrimary(trial, MongoReplicaSet.Split.REJECTING),
                                Expected.noHarm(20)),
                        lag(5, Expected.noHarm(20)),
                        new Row<>(
                                SHARDED,
                                "the clock of one router jumps ahead by 60 s",
                                MongoClusterDeployment::withShardedCollection,
                                MongoClusterDeployment::advanceClockOfRouter,
                                Expected.noHarm(10)))
                .map(Row::alone);
    }

    static Stream<Row<?>> longRows() {
        Supplier<MongoClusterDeployment> cluster =
                () -> new MongoClusterDeployment(MongoCluster.startWithReplicatedShard());
        return Stream.of(
                new Row<>(
                        "MongoDB, TTL of 60 s",
                        "primary cut off with one client, packets dropped",
                        () -> new MongoDeployment("", new Traffic(Duration.ofSeconds(60), Traffic.LIGHT.slowdown())),
                        (set, trial) -> set.cutOffPrimary(trial, MongoReplicaSet.Split.SILENT),
                        Expected.noHarm(35)),
                lag(40, Expected.noHarm(55)),
                new Row<>(
                                SHARDED,
                                "`replSetStepDown` on a shard",
                                cluster,
                                MongoClusterDeployment::stepDown,
                                Expected.noHarm(15))
                        .alone(),
                new Row<>(
                                SHARDED,
                                "primary of a shard killed",
                                cluster,
                                MongoClusterDeployment::killPrimary,
                                Expected.noHarm(25))
                        .alone());
    }

    private static Row<?> lag(int seconds, Expected expected) {
        return new Row<>(
                        "MongoDB",
                        "both secondaries 4 s behind for " + seconds + " s",
                        () -> new MongoDeployment("", Traffic.LIGHT),
                        (set, trial) -> set.lag(trial, Duration.ofSeconds(seconds)),
                        expected)
                .alone();
    }
}
