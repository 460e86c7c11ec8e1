// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.RedisServer;
import java.util.function.Function;
import java.util.stream.Stream;

/** A Redis master with one replica, and no sentinels. */
final class ReplicaDeployment implements Deployment {

    private final RedisServer master = RedisServer.start(RedisClients.SERVER_OPTIONS);
    private final RedisServer replica = RedisServer.start(
            RedisClients.SERVER_OPTIONS.withConfigLine("replicaof " + master.host() + " " + master.port()));
    private final RedisClients clients = new RedisClients();
    private final String url;

    private ReplicaDeployment(Function<ReplicaDeployment, String> format) {
        master.awaitAcknowledgingReplicas();
        this.url = format.apply(this);
    }

    static ReplicaDeployment forJedis() {
        return new ReplicaDeployment(pair -> pair.master.url());
    }

    static ReplicaDeployment forRedisson() {
        return new ReplicaDeployment(pair -> pair.clients.redissonUrl("replicatedServersConfig:\n  nodeAddresses: "
                + RedisClients.addresses(Stream.of(pair.master.port(), pair.replica.port())) + "\n"));
    }

    void restartReplica(Trial trial) {
        new ReplicaRestart(master, replica, "data").run(trial);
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
                replica) {
            clients.close();
        }
    }
}
