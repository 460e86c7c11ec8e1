// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.LockManager;
import io.polylock.servers.DatabasePair;
import java.time.Duration;

/** A database primary with a synchronous replica behind one address, and the procedures of the manuals on replication. */
final class DatabaseDeployment implements Deployment {

    private final DatabasePair pair;
    private final Address address;
    private final Address separateAddress;
    private final Address addressOfWays;

    DatabaseDeployment(DatabasePair pair) {
        this.pair = pair;
        this.address = new Address(pair.primaryPort());
        this.separateAddress = new Address(pair.primaryPort());
        this.addressOfWays = new Address(pair.primaryPort());
        createTable(url());
    }

    static void createTable(String url) {
        LockManager.open(url + "&polylock.createTable=true").close();
    }

    /** Neither server accepts writes for two seconds. The old primary then still accepts connections and reads. */
    void switchOver(Trial trial) {
        pair.demotePrimary();
        trial.openClient();
        Trial.take(Duration.ofSeconds(2));
        pair.promoteReplica();
        address.moveTo(pair.replicaPort());
        separateAddress.moveTo(pair.replicaPort());
        addressOfWays.moveTo(pair.replicaPort());
    }

    /**
     * The old primary keeps running. The separate client stays there, and so do the open connections of the other clients with the full
     * traffic. The remaining connections are ended, as the manual demands for a pool of the application.
     */
    void promoteWhileCutOff(Trial trial) {
        trial.markSeparateClientCutOff();
        pair.cutOffPrimary();
        trial.openClient();
        Trial.take(Duration.ofSeconds(5));
        pair.promoteReplica();
        address.moveTo(pair.replicaPort());
        addressOfWays.moveTo(pair.replicaPort());
        addressOfWays.breakConnections();
    }

    @Override
    public String url() {
        return pair.urlAt(address.port());
    }

    @Override
    public String separateUrl() {
        return pair.urlAt(separateAddress.port());
    }

    @Override
    public String urlOfWays() {
        return pair.urlAt(addressOfWays.port());
    }

    @Override
    public int clientConnections() {
        return pair.clientSessions();
    }

    @Override
    public void close() {
        try (pair;
                separateAddress;
                addressOfWays) {
            address.close();
        }
    }
}
