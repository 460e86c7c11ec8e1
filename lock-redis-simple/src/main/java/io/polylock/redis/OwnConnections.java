// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.cluster.ClusterArbiter;
import io.polylock.redis.internal.cluster.ClusterScriptExecutor;
import io.polylock.redis.internal.cluster.ClusterSignalSubscriber;
import io.polylock.redis.internal.cluster.ClusterTopology;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.ConnectionSettings;
import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redis.internal.execution.LeaseKeeper;
import io.polylock.redis.internal.execution.NodeExecutor;
import io.polylock.redis.internal.execution.PooledScriptExecutor;
import io.polylock.redis.internal.execution.ReplicaAcknowledgement;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.execution.ServerLink;
import io.polylock.redis.internal.sentinel.MasterLocator;
import io.polylock.redis.internal.sentinel.SentinelArbiter;
import io.polylock.redis.internal.sentinel.SentinelClient;
import io.polylock.redis.internal.sentinel.SentinelConnectionPool;
import io.polylock.redis.internal.signal.PooledSubscriberTransport;
import io.polylock.redis.internal.signal.SignalContext;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redis.internal.signal.SubscriberConnection;
import io.polylock.redis.internal.signal.SubscriberTransport;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.redissupport.internal.master.Masters;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.util.Optional;
import java.util.function.Function;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;

/** Assembles the connections of a backend that was opened by URL: those for requests, and those for release signals. Connects to nothing. */
final class OwnConnections {

    private final BackendThreads threads;
    private final RedisUrl url;
    private final LeaseKeeper keeper;

    OwnConnections(BackendThreads threads, RedisUrl url) {
        this.threads = threads;
        this.url = url;
        this.keeper = new LeaseKeeper(new Masters(threads).with(url.given()));
    }

    RedisUrl url() {
        return url;
    }

    RedisBackendBuilder builder() {
        Host first = url.hosts().getFirst();
        return switch (url.deployment()) {
            case SINGLE_SERVER -> forMaster(pool(first), subscriberPool(first), arbiterOf(first));
            case SENTINEL -> forSentinels(locator());
            case CLUSTER ->
                forCluster(new ClusterTopology(
                        threads,
                        url.hosts(),
                        (node, cluster) -> executor(
                                pool(node), new ClusterArbiter(threads, cluster, node, this::subscriberPool))));
        };
    }

    MasterLocator locator() {
        return new MasterLocator(threads, url.hosts(), url.service(), sentinels()::apply);
    }

    private Function<Host, SentinelClient> sentinels() {
        ConnectionSettings settings = url.sentinelSettings();
        return address -> new SentinelClient(address, url.service(), settings);
    }

    /** An application that has chosen a number of replicas relies on that number alone. */
    private Arbiter arbiterOf(Host address) {
        if (url.options().replicas() != RedisOptions.ALL_IN_SYNC) {
            return Arbiter.NONE;
        }
        return Arbiter.ofAddress(deadline -> replicationOnNewConnection(address, deadline));
    }

    private String replicationOnNewConnection(Host server, Deadline deadline) {
        try (DirectConnectionPool once = subscriberPool(server)) {
            return ReplyValues.text(once.ask(new CommandArguments(Command.INFO).addObjects("replication"), deadline));
        }
    }

    NodeExecutor executor(ConnectionPool pool, Arbiter arbiter) {
        RedisOptions options = url.options();
        ReplicaAcknowledgement replicas = new ReplicaAcknowledgement(options.replicas(), options.replicasWithin());
        ServerLink.Keys keys =
                url.deployment() == DeploymentMode.CLUSTER ? ServerLink.Keys.OF_ONE_SLOT : ServerLink.Keys.ANY;
        return new PooledScriptExecutor(
                threads,
                pool,
                url.settings().pool(),
                new ServerLink(keeper, replicas, arbiter, keys, pool::serverName));
    }

    DirectConnectionPool pool(Host server) {
        return new DirectConnectionPool(server, url.settings());
    }

    DirectConnectionPool subscriberPool(Host server) {
        return new DirectConnectionPool(server, url.settings().withPool(1));
    }

    private RedisBackendBuilder forSentinels(MasterLocator locator) {
        return forMaster(
                new SentinelConnectionPool(locator, this::pool),
                new SentinelConnectionPool(locator, this::subscriberPool),
                new SentinelArbiter(
                        threads,
                        url.hosts().stream().distinct().map(sentinels()).toList(),
                        this::replicationOnNewConnection));
    }

    private RedisBackendBuilder forMaster(ConnectionPool pool, ConnectionPool subscriberPool, Arbiter arbiter) {
        SubscriberTransport transport = new PooledSubscriberTransport(subscriberPool);
        return builderOf(executor(pool, arbiter), context -> new SubscriberConnection(transport, context));
    }

    private RedisBackendBuilder forCluster(ClusterTopology topology) {
        return builderOf(
                new ClusterScriptExecutor(threads, topology),
                context -> new ClusterSignalSubscriber(topology, this::subscriberPool, context));
    }

    private RedisBackendBuilder builderOf(ScriptExecutor executor, Function<SignalContext, SignalSubscriber> signals) {
        String prefix = url.options().prefix();
        return new RedisBackendBuilder(
                threads, executor, keeper, url.deployment(), prefix, url.retention(), url.name(), Optional.of(signals));
    }
}
