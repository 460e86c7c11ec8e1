// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A master, two replicas and three sentinels, and the procedures of the manual of Redis Sentinel. */
final class SentinelDeployment implements Deployment {

    /** The value in the examples of the manual. */
    private static final String DOWN_AFTER_MILLIS = "5000";

    private static final String DEFAULT_FAILOVER_MILLIS = "180000";

    private final RedisSentinels servers = RedisSentinels.start(RedisClients.SERVER_OPTIONS, 2);
    private final RedisClients clients = new RedisClients();
    private final List<Address> separateSentinels = servers.sentinels().stream()
            .map(sentinel -> new Address(sentinel.port()))
            .toList();
    private final String url;
    private final String separateUrl;

    private SentinelDeployment(UrlFormat format) {
        servers.sentinels()
                .forEach(sentinel -> sentinel.ask(
                        "SENTINEL",
                        "SET",
                        RedisSentinels.SERVICE,
                        "down-after-milliseconds",
                        DOWN_AFTER_MILLIS,
                        "failover-timeout",
                        DEFAULT_FAILOVER_MILLIS));
        this.url = format.of(clients, servers.sentinels().stream().map(RedisServer::port), "");
        // with discovery, Redisson would find the sentinels behind the addresses that the procedure closes
        this.separateUrl =
                format.of(clients, separateSentinels.stream().map(Address::port), "  sentinelsDiscovery: false\n");
    }

    private interface UrlFormat {
        String of(RedisClients clients, Stream<Integer> sentinelPorts, String redissonSettings);
    }

    /** Starts the servers for {@code lock-redis-simple}. */
    static SentinelDeployment forJedis() {
        return new SentinelDeployment((_, ports, _) -> "redis+sentinel://" + RedisClients.USER + ":"
                + RedisClients.PASSWORD + "@"
                + ports.map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",")) + "/"
                + RedisSentinels.SERVICE);
    }

    /** Starts the servers for {@code lock-redisson}. */
    static SentinelDeployment forRedisson() {
        return new SentinelDeployment((clients, ports, further) ->
                clients.redissonUrl("sentinelServersConfig:\n  masterName: " + RedisSentinels.SERVICE
                        + "\n  sentinelAddresses: " + RedisClients.addresses(ports) + "\n" + further));
    }

    /** Promotes a replica without telling the master, which accepts writes until the sentinels reconfigure it. */
    void failOver(Trial trial) {
        servers.sentinels().get(0).ask("SENTINEL", "FAILOVER", RedisSentinels.SERVICE);
        var _ = servers.awaitPromotion();
        trial.openClient();
        Eventually.until(Duration.ofSeconds(40), () -> {
            Trial.take(Duration.ofMillis(100));
            return RedisClients.ask(servers.master(), "ROLE").getFirst().equals("slave");
        });
    }

    /** The second replica is stopped before, because its acknowledgements would hide a wait for the first one. */
    void restartReplica(Trial trial) {
        servers.servers().get(2).kill();
        new ReplicaRestart(servers.master(), servers.replica(), "data").run(trial);
    }

    void killMaster(Trial trial) {
        servers.master().kill();
        trial.openClient();
        var _ = servers.awaitPromotion();
    }

    /**
     * Lets the master refuse the sentinels and the replicas, which use the default user. The separate client reaches only the master
     * from then on. The other clients reach all servers. The late one starts before the promotion, because a manager that has never seen
     * the former master does not wait for the leases that only this master has.
     */
    void cutOffMaster(Trial trial) {
        trial.markSeparateClientCutOff();
        separateSentinels.forEach(Address::close);
        servers.master().ask("ACL", "SETUSER", "default", "-@all", "+client");
        servers.master().ask("CLIENT", "KILL", "TYPE", "replica");
        trial.forbidGrantsToSeparateClient();
        trial.openClient();
        var _ = servers.awaitPromotion();
    }

    @Override
    public String url() {
        return url;
    }

    @Override
    public String separateUrl() {
        return separateUrl;
    }

    @Override
    public int clientConnections() {
        return RedisClients.connections(Stream.concat(servers.servers().stream(), servers.sentinels().stream()));
    }

    @Override
    public void close() {
        try (servers;
                clients) {
            separateSentinels.forEach(Address::close);
        }
    }
}
