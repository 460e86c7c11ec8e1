// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.redlock.NodeStatus;
import io.polylock.redlock.RedlockBackend;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;

/** Independent Redis servers, and the failures and procedures that a quorum of them must survive. Used by one thread. */
final class QuorumDeployment implements Deployment {

    /** With any other persistence, a node does not count for a minute after its restart. */
    private static final RedisServerOptions PERSISTENT =
            RedisServerOptions.DEFAULTS.withAppendOnlyFile().withConfigLine("appendfsync always");

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(10);
    private static final Duration DOWNTIME = Duration.ofSeconds(2);
    private static final Duration OBSERVATION = Duration.ofSeconds(5);
    private static final Duration UP_WITHIN = Duration.ofSeconds(90);

    private final List<RedisServer> servers = new ArrayList<>();
    private final List<Integer> ports = new ArrayList<>();
    private final List<DelayedLink> links = new ArrayList<>();
    private final String query;
    private final Traffic traffic;

    /**
     * Starts and initialises the nodes.
     *
     * @param query the options in the URL
     */
    QuorumDeployment(int nodes, String query, Traffic traffic) {
        this.query = query;
        this.traffic = traffic;
        try {
            while (servers.size() < nodes) {
                RedisServer server = RedisServer.start(PERSISTENT);
                servers.add(server);
                ports.add(server.port());
            }
            try (RedlockBackend operator = operator()) {
                operator.initialise(ANSWER_WITHIN);
            }
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    void kill(Trial trial) {
        failOne(trial, RedisServer::kill);
    }

    /** The node continues later, and first answers the requests that it had received. */
    void hang(Trial trial) {
        failOne(trial, RedisServer::pause);
        servers.get(0).resume();
    }

    void refuse(Trial trial) {
        failOne(trial, server -> server.ask("CONFIG", "SET", "maxmemory", "1"));
    }

    private void failOne(Trial trial, Consumer<RedisServer> fault) {
        competeForLeases(trial);
        fault.accept(servers.get(0));
        trial.openClient();
        Trial.take(OBSERVATION);
    }

    /** In the end every majority needs the far node, so a lock that it has kept shows. The audit would take minutes with the delay. */
    void dependOnFarNode(Trial trial) {
        DelayedLink link = link(servers.get(0), Duration.ofMillis(100));
        ports.set(0, link.port());
        trial.redeployClients();
        competeForLeases(trial);
        servers.subList(1, 1 + servers.size() / 2).forEach(RedisServer::kill);
        trial.openClient();
        Trial.take(OBSERVATION);
        link.endDelay();
    }

    void restart(Trial trial) {
        oneAfterTheOther(trial, node -> {
            servers.get(node).restart();
            assertThat(states()).as("the nodes after a restart").doesNotContain(NodeStatus.State.QUARANTINED);
        });
    }

    void restartEmpty(Trial trial) {
        oneAfterTheOther(trial, node -> servers.get(node).restartEmpty());
    }

    void move(Trial trial) {
        oneAfterTheOther(trial, node -> {
            servers.set(node, RedisServer.start(PERSISTENT)).close();
            ports.set(node, servers.get(node).port());
            trial.redeployClients();
        });
    }

    /** Kills each node, brings it or its successor back, and waits until the status has shown all nodes as up for two seconds. */
    private void oneAfterTheOther(Trial trial, IntConsumer bringBack) {
        trial.openClient();
        competeForLeases(trial);
        for (int node = 0; node < servers.size(); node++) {
            servers.get(node).kill();
            Trial.take(DOWNTIME);
            bringBack.accept(node);
            try (RedlockBackend operator = operator()) {
                assertThat(Trial.await(
                                UP_WITHIN,
                                () -> operator.nodes(ANSWER_WITHIN).stream()
                                        .allMatch(status -> status.state() == NodeStatus.State.UP)))
                        .as("all nodes are up")
                        .isTrue();
            }
            Trial.take(DOWNTIME); // a call that is under way has a vote from before the node counted
        }
    }

    void burst(Trial trial) {
        List<Integer> distant = servers.stream()
                .map(server -> link(server, Duration.ofMillis(10)).port())
                .toList();
        trial.burstAfter(Duration.ofMinutes(1), url(distant));
    }

    /**
     * Gives the clients leases on a bare majority, because a competitor has the last nodes at that moment. Returns after the first
     * renewal that follows.
     */
    private void competeForLeases(Trial trial) {
        List<LockManager> competitors = servers.stream()
                .skip(servers.size() / 2 + 1)
                .map(server -> LockManager.open(server.url(), ManagerOptions.DEFAULTS.withAnswerWithin(ANSWER_WITHIN)))
                .toList();
        try {
            List<Lease> votes = new ArrayList<>();
            trial.keepLeasesAgainst(lock -> competitors.forEach(
                    each -> votes.add(AsyncHold.await(each.lock(lock).acquireAsync(ANSWER_WITHIN)))));
            votes.forEach(Lease::close);
        } finally {
            competitors.forEach(LockManager::close);
        }
        Trial.take(traffic.ttl().dividedBy(3).plus(DOWNTIME));
    }

    private DelayedLink link(RedisServer server, Duration delay) {
        DelayedLink link = new DelayedLink(server.port(), delay);
        links.add(link);
        return link;
    }

    private List<NodeStatus.State> states() {
        try (RedlockBackend operator = operator()) {
            return operator.nodes(ANSWER_WITHIN).stream().map(NodeStatus::state).toList();
        }
    }

    private RedlockBackend operator() {
        return (RedlockBackend) LockBackend.open(BackendUrl.parse(url()));
    }

    @Override
    public String url() {
        return url(ports);
    }

    private String url(List<Integer> at) {
        return at.stream().map(port -> "127.0.0.1:" + port).collect(Collectors.joining(",", "redlock://", query));
    }

    @Override
    public Traffic traffic() {
        return traffic;
    }

    @Override
    public int clientConnections() {
        return RedisClients.connections(servers.stream());
    }

    @Override
    public void close() {
        links.forEach(DelayedLink::close);
        servers.forEach(RedisServer::close);
    }
}
