// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.DatabasePair;
import java.time.Duration;

/** A database primary with a synchronous replica, and a URL that lists both. */
final class TwoHostsDeployment implements Deployment {

    /** Enough for more than the 50 statements after which Connector/J would return to the first host. */
    private static final Duration TWO_PRIMARIES = Duration.ofSeconds(4);

    /** Longer than the 5 s after which an idle manager asks the hosts again. */
    private static final Duration BETWEEN_STEPS = Duration.ofSeconds(7);

    private final DatabasePair pair;
    private String url;

    TwoHostsDeployment(DatabasePair pair) {
        this.pair = pair;
        this.url = pair.urlOfBoth();
        DatabaseDeployment.createTable(url);
    }

    /**
     * The former primary returns writable, and without the newer locks. The clients must stay away from it, also when they reconnect.
     * Later clients get a URL without it, because a new manager cannot know which of two primaries is the right one.
     */
    void failOverAndRestartFormerPrimary(Trial trial) {
        pair.killPrimary();
        pair.promoteReplica();
        trial.openClient();
        trial.awaitGrants();
        Trial.take(BETWEEN_STEPS);
        url = pair.urlAt(pair.replicaPort());
        pair.restartPrimaryAlone();
        Trial.take(TWO_PRIMARIES);
        pair.terminateReplicaConnections();
        Trial.take(TWO_PRIMARIES);
    }

    /** Both servers are stopped in turn, as for a patch. The first one is a replica between the two steps. */
    void failOverAndBack(Trial trial) {
        pair.demotePrimary();
        pair.killPrimary();
        pair.promoteReplica();
        trial.awaitGrants();
        DatabasePair swapped = pair.rejoinPrimary();
        trial.openClient();
        Trial.take(BETWEEN_STEPS);
        swapped.killPrimary();
        swapped.promoteReplica();
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public Traffic traffic() {
        return Traffic.LIGHT;
    }

    @Override
    public int clientConnections() {
        return pair.clientSessions();
    }

    @Override
    public void close() {
        pair.close();
    }
}
