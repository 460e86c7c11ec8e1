// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.GaleraCluster;
import io.polylock.servers.MySqlCluster;
import java.time.Duration;

/** A Galera cluster, and a URL that lists its nodes. The clients begin on the first one. */
final class GaleraDeployment implements Deployment {

    /** The default of {@code evs.suspect_timeout} and a second. */
    private static final Duration DETECTION = Duration.ofSeconds(6);

    private final GaleraCluster cluster = GaleraCluster.start();

    GaleraDeployment() {
        DatabaseDeployment.createTable(url());
    }

    /** The node accepts connections until the end. Its commits wait at first, and then it refuses statements. */
    void cutOffNodeInUse(Trial trial) {
        cluster.cutOff(0);
        Trial.take(DETECTION);
        trial.openClient();
    }

    /** A client that starts after the first restart uses another node than the running ones. */
    void restartOneByOne(Trial trial) {
        cluster.restart(0);
        trial.openClient();
        for (int node = 1; node < MySqlCluster.SIZE; node++) {
            trial.awaitGrants();
            cluster.restart(node);
        }
    }

    @Override
    public String url() {
        return cluster.url();
    }

    @Override
    public Traffic traffic() {
        return Traffic.LIGHT;
    }

    @Override
    public int clientConnections() {
        return cluster.clientSessions();
    }

    @Override
    public void close() {
        cluster.close();
    }
}
