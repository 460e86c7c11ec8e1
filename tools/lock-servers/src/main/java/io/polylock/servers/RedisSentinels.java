// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import redis.clients.jedis.exceptions.JedisConnectionException;

/**
 * Starts a real Redis server with a replica for this JVM, on free ports of 127.0.0.1, and three sentinels. When the
 * master is unreachable for two seconds, the sentinels promote the replica. Tests can break each process.
 *
 * <p>The processes end with {@link #close()}, or with the JVM, like every {@link RedisServer}. Every method returns
 * when its effect is complete. Thread-safe.
 */
public final class RedisSentinels implements LockServer {

    /** The name of the master in the sentinels. */
    public static final String SERVICE = "locks";

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int SENTINELS = 3;
    private static final int QUORUM = 2;

    /** With a shorter time, a delay on a busy machine would look like a failed master. */
    private static final int DOWN_AFTER_MILLIS = 2_000;

    private final RedisServer master;
    private final List<RedisServer> replicas;
    private final List<RedisServer> sentinels;

    private RedisSentinels(RedisServer master, List<RedisServer> replicas, List<RedisServer> sentinels) {
        this.master = master;
        this.replicas = List.copyOf(replicas);
        this.sentinels = List.copyOf(sentinels);
    }

    /**
     * Starts a master, a replica and three sentinels.
     *
     * @param options further options of master and replica; the sentinels have no password
     * @throws IllegalStateException if a process does not start
     */
    public static RedisSentinels start(RedisServerOptions options) {
        return start(options, 1);
    }

    /**
     * Starts a master, some replicas and three sentinels.
     *
     * @param options as for {@link #start(RedisServerOptions)}
     * @param replicas the number of replicas, at least 1
     * @throws IllegalStateException if a process does not start
     */
    public static RedisSentinels start(RedisServerOptions options, int replicas) {
        if (replicas < 1) {
            throw new IllegalArgumentException("replicas must be at least 1 but was " + replicas);
        }
        int servers = 1 + replicas;
        List<RedisServer> started = new ArrayList<>();
        boolean complete = false;
        try {
            RedisServerOptions watched = watched(options);
            RedisServer master = RedisServer.start(watched);
            started.add(master);
            while (started.size() < servers) {
                started.add(
                        RedisServer.start(watched.withConfigLine("replicaof " + master.host() + " " + master.port())));
            }
            while (started.size() < servers + SENTINELS) {
                started.add(RedisServer.start(sentinelOf(master)));
            }
            RedisSentinels sentinels =
                    new RedisSentinels(master, started.subList(1, servers), started.subList(servers, started.size()));
            sentinels.awaitComplete();
            master.awaitAcknowledgingReplicas();
            complete = true;
            return sentinels;
        } finally {
            if (!complete) {
                RedisServer.closeAll(started);
            }
        }
    }

    private static RedisServerOptions watched(RedisServerOptions options) {
        return options.password()
                .map(password -> options.withConfigLine("masterauth " + RedisProcess.quoted(password)))
                .orElse(options);
    }

    private static RedisServerOptions sentinelOf(RedisServer master) {
        List<String> lines = new ArrayList<>(List.of(
                "sentinel monitor " + SERVICE + " " + master.host() + " " + master.port() + " " + QUORUM,
                "sentinel down-after-milliseconds " + SERVICE + " " + DOWN_AFTER_MILLIS,
                "sentinel failover-timeout " + SERVICE + " " + LIMIT.toMillis()));
        master.options()
                .password()
                .ifPresent(
                        password -> lines.add("sentinel auth-pass " + SERVICE + " " + RedisProcess.quoted(password)));
        return new RedisServerOptions(Optional.empty(), lines);
    }

    /** The URL {@code redis+sentinel://...}, with the addresses of the sentinels. */
    @Override
    public String url() {
        String first = sentinels.getFirst().host() + ":" + sentinels.getFirst().port();
        String all = sentinels.stream()
                .map(sentinel -> sentinel.host() + ":" + sentinel.port())
                .collect(Collectors.joining(","));
        return master.urlAt(sentinels.getFirst().port())
                        .replace("redis:", "redis+sentinel:")
                        .replace(first, all)
                + "/" + SERVICE;
    }

    /** The server that was the master at the start. */
    public RedisServer master() {
        return master;
    }

    /** The server that was the first replica at the start. */
    public RedisServer replica() {
        return replicas.getFirst();
    }

    /** The master and the replicas. */
    public List<RedisServer> servers() {
        return Stream.concat(Stream.of(master), replicas.stream()).toList();
    }

    /** The sentinels. */
    public List<RedisServer> sentinels() {
        return sentinels;
    }

    /** Makes the replica the master and the master the replica while both run, by a command to a sentinel. */
    public void changePlaces() {
        RedisServer newMaster = isMaster(master) ? replica() : master;
        var _ = sentinels.getFirst().ask("SENTINEL", "FAILOVER", SERVICE).toString();
        awaitMaster(newMaster);
    }

    /** Waits until a server is the master, and all running sentinels know it. */
    public void awaitMaster(RedisServer newMaster) {
        await(newMaster + " is the master", () -> isAgreedMaster(newMaster));
    }

    /** Waits until one of the first replicas is the master and all running sentinels know it, and returns that server. */
    public RedisServer awaitPromotion() {
        List<RedisServer> promoted = new ArrayList<>();
        await(
                "a replica is the master",
                () -> promoted.addAll(
                        replicas.stream().filter(this::isAgreedMaster).toList()));
        return promoted.getFirst();
    }

    private boolean isAgreedMaster(RedisServer server) {
        String port = Integer.toString(server.port());
        return runningSentinels()
                        .allMatch(sentinel -> sentinel.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", SERVICE)
                                .contains(port))
                && isMaster(server);
    }

    /** Waits until the sentinels know each other, and the replicas have copied the data of the master. */
    private void awaitComplete() {
        await(
                "all sentinels know each other",
                () -> replicas.stream().allMatch(replica -> infoContains(replica, "master_link_status:up"))
                        && sentinels.stream()
                                .allMatch(sentinel -> sentinel.ask("INFO", "sentinel").stream()
                                        .flatMap(String::lines)
                                        .anyMatch(line -> line.endsWith(
                                                ",slaves=" + replicas.size() + ",sentinels=" + SENTINELS))));
    }

    @Override
    public void close() {
        RedisServer.closeAll(
                Stream.concat(sentinels.stream(), servers().stream()).toList());
    }

    @Override
    public String toString() {
        return "sentinels of " + master + " and " + replicas;
    }

    private Stream<RedisServer> runningSentinels() {
        return sentinels.stream().filter(RedisServer::isRunning);
    }

    private static boolean isMaster(RedisServer server) {
        return infoContains(server, "role:master");
    }

    private static boolean infoContains(RedisServer server, String line) {
        return server.ask("INFO", "replication").stream().flatMap(String::lines).anyMatch(line::equals);
    }

    private static void await(String what, BooleanSupplier condition) {
        BooleanSupplier conditionWithoutErrors = () -> {
            try {
                return condition.getAsBoolean();
            } catch (IllegalStateException | JedisConnectionException notReady) {
                return false;
            }
        };
        if (!Await.slowlyWithin(LIMIT, conditionWithoutErrors)) {
            throw new IllegalStateException("not within " + LIMIT + ": " + what);
        }
    }
}
