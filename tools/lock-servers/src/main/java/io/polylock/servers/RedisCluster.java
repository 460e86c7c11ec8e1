// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.exceptions.JedisConnectionException;

/**
 * Starts a real Redis Cluster for this JVM, on free ports of 127.0.0.1. It has three masters with a third of the slots
 * each, and a replica for each master if needed. Tests can move slots, and break each node. The slots of a broken
 * master are unavailable, and the others still work.
 *
 * <p>The nodes end with {@link #close()}, or with the JVM, like every {@link RedisServer}. Every method returns when
 * its effect is complete. Thread-safe.
 */
public final class RedisCluster implements LockServer {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int MASTERS = 3;
    private static final int SLOTS = 16_384;

    /* With a shorter node timeout, a delay on a busy machine would look like a failed node. */
    private static final List<String> CONFIG = List.of(
            "cluster-enabled yes",
            "cluster-node-timeout 2000",
            "cluster-require-full-coverage no",
            "cluster-replica-validity-factor 0");

    private final List<ClusterNode> masters;
    private final List<ClusterNode> replicas;

    private RedisCluster(List<ClusterNode> masters, List<ClusterNode> replicas) {
        this.masters = List.copyOf(masters);
        this.replicas = List.copyOf(replicas);
    }

    /**
     * Starts three masters.
     *
     * @param options options of each node, in addition to those of a cluster
     * @throws IllegalStateException if the cluster does not start
     */
    public static RedisCluster start(RedisServerOptions options) {
        return start(options, 0);
    }

    /**
     * Starts three masters with a replica each.
     *
     * @param options as for {@link #start}
     * @throws IllegalStateException as for {@link #start}
     */
    public static RedisCluster startWithReplicas(RedisServerOptions options) {
        return start(options, MASTERS);
    }

    private static RedisCluster start(RedisServerOptions options, int replicas) {
        List<ClusterNode> started = new ArrayList<>();
        boolean complete = false;
        try {
            while (started.size() < MASTERS + replicas) {
                started.add(new ClusterNode(RedisServer.start(
                        LocalPort::findFreeWithCompanion, withClusterConfig(options), Optional.empty())));
            }
            RedisCluster cluster =
                    new RedisCluster(started.subList(0, MASTERS), started.subList(MASTERS, started.size()));
            cluster.form();
            complete = true;
            return cluster;
        } finally {
            if (!complete) {
                started.forEach(node -> node.server().close());
            }
        }
    }

    private static RedisServerOptions withClusterConfig(RedisServerOptions options) {
        List<String> lines = new ArrayList<>(CONFIG);
        options.password().ifPresent(password -> lines.add("masterauth " + RedisProcess.quoted(password)));
        lines.addAll(options.configLines());
        return new RedisServerOptions(options.password(), lines, options.user(), Optional.empty());
    }

    /** The URL {@code redis+cluster://...}, with the nodes that were masters at the start. */
    @Override
    public String url() {
        return masters.stream()
                .skip(1)
                .map(node -> "," + node.server().host() + ":" + node.server().port())
                .collect(Collectors.joining(
                        "", masters.getFirst().server().url().replace("redis:", "redis+cluster:"), ""));
    }

    /** The nodes that were masters at the start. */
    public List<RedisServer> masters() {
        return masters.stream().map(ClusterNode::server).toList();
    }

    /** The master that has the slot of a key. */
    public RedisServer ownerOf(String key) {
        return owner(slotOf(key)).server();
    }

    /** A master that does not have the slot of a key. */
    public RedisServer strangerTo(String key) {
        return nonOwner(slotOf(key)).server();
    }

    /** The slot of a key. */
    public int slotOf(String key) {
        return Integer.parseInt(running()
                .findFirst()
                .orElseThrow()
                .ask("CLUSTER", "KEYSLOT", key)
                .getFirst());
    }

    /** Begins to move the slot of a key to another master. */
    public SlotMigration beginMigration(String key) {
        int slot = slotOf(key);
        return SlotMigration.begin(this, slot, owner(slot), nonOwner(slot));
    }

    /**
     * Moves a third of the slots with their keys, one after the other: half of the slots of the first two masters go to the third.
     * The masters must have the slots that they had at the start.
     */
    public void reshard() {
        ClusterNode target = masters.get(MASTERS - 1);
        for (int i = 0; i < MASTERS - 1; i++) {
            ClusterNode source = masters.get(i);
            int first = i * SLOTS / MASTERS;
            try (RedisConnection from = source.server().connect();
                    RedisConnection to = target.server().connect()) {
                for (int slot = first; slot <= first + SLOTS / MASTERS / 2; slot++) {
                    SlotMigration.begin(this, slot, source.through(from), target.through(to))
                            .assignSlot();
                }
            }
        }
        awaitWhole();
    }

    /**
     * The replica of one of the first masters.
     *
     * @throws IllegalStateException if the cluster was started without replicas
     */
    public RedisServer replicaOf(RedisServer master) {
        return replica(master).server();
    }

    /** Makes the replica of a master the new master, without a vote. The old master may be running or not. */
    public void promoteReplicaOf(RedisServer master) {
        replica(master).ask("CLUSTER", "FAILOVER", "TAKEOVER");
        awaitPromotion(master);
    }

    /** Waits until the replica of a master is the new master, and the other running nodes know it. */
    public void awaitPromotion(RedisServer master) {
        ClusterNode newMaster = replica(master);
        String id = newMaster.id();
        await(newMaster + " replaces " + master, () -> all(node -> isOf(master, node) || node.knowsAsMaster(id)));
    }

    /** Waits until all nodes run and report that the cluster is complete. */
    public void awaitWhole() {
        int known = masters.size() + replicas.size();
        await(
                "the cluster is complete",
                () -> running().count() == known
                        && all(node -> node.infoContains("cluster_state:ok")
                                && node.infoContains("cluster_slots_ok:" + SLOTS)
                                && node.infoContains("cluster_known_nodes:" + known)
                                && node.isSynchronised()));
    }

    @Override
    public void close() {
        RedisServer.closeAll(allNodes().map(ClusterNode::server).toList());
    }

    @Override
    public String toString() {
        return "Redis Cluster of " + masters();
    }

    void awaitOwner(int slot, ClusterNode owner) {
        await(
                owner + " has slot " + slot,
                () -> owner.owns(slot) && all(node -> node.equals(owner) || !node.owns(slot)));
    }

    private void form() {
        for (int i = 0; i < masters.size(); i++) {
            ClusterNode master = masters.get(i);
            master.ask("CLUSTER", "SET-CONFIG-EPOCH", Integer.toString(i + 1));
            // names each slot, because ADDSLOTSRANGE needs Redis 7
            IntStream slots = IntStream.range(i * SLOTS / masters.size(), (i + 1) * SLOTS / masters.size());
            master.ask(Stream.concat(Stream.of("CLUSTER", "ADDSLOTS"), slots.mapToObj(Integer::toString))
                    .toArray(String[]::new));
        }
        List<ClusterNode> all = allNodes().toList();
        for (ClusterNode node : all.subList(1, all.size())) {
            RedisServer server = node.server();
            all.getFirst().ask("CLUSTER", "MEET", server.host(), Integer.toString(server.port()));
        }
        for (int i = 0; i < replicas.size(); i++) {
            ClusterNode replica = replicas.get(i);
            String master = masters.get(i).id();
            await(replica + " knows its master", () -> replica.knowsAsMaster(master));
            replica.ask("CLUSTER", "REPLICATE", master);
        }
        awaitWhole();
    }

    private ClusterNode owner(int slot) {
        return find("owner of slot " + slot, node -> node.owns(slot));
    }

    private ClusterNode nonOwner(int slot) {
        return find("running master without slot " + slot, node -> node.isMaster() && !node.owns(slot));
    }

    private ClusterNode find(String what, Predicate<ClusterNode> wanted) {
        return running()
                .filter(wanted)
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("there is no " + what + " in " + this));
    }

    private ClusterNode replica(RedisServer master) {
        int position = masters().indexOf(master);
        if (position < 0 || replicas.isEmpty()) {
            throw new IllegalStateException(master + " was not started with a replica");
        }
        return replicas.get(position);
    }

    private Stream<ClusterNode> allNodes() {
        return Stream.concat(masters.stream(), replicas.stream());
    }

    private Stream<ClusterNode> running() {
        return allNodes().filter(node -> node.server().isRunning());
    }

    private boolean all(Predicate<ClusterNode> condition) {
        try {
            return running().allMatch(condition);
        } catch (IllegalStateException | JedisConnectionException notReady) {
            return false;
        }
    }

    private static boolean isOf(RedisServer server, ClusterNode node) {
        return node.server().equals(server);
    }

    private static void await(String what, BooleanSupplier condition) {
        if (!Await.slowlyWithin(LIMIT, condition)) {
            throw new IllegalStateException("not within " + LIMIT + ": " + what);
        }
    }
}
