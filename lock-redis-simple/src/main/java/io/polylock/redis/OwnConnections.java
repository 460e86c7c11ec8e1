// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.cluster.ClusterScriptExecutor;
import io.polylock.redis.internal.cluster.ClusterSignalSubscriber;
import io.polylock.redis.internal.cluster.ClusterTopology;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.ConnectionSettings;
import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redis.internal.execution.NodeExecutor;
import io.polylock.redis.internal.execution.PooledScriptExecutor;
import io.polylock.redis.internal.execution.ReplicaAcknowledgement;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.sentinel.MasterLocator;
import io.polylock.redis.internal.sentinel.SentinelClient;
import io.polylock.redis.internal.sentinel.SentinelConnectionPool;
import io.polylock.redis.internal.signal.PooledSubscriberTransport;
import io.polylock.redis.internal.signal.SignalContext;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redis.internal.signal.SubscriberConnection;
import io.polylock.redis.internal.signal.SubscriberTransport;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.support.BackendThreads;
import java.util.Optional;
import java.util.function.Function;

/** Assembles the connections of a backend that was opened by URL: those for requests, and those for release signals. Connects to nothing. */
final class OwnConnections {

    private final BackendThreads threads;
    private final RedisUrl url;

    OwnConnections(BackendThreads threads, RedisUrl url) {
        this.threads = threads;
        this.url = url;
    }

    RedisUrl url() {
        return url;
    }

    RedisBackendBuilder builder() {
        Host first = url.hosts().getFirst();
        return switch (url.deployment()) {
            case SINGLE_SERVER -> forMaster(pool(first), subscriberPool(first));
            case SENTINEL -> forSentinels(locator());
            case CLUSTER -> forCluster(new ClusterTopology(threads, url.hosts(), node -> executor(pool(node))));
        };
    }

    MasterLocator locator() {
        String service = url.service();
        ConnectionSettings settings = url.sentinelSettings();
        return new MasterLocator(threads, url.hosts(), service, host -> new SentinelClient(host, service, settings));
    }

    NodeExecutor executor(ConnectionPool pool) {
        RedisOptions options = url.options();
        ReplicaAcknowledgement replicas = new ReplicaAcknowledgement(options.replicas(), options.replicasWithin());
        return new PooledScriptExecutor(threads, pool, url.settings().pool(), replicas);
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
                new SentinelConnectionPool(locator, this::subscriberPool));
    }

    private RedisBackendBuilder forMaster(ConnectionPool pool, ConnectionPool subscriberPool) {
        SubscriberTransport transport = new PooledSubscriberTransport(subscriberPool);
        return builderOf(executor(pool), context -> new SubscriberConnection(transport, context));
    }

    private RedisBackendBuilder forCluster(ClusterTopology topology) {
        return builderOf(
                new ClusterScriptExecutor(threads, topology),
                context -> new ClusterSignalSubscriber(topology, this::subscriberPool, context));
    }

    private RedisBackendBuilder builderOf(ScriptExecutor executor, Function<SignalContext, SignalSubscriber> signals) {
        String prefix = url.options().prefix();
        return new RedisBackendBuilder(
                threads, executor, url.deployment(), prefix, url.retention(), url.name(), Optional.of(signals));
    }
}
