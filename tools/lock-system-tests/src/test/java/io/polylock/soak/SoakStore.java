// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.redlock.NodeStatus;
import io.polylock.redlock.RedlockBackend;
import io.polylock.servers.LockServer;
import io.polylock.servers.MongoServer;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisQuorum;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * The servers of a soak test.
 *
 * @param backend the name for the output
 * @param url the URL for the locks
 * @param nodes the servers
 * @param ofServers the faults of servers that the store supports
 * @param ofClients the faults of clients that the store supports
 * @param mayForget returns true if a server may lose its data now
 * @param dataLosses gets the time of each kill that erases copies of leases
 * @param end stops the servers
 */
record SoakStore(
        String backend,
        String url,
        List<ServerControl> nodes,
        List<Fault.Kind> ofServers,
        List<Fault.Kind> ofClients,
        BooleanSupplier mayForget,
        List<Period> dataLosses,
        Runnable end)
        implements AutoCloseable {

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);
    private static final int QUORUM = 3;

    static SoakStore redis() {
        return redis("redis");
    }

    static SoakStore redisson() {
        return redis("redisson");
    }

    /** A server without persistence. Its restart excuses no loss of a lease, because the holders write their leases back. */
    private static SoakStore redis(String scheme) {
        RedisServer server = RedisServer.start();
        return new SoakStore(
                scheme,
                server.url().replaceFirst("redis", scheme),
                List.of(ServerControl.of(server)),
                List.of(Fault.Kind.PAUSE, Fault.Kind.LONG_PAUSE, Fault.Kind.EMPTY_RESTART),
                Fault.OF_CLIENTS,
                () -> true,
                List.of(),
                server::close);
    }

    static SoakStore postgres() {
        PostgresServer server = PostgresServer.start();
        LockBackend.open(BackendUrl.parse(server.url() + "&polylock.createTable=true"))
                .close();
        return persistent("postgresql", server, server.url(), ServerControl.of(server));
    }

    /** Writes each commit to the operating system, so that a kill of the server loses none. */
    static SoakStore mySql() {
        MySqlServer server = MySqlServer.start("innodb-flush-log-at-trx-commit=2");
        LockBackend.open(BackendUrl.parse(server.url() + "&polylock.createTable=true"))
                .close();
        return persistent("mysql", server, server.url(), ServerControl.of(server));
    }

    /** A replica set of one node, which the clients reach through their proxies because the URL asks for a direct connection. */
    static SoakStore mongoDb() {
        MongoServer server = MongoServer.start();
        return persistent("mongodb", server, server.url(), ServerControl.of(server));
    }

    static SoakStore sentinels() {
        RedisSentinels servers = RedisSentinels.start(RedisServerOptions.DEFAULTS);
        return behindSentinels("redis+sentinel", servers.url(), servers);
    }

    static SoakStore sentinelsThroughRedisson(Path directory) {
        RedisSentinels servers = RedisSentinels.start(RedisServerOptions.DEFAULTS);
        String settings = servers.sentinels().stream()
                .map(sentinel -> "\"" + sentinel.url() + "\"")
                .collect(Collectors.joining(
                        ", ",
                        "sentinelServersConfig:\n  masterName: " + RedisSentinels.SERVICE + "\n  sentinelAddresses: [",
                        "]\n"));
        try {
            Path file = Files.writeString(directory.resolve("redisson.yaml"), settings);
            return behindSentinels("redisson+sentinel", "redisson:" + file, servers);
        } catch (IOException e) {
            servers.close();
            throw new UncheckedIOException(e);
        }
    }

    /**
     * A master and a replica. There are no faults of connections, because clients get the address of the master from the sentinels and
     * bypass the proxies.
     */
    private static SoakStore behindSentinels(String backend, String url, RedisSentinels servers) {
        return new SoakStore(
                backend,
                url,
                List.of(new SentinelMaster(servers).node()),
                List.of(Fault.Kind.PAUSE, Fault.Kind.LONG_PAUSE, Fault.Kind.RESTART, Fault.Kind.FAILOVER),
                List.of(Fault.Kind.SUSPENSION, Fault.Kind.DEATH),
                () -> true,
                List.of(),
                servers::close);
    }

    /** A store that keeps its data when it is killed. */
    private static SoakStore persistent(String backend, LockServer server, String url, ServerControl control) {
        return new SoakStore(
                backend,
                url,
                List.of(control),
                Fault.OF_SERVERS,
                Fault.OF_CLIENTS,
                () -> true,
                List.of(),
                server::close);
    }

    /**
     * A quorum with default options, whose servers lose their data when they are killed. After that a server does not count for
     * a minute, and no other server may be killed before.
     */
    static SoakStore quorum() {
        RedisQuorum quorum = RedisQuorum.start(QUORUM);
        String url = quorum.url();
        RedlockBackend status = (RedlockBackend) LockBackend.open(BackendUrl.parse(url));
        List<Period> dataLosses = new CopyOnWriteArrayList<>();
        SoakStore store = new SoakStore(
                "redlock",
                url,
                quorum.servers().stream()
                        .map(server -> ServerControl.of(server).reportingKillsTo(dataLosses::add))
                        .toList(),
                Fault.OF_SERVERS,
                Fault.OF_CLIENTS,
                () -> status.nodes(ANSWER_WITHIN).stream().allMatch(node -> node.state() == NodeStatus.State.UP),
                dataLosses,
                () -> {
                    status.close();
                    quorum.close();
                });
        boolean ready = false;
        try {
            status.initialise(ANSWER_WITHIN);
            ready = true;
            return store;
        } finally {
            if (!ready) {
                store.close();
            }
        }
    }

    @Override
    public void close() {
        end.run();
    }
}
