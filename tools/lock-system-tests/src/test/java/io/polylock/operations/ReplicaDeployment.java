// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.RedisServer;
import java.time.Duration;
import java.util.function.Function;
import java.util.stream.Stream;

/** A Redis master with one replica, and no sentinels. */
final class ReplicaDeployment implements Deployment {

    private static final Duration OBSERVATION = Duration.ofSeconds(5);

    private final RedisServer master = RedisServer.start(RedisClients.SERVER_OPTIONS);
    private final RedisServer replica = RedisServer.start(
            RedisClients.SERVER_OPTIONS.withConfigLine("replicaof " + master.host() + " " + master.port()));
    private final Address address = new Address(master.port());
    private final RedisClients clients = new RedisClients();
    private final String url;

    private ReplicaDeployment(Function<ReplicaDeployment, String> format) {
        master.awaitAcknowledgingReplicas();
        this.url = format.apply(this);
    }

    /** The clients know only an address that leads to the master, as with a managed service. */
    static ReplicaDeployment atOneAddress(String scheme) {
        return new ReplicaDeployment(pair -> RedisClients.url(scheme, pair.address.port()));
    }

    static ReplicaDeployment withBothNodesInRedisson() {
        return new ReplicaDeployment(pair -> pair.clients.redissonUrl("replicatedServersConfig:\n  nodeAddresses: "
                + RedisClients.addresses(Stream.of(pair.master.port(), pair.replica.port())) + "\n"));
    }

    void restartReplica(Trial trial) {
        new ReplicaRestart(master, replica, "data").run(trial);
    }

    /** The former master is not told, and goes on accepting writes on the connections that are open. */
    void moveAddress(Trial trial) {
        replica.ask("REPLICAOF", "NO", "ONE");
        address.moveTo(replica.port());
        trial.openClient();
        Trial.take(OBSERVATION);
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public int clientConnections() {
        return RedisClients.connections(Stream.of(master, replica));
    }

    @Override
    public void close() {
        try (master;
                replica;
                address) {
            clients.close();
        }
    }
}
