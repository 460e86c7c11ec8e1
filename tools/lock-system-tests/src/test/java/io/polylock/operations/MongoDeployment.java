// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.MongoReplicaSet;
import java.time.Duration;

/** A MongoDB replica set of three nodes, and the procedures of its manual. */
final class MongoDeployment implements Deployment {

    private final MongoReplicaSet servers = MongoReplicaSet.start();
    private final String options;
    private final Traffic traffic;

    /** Starts the servers for clients with these further options in the URL. */
    MongoDeployment(String options, Traffic traffic) {
        this.options = options;
        this.traffic = traffic;
    }

    void stepDown(Trial trial) {
        trial.openClient();
        servers.stepDown();
    }

    void killPrimary(Trial trial) {
        servers.killPrimary(trial::openClient);
    }

    /** The old primary accepts writes until it steps down, but no other node gets them. */
    void cutOffPrimary(Trial trial, MongoReplicaSet.Split split) {
        trial.markSeparateClientCutOff();
        servers.cutOffPrimary(split, () -> {
            trial.forbidGrantsToSeparateClient();
            trial.openClient();
        });
    }

    /** Each write takes longer than the default timeout of a request. */
    void lag(Trial trial, Duration length) {
        servers.delaySecondaries(Duration.ofSeconds(4));
        trial.openClient();
        Trial.take(length);
        servers.delaySecondaries(Duration.ZERO);
    }

    void restartOneByOne(Trial trial) {
        trial.openClient();
        servers.restartOneByOne();
    }

    @Override
    public String url() {
        return servers.url() + options;
    }

    @Override
    public String separateUrl() {
        return servers.separateUrl() + options;
    }

    @Override
    public Traffic traffic() {
        return traffic;
    }

    @Override
    public int clientConnections() {
        return servers.clientConnections();
    }

    @Override
    public void close() {
        servers.close();
    }
}
