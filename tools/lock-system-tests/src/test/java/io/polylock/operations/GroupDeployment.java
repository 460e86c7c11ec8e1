// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.ReplicationGroup;

/** MySQL Group Replication, and a URL that lists its members. The first one is the primary. */
final class GroupDeployment implements Deployment {

    private final ReplicationGroup group = ReplicationGroup.start();
    private final Traffic traffic;

    GroupDeployment(Traffic traffic) {
        this.traffic = traffic;
        DatabaseDeployment.createTable(url());
    }

    /** The clients must pass over the second host, which stays read-only. */
    void switchOver(Trial trial) {
        group.switchOverTo(2);
        trial.openClient();
    }

    /** The old primary accepts statements until the end, and never finishes their commits. It comes first in the URL of a new client. */
    void cutOffPrimary(Trial trial) {
        group.cutOff(0);
        group.awaitSuccessorOf(0);
        trial.openClient();
    }

    void killPrimary(Trial trial) {
        group.nodes().get(0).kill();
        trial.openClient();
        group.awaitSuccessorOf(0);
    }

    @Override
    public String url() {
        return group.url();
    }

    @Override
    public Traffic traffic() {
        return traffic;
    }

    @Override
    public int clientConnections() {
        return group.clientSessions();
    }

    @Override
    public void close() {
        group.close();
    }
}
