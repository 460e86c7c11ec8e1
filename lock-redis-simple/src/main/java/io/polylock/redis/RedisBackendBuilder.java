// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.internal.support.redis.SharedRenewals;
import io.polylock.redis.internal.cluster.ClusterInspection;
import io.polylock.redis.internal.cluster.ClusterScriptExecutor;
import io.polylock.redis.internal.cluster.ClusterSharding;
import io.polylock.redis.internal.cluster.ClusterSignalSubscriber;
import io.polylock.redis.internal.cluster.ClusterTopology;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.ConnectionSettings;
import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redis.internal.connection.JedisConnectionPool;
import io.polylock.redis.internal.execution.AsyncScriptExecutor;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.redis.internal.execution.JedisScriptExecutor;
import io.polylock.redis.internal.execution.PooledScriptExecutor;
import io.polylock.redis.internal.execution.ReplicaAcknowledgement;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.feature.OneTimeMessage;
import io.polylock.redis.internal.feature.RedisAsyncQuorumMember;
import io.polylock.redis.internal.feature.RedisAsyncRequests;
import io.polylock.redis.internal.feature.RedisHandover;
import io.polylock.redis.internal.feature.RedisInspection;
import io.polylock.redis.internal.feature.RedisOperations;
import io.polylock.redis.internal.feature.RedisQuorumMember;
import io.polylock.redis.internal.feature.RedisSplitPhase;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.sentinel.MasterLocator;
import io.polylock.redis.internal.sentinel.SentinelConnectionPool;
import io.polylock.redis.internal.signal.JedisSubscriberTransport;
import io.polylock.redis.internal.signal.PooledSubscriberTransport;
import io.polylock.redis.internal.signal.RedisReleaseSignals;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redis.internal.signal.SubscriberConnection;
import io.polylock.redis.internal.signal.SubscriberTransport;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.LockBackend;
import io.polylock.spi.ResendingClient;
import io.polylock.spi.support.Retention;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import redis.clients.jedis.Connection;
import redis.clients.jedis.JedisCluster;
import redis.clients.jedis.MultiDbClient;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.util.Pool;

/**
 * Assembles a {@link RedisLockBackend}: the executor of its scripts, the subscriber for release signals, and the features that
 * the server and the client support. Immutable.
 *
 * @param name the name of the backend in messages
 * @param subscribers creates the subscriber, or is empty if the backend has no release signals
 */
record RedisBackendBuilder(
        ScriptExecutor executor,
        DeploymentMode deployment,
        Access access,
        RedisOptions options,
        Retention retention,
        String name,
        Optional<SignalSubscriber.Factory> subscribers) {

    /** The owner of the connections. */
    enum Access {
        /** The backend opens its own connections. */
        OWN_CONNECTIONS,
        /** Each request borrows a connection from the pool of the application's client. */
        CLIENT_POOL,
        /** Requests go through the public methods of the application's client, which may send them twice. */
        CLIENT
    }

    /** {@link JedisScriptExecutor} counts the copies of a request. */
    private record GuardedResending() implements ResendingClient {

        @Override
        public boolean outcomeCoversAllCopies() {
            return true;
        }
    }

    static RedisBackendBuilder forUrl(RedisUrl url) {
        String scheme = url.settings().scheme() + url.deployment().suffix() + "://";
        String hosts = url.hosts().stream().map(Host::toString).collect(Collectors.joining(","));
        int database = url.settings().handshake().database();
        return switch (url.deployment()) {
            case SINGLE_SERVER -> forServer(url, scheme + hosts + "/" + database);
            case SENTINEL -> forSentinels(url, scheme + hosts + "/" + url.service() + "/" + database);
            case CLUSTER -> forCluster(url, scheme + hosts);
        };
    }

    private static RedisBackendBuilder forServer(RedisUrl url, String name) {
        Host address = url.hosts().get(0);
        return withOwnConnections(
                url,
                name,
                new DirectConnectionPool(address, url.settings()),
                new DirectConnectionPool(address, url.settings().withPool(1)));
    }

    private static RedisBackendBuilder forSentinels(RedisUrl url, String name) {
        MasterLocator locator = new MasterLocator(url.hosts(), url.service(), url.sentinelSettings());
        ConnectionSettings subscriberSettings = url.settings().withPool(1);
        return withOwnConnections(
                url,
                name,
                new SentinelConnectionPool(locator, address -> new DirectConnectionPool(address, url.settings())),
                new SentinelConnectionPool(locator, address -> new DirectConnectionPool(address, subscriberSettings)));
    }

    private static RedisBackendBuilder withOwnConnections(
            RedisUrl url, String name, ConnectionPool pool, ConnectionPool subscriberPool) {
        return new RedisBackendBuilder(
                executor(pool, url.settings().pool(), url.options()),
                url.deployment(),
                Access.OWN_CONNECTIONS,
                url.options(),
                url.retention(),
                name,
                Optional.of(SubscriberConnection.factory(new PooledSubscriberTransport(subscriberPool))));
    }

    private static RedisBackendBuilder forCluster(RedisUrl url, String name) {
        ConnectionSettings subscriberSettings = url.settings().withPool(1);
        ClusterTopology topology = new ClusterTopology(
                url.hosts(),
                address -> executor(
                        new DirectConnectionPool(address, url.settings()),
                        url.settings().pool(),
                        url.options()));
        return new RedisBackendBuilder(
                new ClusterScriptExecutor(topology),
                url.deployment(),
                Access.OWN_CONNECTIONS,
                url.options(),
                url.retention(),
                name,
                Optional.of(ClusterSignalSubscriber.factory(
                        topology, address -> new DirectConnectionPool(address, subscriberSettings))));
    }

    static RedisBackendBuilder forClient(UnifiedJedis client, RedisOptions options) {
        String name = "redis (" + client.getClass().getSimpleName() + ")";
        Optional<Pool<Connection>> pool = poolOf(client);
        if (pool.isEmpty() && options.replicas() > 0) {
            throw new IllegalArgumentException("replicas can acknowledge a write only on its own connection, which a "
                    + client.getClass().getSimpleName() + " does not provide: use a RedisClient, or a URL");
        }
        return new RedisBackendBuilder(
                pool.<ScriptExecutor>map(each -> executor(new JedisConnectionPool(each), each.getMaxTotal(), options))
                        .orElseGet(() -> new JedisScriptExecutor(client)),
                deploymentOf(client),
                pool.isPresent() ? Access.CLIENT_POOL : Access.CLIENT,
                options,
                Retention.DEFAULT,
                name,
                Optional.empty());
    }

    /** The same backend with release signals, which a second client receives. */
    RedisBackendBuilder withSignals(UnifiedJedis subscriberClient) {
        if (deployment == DeploymentMode.CLUSTER || deploymentOf(subscriberClient) == DeploymentMode.CLUSTER) {
            throw new IllegalArgumentException("release signals need a client of one server, not of a cluster");
        }
        SubscriberTransport transport = poolOf(subscriberClient)
                .<SubscriberTransport>map(pool -> new PooledSubscriberTransport(new JedisConnectionPool(pool)))
                .orElseGet(() -> new JedisSubscriberTransport(subscriberClient));
        return new RedisBackendBuilder(
                executor,
                deployment,
                access,
                options,
                retention,
                name,
                Optional.of(SubscriberConnection.factory(transport)));
    }

    RedisBackendBuilder withRetention(Retention newRetention) {
        return new RedisBackendBuilder(executor, deployment, access, options, newRetention, name, subscribers);
    }

    RedisLockBackend build() {
        RedisKeys keys = new RedisKeys(options.prefix(), retention);
        ClosableScriptExecutor closable = new ClosableScriptExecutor(executor, name);
        Optional<RedisReleaseSignals> signals =
                subscribers.map(factory -> new RedisReleaseSignals(keys, closable, factory));
        RedisOperations operations = operations(keys, signals);
        return new RedisLockBackend(this, operations, closable, signals, features(keys, operations, closable, signals));
    }

    private RedisOperations operations(RedisKeys keys, Optional<RedisReleaseSignals> signals) {
        boolean cluster = deployment == DeploymentMode.CLUSTER;
        OneTimeMessage polling = new OneTimeMessage(
                Level.INFO,
                "calls that wait for a lock on " + name + " poll, because "
                        + (cluster
                                ? "a client of a cluster has no release signals"
                                : "no second client was given to withSignals"));
        OneTimeMessage publishForbidden = new OneTimeMessage(
                Level.WARNING,
                "releases of locks on " + name + " wake no waiting manager: this user may not "
                        + (cluster ? "SPUBLISH, or before Redis 7 PUBLISH," : "PUBLISH")
                        + " to the channels polylock:*");
        return new RedisOperations(keys, signals, polling, publishForbidden);
    }

    private List<BackendFeature> features(
            RedisKeys keys,
            RedisOperations operations,
            ClosableScriptExecutor closable,
            Optional<RedisReleaseSignals> signals) {
        List<BackendFeature> features = new ArrayList<>();
        features.add(new RedisHandover(operations, closable));
        features.add(
                access == Access.CLIENT
                        ? new GuardedResending()
                        : new SharedRenewals(
                                () -> deployment == DeploymentMode.CLUSTER,
                                (leases, deadline) -> operations.renewAll(leases, closable, deadline),
                                (locks, deadline) -> operations.probe(locks, closable, deadline)));
        signals.ifPresent(features::add);
        if (executor instanceof ClusterScriptExecutor cluster) {
            features.add(new ClusterInspection(keys, cluster, closable));
            features.add(ClusterSharding.of(keys, cluster));
        } else if (deployment != DeploymentMode.CLUSTER) {
            features.add(new RedisInspection(keys, closable));
        } else if (executor instanceof JedisScriptExecutor through) {
            features.add(ClusterSharding.ofClient(keys, () -> nodesOf(through.client())));
        }
        if (deployment == DeploymentMode.SINGLE_SERVER) {
            // a quorum must not count a replica that became the master, because it may have lost locks
            features.add(new RedisQuorumMember(operations, closable));
        }
        return features;
    }

    /** The features that need the finished backend. */
    List<BackendFeature> asyncFeatures(
            LockBackend backend, RedisOperations operations, ClosableScriptExecutor closable) {
        if (!(executor instanceof AsyncScriptExecutor async)) {
            return List.of();
        }
        RedisAsyncRequests requests = new RedisAsyncRequests(backend, operations, async, closable);
        return deployment == DeploymentMode.SINGLE_SERVER
                ? List.of(requests, new RedisAsyncQuorumMember(requests), new RedisSplitPhase(requests))
                : List.of(requests);
    }

    private static PooledScriptExecutor executor(ConnectionPool pool, int connections, RedisOptions options) {
        return new PooledScriptExecutor(
                pool,
                connections,
                options.replicas() == 0
                        ? Optional.empty()
                        : Optional.of(new ReplicaAcknowledgement(options.replicas(), options.replicasWithin())));
    }

    private static Optional<Pool<Connection>> poolOf(UnifiedJedis client) {
        try {
            return client instanceof RedisClient pooled ? Optional.of(pooled.getPool()) : Optional.empty();
        } catch (ClassCastException e) {
            return Optional
                    .empty(); // the application built the client on its own connection provider, which has no pool
        }
    }

    @SuppressWarnings("deprecation") // applications may still use JedisCluster
    private static Map<String, redis.clients.jedis.ConnectionPool> nodesOf(UnifiedJedis cluster) {
        try {
            return cluster instanceof RedisClusterClient client
                    ? client.getClusterNodes()
                    : ((JedisCluster) cluster).getClusterNodes();
        } catch (ClassCastException ownProvider) {
            return Map.of();
        }
    }

    @SuppressWarnings("deprecation") // applications may still use JedisCluster
    private static DeploymentMode deploymentOf(UnifiedJedis client) {
        if (client instanceof RedisClusterClient || client instanceof JedisCluster) {
            return DeploymentMode.CLUSTER;
        }
        boolean mayFailOver = client instanceof RedisSentinelClient || client instanceof MultiDbClient;
        return mayFailOver ? DeploymentMode.SENTINEL : DeploymentMode.SINGLE_SERVER;
    }
}
