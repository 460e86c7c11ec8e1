// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** A sharded MongoDB cluster with one config server and two routers. {@code mongos} must be beside {@code mongod}. Not thread-safe. */
public final class MongoCluster implements AutoCloseable {

    private static final int ROUTERS = 2;
    private static final String CLIENT = "ordinary-client";

    private final List<MongoServer> servers = new ArrayList<>();
    private final List<MongoServer> routers = new ArrayList<>();
    private final List<MongoMemberProxy> proxies = new ArrayList<>();
    private Optional<MongoReplicaSet> replicatedShard = Optional.empty();

    private MongoCluster() {}

    /**
     * Starts a cluster whose shards have one node each.
     *
     * @throws IllegalStateException if a server does not start
     */
    public static MongoCluster start(int shards) {
        return start(cluster -> IntStream.range(0, shards)
                .forEach(shard -> cluster.addShard(cluster.startNode("shard" + shard, "--shardsvr"))));
    }

    /**
     * Starts a cluster with one {@linkplain #replicatedShard shard of three nodes}.
     *
     * @throws IllegalStateException if a server does not start
     */
    public static MongoCluster startWithReplicatedShard() {
        return start(cluster -> {
            cluster.replicatedShard = Optional.of(MongoReplicaSet.startShard());
            cluster.addShard(
                    MongoAdmin.REPLICA_SET + "/" + cluster.replicatedShard().addresses());
        });
    }

    private static MongoCluster start(Consumer<MongoCluster> addShards) {
        MongoCluster cluster = new MongoCluster();
        try {
            cluster.startRouters();
            addShards.accept(cluster);
            return cluster;
        } catch (RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void startRouters() {
        String config = startNode("config", "--configsvr");
        for (int i = 0; i < ROUTERS; i++) {
            MongoServer router = MongoServer.router(config);
            routers.add(router);
            proxies.add(new MongoMemberProxy(router.port()));
        }
    }

    private String startNode(String replicaSet, String clusterRole) {
        MongoServer node = MongoServer.ofCluster(replicaSet, clusterRole);
        servers.add(node);
        return replicaSet + "/" + node.admin().address();
    }

    private void addShard(String address) {
        routers.getFirst().admin("{addShard: '" + address + "'}");
    }

    /** The URL of the database {@code polylock} through router 0 or 1. It has options, but none that change how the driver works. */
    public String url(int router) {
        return "mongodb://" + proxies.get(router).address() + "/" + MongoAdmin.DATABASE + "?appName=" + CLIENT;
    }

    /** Spreads the collection {@code polylock} of a database over the shards, by the hash of a field. */
    public void shardCollection(String database, String field) {
        routers.getFirst().admin("{enableSharding: '" + database + "'}");
        routers.getFirst().admin("{shardCollection: '" + database + ".polylock', key: {" + field + ": 'hashed'}}");
    }

    /**
     * Moves the wall clock of router 0 or 1.
     *
     * @throws IllegalStateException if there is no C compiler
     */
    public void jumpClock(int router, Duration by) {
        if (!routers.get(router).hasMovableClock()) {
            throw new IllegalStateException("The clock of a router moves only with the C compiler cc, so install one.");
        }
        routers.get(router).lifecycle().jumpClock(by);
    }

    /** The shard of a cluster from {@link #startWithReplicatedShard}. */
    public MongoReplicaSet replicatedShard() {
        return replicatedShard.orElseThrow();
    }

    /** The number of connections that clients with these URLs have open. */
    public int clientConnections() {
        return (int) proxies.stream()
                .flatMap(MongoMemberProxy::greetings)
                .filter(greeting -> greeting.contains(CLIENT))
                .count();
    }

    @Override
    public void close() {
        routers.forEach(MongoServer::close);
        proxies.forEach(MongoMemberProxy::close);
        replicatedShard.ifPresent(MongoReplicaSet::close);
        servers.forEach(MongoServer::close);
    }
}
