// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.MongoReplicaSet;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The rows on MongoDB. */
final class MongoRows {

    private MongoRows() {}

    static Stream<Row<?>> all() {
        return Stream.concat(ofTheGate(), outsideTheGate());
    }

    static Stream<Row<?>> ofTheGate() {
        String setup = "MongoDB";
        Supplier<MongoDeployment> servers = () -> new MongoDeployment("", Traffic.LIGHT);
        return Stream.of(
                new Row<>(setup, "`replSetStepDown`", servers, MongoDeployment::stepDown, Expected.noHarm(15)),
                new Row<>(setup, "rolling restart", servers, MongoDeployment::restartOneByOne, Expected.noHarm(15)),
                new Row<>(setup, "primary killed", servers, MongoDeployment::killPrimary, Expected.noHarm(20)),
                new Row<>(
                        "MongoDB, `w=1` in the URL",
                        "primary cut off with one client, connections rejected",
                        () -> new MongoDeployment("&w=1", Traffic.LIGHT),
                        (set, trial) -> set.cutOffPrimary(trial, MongoReplicaSet.Split.REJECTING),
                        Expected.noHarm(20)));
    }

    static Stream<Row<?>> outsideTheGate() {
        return Stream.of(new Row<>(
                "MongoDB, TTL of 60 s",
                "primary cut off with one client, packets dropped",
                () -> new MongoDeployment("", new Traffic(Duration.ofSeconds(60), Traffic.LIGHT.slowdown())),
                (set, trial) -> set.cutOffPrimary(trial, MongoReplicaSet.Split.SILENT),
                Expected.noHarm(35)));
    }
}
