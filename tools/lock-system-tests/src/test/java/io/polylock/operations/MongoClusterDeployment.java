// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.MongoCluster;
import java.time.Duration;

/** A sharded MongoDB cluster. The separate client has a router of its own. */
record MongoClusterDeployment(MongoCluster servers) implements Deployment {

    private static final int USUAL_ROUTER = 1;
    private static final int SEPARATE_ROUTER = 0;

    /** Starts two shards, each of which has half of the locks. */
    static MongoClusterDeployment withShardedCollection() {
        MongoCluster servers = MongoCluster.start(2);
        try {
            servers.shardCollection("polylock", "_id");
            return new MongoClusterDeployment(servers);
        } catch (RuntimeException e) {
            servers.close();
            throw e;
        }
    }

    /** By the clock of this router, each lease from the other one has ended. */
    void advanceClockOfRouter(Trial trial) {
        servers.jumpClock(USUAL_ROUTER, Duration.ofMinutes(1));
        trial.openClient();
    }

    void stepDown(Trial trial) {
        trial.openClient();
        servers.replicatedShard().stepDown();
    }

    void killPrimary(Trial trial) {
        servers.replicatedShard().killPrimary(trial::openClient);
    }

    @Override
    public String url() {
        return servers.url(USUAL_ROUTER);
    }

    @Override
    public String separateUrl() {
        return servers.url(SEPARATE_ROUTER);
    }

    @Override
    public Traffic traffic() {
        return Traffic.LIGHT;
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
