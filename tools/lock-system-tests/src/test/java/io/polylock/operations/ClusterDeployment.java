// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import java.time.Duration;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Three masters with a replica each, and the procedures of the manual of Redis Cluster. */
final class ClusterDeployment implements Deployment {

    /** The node timeout is that in the examples of the manual. */
    private final RedisCluster cluster =
            RedisCluster.startWithReplicas(RedisClients.SERVER_OPTIONS.withConfigLine("cluster-node-timeout 5000"));

    private final RedisServer master = cluster.masters().get(0);
    private final RedisClients clients = new RedisClients();
    private final String url;

    private ClusterDeployment(BiFunction<RedisCluster, RedisClients, String> format) {
        cluster.masters().forEach(RedisServer::awaitAcknowledgingReplicas);
        this.url = format.apply(cluster, clients);
    }

    static ClusterDeployment forJedis() {
        return new ClusterDeployment((cluster, clients) -> cluster.url());
    }

    static ClusterDeployment forRedisson() {
        return new ClusterDeployment(
                (cluster, clients) -> clients.redissonUrl("clusterServersConfig:\n  nodeAddresses: "
                        + RedisClients.addresses(cluster.masters().stream().map(RedisServer::port)) + "\n"));
    }

    void failOver(Trial trial) {
        cluster.replicaOf(master).ask("CLUSTER", "FAILOVER");
        trial.openClient();
        cluster.awaitPromotion(master);
    }

    void killMaster(Trial trial) {
        master.kill();
        trial.openClient();
        cluster.awaitPromotion(master);
    }

    /** The master continues some seconds after its replica has replaced it, and first answers the requests that it had received. */
    void hangMaster(Trial trial) {
        master.pause();
        trial.openClient();
        cluster.awaitPromotion(master);
        Trial.take(Duration.ofSeconds(8));
        master.resume();
    }

    void restartReplica(Trial trial) {
        RedisServer owner = cluster.ownerOf("data");
        new ReplicaRestart(owner, cluster.replicaOf(owner), "data").run(trial);
    }

    void reshard(Trial trial) {
        trial.openClient();
        cluster.reshard();
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public int clientConnections() {
        return RedisClients.connections(
                cluster.masters().stream().flatMap(each -> Stream.of(each, cluster.replicaOf(each))));
    }

    @Override
    public void close() {
        try (clients) {
            cluster.close();
        }
    }
}
