// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.servers.RedisFaults;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.QuorumMember;
import io.polylock.tck.FaultInjector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.Transaction;

/**
 * Redis servers that form a new quorum, and faults that are injected into all of them at the same time. The first servers may
 * have a permanent {@link NodeFault}; the other faults, except an exhausted pool, are not injected into them.
 */
final class QuorumFixture implements FaultInjector, AutoCloseable {

    /** The longest TTL that a rule of the test kit uses. */
    static final Duration MAX_TTL = Duration.ofDays(365);

    /** Rules put clocks back by minutes. */
    static final RedlockOptions OPTIONS =
            RedlockOptions.DEFAULTS.withMaxTtl(MAX_TTL).withMaxSkew(Duration.ofHours(1));

    /** Only such a node counts at once after a restart. */
    private static final RedisServerOptions DURABLE = RedisServerOptions.DEFAULTS.withConfigLine("appendfsync always");

    private static final Duration BOUND = Duration.ofSeconds(5);

    private final List<RedisServer> servers;
    private final List<FaultInjector> faults;
    private final NodeFault nodeFault;

    private QuorumFixture(List<RedisServer> servers, NodeFault nodeFault) {
        this.servers = servers;
        this.nodeFault = nodeFault;
        this.faults = servers.subList(nodeFault.count(), servers.size()).stream()
                .map(server -> RedisFaults.on(server, new RedisNodeFixture()))
                .toList();
    }

    /** Starts servers and initialises their quorum. */
    static QuorumFixture start(int count) {
        return start(count, NodeFault.NONE);
    }

    /** Starts servers of which the first ones have a permanent fault. */
    static QuorumFixture start(int count, NodeFault nodeFault) {
        List<RedisServer> servers = new ArrayList<>();
        boolean started = false;
        try {
            for (int i = 0; i < count; i++) {
                servers.add(RedisFaults.serverWith(DURABLE));
            }
            QuorumFixture quorum = new QuorumFixture(List.copyOf(servers), nodeFault);
            vouch(servers);
            nodeFault.begin(servers);
            started = true;
            return quorum;
        } finally {
            if (!started) {
                servers.forEach(RedisServer::close);
            }
        }
    }

    /** A quorum without servers. */
    static LockBackend unreachable() {
        return LockBackend.open(
                BackendUrl.parse("redlock://127.0.0.1:1,127.0.0.1:2,127.0.0.1:3,127.0.0.1:4,127.0.0.1:5"));
    }

    RedisServer server(int number) {
        return servers.get(number);
    }

    RedlockBackend open() {
        return open(OPTIONS);
    }

    RedlockBackend open(RedlockOptions options) {
        return RedlockBackend.of(nodes(), options);
    }

    List<LockBackend> nodes() {
        return nodes(servers);
    }

    private static List<LockBackend> nodes(List<RedisServer> servers) {
        return servers.stream()
                .map(server -> LockBackend.open(BackendUrl.parse(server.url())))
                .toList();
    }

    String url() {
        return "redlock://"
                + servers.stream()
                        .map(server -> server.host() + ":" + server.port())
                        .collect(Collectors.joining(","))
                + "?maxTtl=" + MAX_TTL.toMillis() + "&maxSkew=3600000";
    }

    /** Injects faults into one of the servers without a permanent fault. */
    FaultInjector faults(int number) {
        return faults.get(number);
    }

    /** Makes the votes of nodes count that have lost their data. Otherwise a rule would have to wait for the longest TTL. */
    private void initialise() {
        vouch(servers.subList(nodeFault.count(), servers.size()));
    }

    private static void vouch(List<RedisServer> servers) {
        for (RedisServer server : servers) {
            try (LockBackend node = LockBackend.open(BackendUrl.parse(server.url()))) {
                var _ = node.feature(QuorumMember.class).orElseThrow().vouch(BOUND);
            }
        }
    }

    @Override
    public void pause() {
        faults.forEach(FaultInjector::pause);
    }

    @Override
    public void resume() {
        faults.forEach(FaultInjector::resume);
    }

    @Override
    public void kill() {
        faults.forEach(FaultInjector::kill);
    }

    @Override
    public void restart() {
        faults.forEach(FaultInjector::restart);
    }

    /** Kills all nodes first, because a renewed lease outlives the restart of one after the other. */
    @Override
    public void restartEmpty() {
        kill();
        faults.forEach(FaultInjector::restartEmpty);
        initialise();
    }

    /** An emptied node accepts no write until all are empty, because a renewed lease would regain it. */
    @Override
    public void forget() {
        onHealthyServers(redis -> {
            try (Transaction both = redis.multi()) {
                both.sendCommand(Command.FLUSHALL, "SYNC");
                both.sendCommand(Command.CLIENT, "PAUSE", "60000", "WRITE");
                both.exec();
            }
        });
        onHealthyServers(Jedis::clientUnpause);
        initialise();
    }

    private void onHealthyServers(Consumer<Jedis> commands) {
        for (RedisServer server : servers.subList(nodeFault.count(), servers.size())) {
            try (Jedis redis = new Jedis(server.host(), server.port(), Math.toIntExact(BOUND.toMillis()))) {
                commands.accept(redis);
            }
        }
    }

    @Override
    public void jumpClock(Duration offset) {
        faults.forEach(each -> each.jumpClock(offset));
    }

    @Override
    public void age(LockName name, Duration by) {
        faults.forEach(each -> each.age(name, by));
    }

    @Override
    public List<Intervention> foreignValues() {
        return onAllNodes(FaultInjector::foreignValues);
    }

    @Override
    public void flushScripts() {
        faults.forEach(FaultInjector::flushScripts);
    }

    @Override
    public List<Intervention> refusals() {
        return onAllNodes(FaultInjector::refusals);
    }

    private List<Intervention> onAllNodes(Function<FaultInjector, List<Intervention>> interventions) {
        List<List<Intervention>> all = faults.stream().map(interventions).toList();
        return IntStream.range(0, all.get(0).size())
                .mapToObj(i -> new Intervention(
                        all.get(0).get(i).what(),
                        name -> all.forEach(each -> each.get(i).act().accept(name))))
                .toList();
    }

    @Override
    public Way openWay() {
        List<Way> ways = faults.stream().map(FaultInjector::openWay).toList();
        return new QuorumWay(
                ways, withFirstNodes(nodeFault.count(), ways.stream().map(Way::backend)));
    }

    /** Includes the faulty servers that answer, because they would apply a request that must get no connection. */
    @Override
    public Pool exhaustPool() {
        List<Pool> pools = servers.stream()
                .skip(nodeFault.silentServers())
                .map(server -> new RedisNodeFixture().exhaust(server.url()))
                .toList();
        return new QuorumPool(
                pools, withFirstNodes(nodeFault.silentServers(), pools.stream().map(Pool::backend)));
    }

    private RedlockBackend withFirstNodes(int count, Stream<LockBackend> others) {
        return RedlockBackend.of(
                Stream.concat(nodes(servers.subList(0, count)).stream(), others).toList(), OPTIONS);
    }

    @Override
    public void heal() {
        faults.forEach(FaultInjector::heal);
    }

    @Override
    public void close() {
        nodeFault.close();
        servers.forEach(RedisServer::close);
    }

    private record QuorumWay(List<Way> ways, LockBackend backend) implements Way {

        @Override
        public void cut() {
            all(Way::cut);
        }

        @Override
        public void cutNextReply() {
            all(Way::cutNextReply);
        }

        @Override
        public void loseNextReply() {
            all(Way::loseNextReply);
        }

        @Override
        public void holdNextRequest() {
            all(Way::holdNextRequest);
        }

        @Override
        public HeldMessage holdMessage(int number) {
            return new QuorumMessage(
                    ways.stream().map(way -> way.holdMessage(number)).toList());
        }

        @Override
        public void holdNextReply() {
            all(Way::holdNextReply);
        }

        @Override
        public void letGo() {
            all(Way::letGo);
        }

        /**
         * The connections of the node that has fewest, because a background thread may have opened one more to another node. A
         * leak is found all the same, because it affects all nodes.
         */
        @Override
        public int connections() {
            ToIntFunction<Way> count = Way::connections;
            return ways.stream().mapToInt(count).min().orElseThrow();
        }

        @Override
        public void close() {
            all(Way::close);
        }

        private void all(Consumer<Way> fault) {
            ways.forEach(fault);
        }
    }

    /** The messages with the same number to all nodes. */
    private record QuorumMessage(List<HeldMessage> messages) implements HeldMessage {

        @Override
        public boolean isSent() {
            return messages.stream().filter(HeldMessage::isSent).count() > messages.size() / 2;
        }

        @Override
        public Optional<String> command() {
            return messages.get(0).command();
        }

        @Override
        public void disconnectClient() {
            messages.forEach(HeldMessage::disconnectClient);
        }
    }

    private record QuorumPool(List<Pool> pools, LockBackend backend) implements Pool {

        @Override
        public void giveBack() {
            pools.forEach(Pool::giveBack);
        }

        @Override
        public void close() {
            pools.forEach(Pool::close);
        }
    }
}
