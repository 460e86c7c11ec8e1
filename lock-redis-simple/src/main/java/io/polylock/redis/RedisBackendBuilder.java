// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.cluster.ClientSlots;
import io.polylock.redis.internal.cluster.ClusterInspection;
import io.polylock.redis.internal.cluster.ClusterScriptExecutor;
import io.polylock.redis.internal.connection.JedisConnectionPool;
import io.polylock.redis.internal.execution.AsyncScriptExecutor;
import io.polylock.redis.internal.execution.CheckedClientExecutor;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.redis.internal.execution.JedisScriptExecutor;
import io.polylock.redis.internal.execution.LeaseKeeper;
import io.polylock.redis.internal.execution.ReplicaAcknowledgement;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.execution.SharedClientExecutor;
import io.polylock.redis.internal.feature.RedisAsyncQuorumMember;
import io.polylock.redis.internal.feature.RedisAsyncRequests;
import io.polylock.redis.internal.feature.RedisInspection;
import io.polylock.redis.internal.feature.RedisOperations;
import io.polylock.redis.internal.feature.RedisQuorumMember;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.signal.JedisSubscriberTransport;
import io.polylock.redis.internal.signal.PooledSubscriberTransport;
import io.polylock.redis.internal.signal.RedisReleaseSignals;
import io.polylock.redis.internal.signal.SignalContext;
import io.polylock.redis.internal.signal.SignalSubscriber;
import io.polylock.redis.internal.signal.SubscriberConnection;
import io.polylock.redis.internal.signal.SubscriberTransport;
import io.polylock.redissupport.internal.RedisRetention;
import io.polylock.redissupport.internal.master.Masters;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ResendingClient;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.Retention;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLSocketFactory;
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
        BackendThreads threads,
        ScriptExecutor executor,
        LeaseKeeper keeper,
        DeploymentMode deployment,
        String prefix,
        Retention retention,
        String name,
        Optional<Function<SignalContext, SignalSubscriber>> subscribers) {

    /** {@link JedisScriptExecutor} counts the copies of a request. */
    private record GuardedResending() implements ResendingClient {

        @Override
        public boolean outcomeCoversAllCopies() {
            return true;
        }
    }

    static RedisBackendBuilder forUrl(BackendUrl url, Optional<SSLSocketFactory> sockets, RedisUrl.Logins logins) {
        BackendThreads threads = newThreads();
        return new OwnConnections(threads, new RedisUrl(url, sockets, logins, threads)).builder();
    }

    static RedisBackendBuilder forClient(UnifiedJedis client, RedisOptions options) {
        String name = "redis (" + client.getClass().getSimpleName() + ")";
        Optional<Pool<Connection>> pool = poolOf(client);
        if (pool.isEmpty() && options.replicas() > 0) {
            throw new IllegalArgumentException("replicas can acknowledge a write only on its own connection, which a "
                    + client.getClass().getSimpleName() + " does not provide: use a RedisClient, or a URL");
        }
        BackendThreads threads = newThreads();
        ReplicaAcknowledgement replicas = new ReplicaAcknowledgement(options.replicas(), options.replicasWithin());
        LeaseKeeper keeper = new LeaseKeeper(new Masters(threads));
        ScriptExecutor executor = pool.<ScriptExecutor>map(
                        each -> new SharedClientExecutor(threads, each, replicas, keeper))
                .orElseGet(() -> executorOf(new JedisScriptExecutor(threads, client), keeper));
        return new RedisBackendBuilder(
                threads,
                executor,
                keeper,
                deploymentOf(client),
                options.prefix(),
                RedisRetention.DEFAULT,
                name,
                Optional.empty());
    }

    /** A client of a cluster does not show to which master it sends a script, so the backend cannot expect one. */
    private static ScriptExecutor executorOf(JedisScriptExecutor through, LeaseKeeper keeper) {
        return deploymentOf(through.client()) == DeploymentMode.CLUSTER
                ? through
                : new CheckedClientExecutor(through, keeper);
    }

    /** The same backend with release signals, which a second client receives. */
    RedisBackendBuilder withSignals(UnifiedJedis subscriberClient) {
        if (deployment == DeploymentMode.CLUSTER || deploymentOf(subscriberClient) == DeploymentMode.CLUSTER) {
            throw new IllegalArgumentException("release signals need a client of one server, not of a cluster");
        }
        SubscriberTransport transport = poolOf(subscriberClient)
                .<SubscriberTransport>map(pool -> new PooledSubscriberTransport(new JedisConnectionPool(threads, pool)))
                .orElseGet(() -> new JedisSubscriberTransport(subscriberClient));
        Function<SignalContext, SignalSubscriber> factory = context -> new SubscriberConnection(transport, context);
        return new RedisBackendBuilder(
                threads, executor, keeper, deployment, prefix, retention, name, Optional.of(factory));
    }

    RedisBackendBuilder withRetention(Retention newRetention) {
        return new RedisBackendBuilder(threads, executor, keeper, deployment, prefix, newRetention, name, subscribers);
    }

    Optional<RedisReleaseSignals> signals(ClosableScriptExecutor closable) {
        return subscribers.map(factory -> new RedisReleaseSignals(threads, keys(), closable, factory));
    }

    RedisOperations operations(Optional<RedisReleaseSignals> signals) {
        boolean cluster = deployment == DeploymentMode.CLUSTER;
        String polling = "calls that wait for a lock on " + name + " poll, because "
                + (cluster
                        ? "a client of a cluster has no release signals"
                        : "no second client was given to withSignals");
        String publishForbidden = "releases of locks on " + name + " wake no waiting manager: this user may not "
                + (cluster ? "SPUBLISH, or before Redis 7 PUBLISH," : "PUBLISH")
                + " to the channels polylock:*";
        return new RedisOperations(keys(), signals, polling, publishForbidden);
    }

    List<BackendFeature> features(
            LockBackend backend,
            RedisOperations operations,
            ClosableScriptExecutor closable,
            Optional<RedisReleaseSignals> signals) {
        RedisKeys keys = keys();
        List<BackendFeature> features = new ArrayList<>();
        features.add((Fencing & Handover)
                (giver, heir) -> operations.handOver(giver, heir).run(closable));

        signals.ifPresent(features::add);
        if (executor instanceof ClusterScriptExecutor cluster) {
            features.add(new ClusterInspection(keys, cluster, closable));
            features.add(cluster.sharding(keys));
        } else if (deployment != DeploymentMode.CLUSTER) {
            features.add(new RedisInspection(keys, closable));
        } else if (executor instanceof JedisScriptExecutor through) {
            features.add(new ClientSlots(threads, keys, () -> nodesOf(through.client())));
        }
        if (deployment == DeploymentMode.SINGLE_SERVER) {
            // a quorum must not count a replica that became the master, because it may have lost locks
            features.add(new RedisQuorumMember(operations, closable));
        }
        if (executor instanceof AsyncScriptExecutor async) {
            RedisAsyncRequests requests = new RedisAsyncRequests(backend, operations, async, closable);
            features.add(requests);
            features.add(operations.batchRenewal(async, closable, () -> deployment == DeploymentMode.CLUSTER));
            if (deployment == DeploymentMode.SINGLE_SERVER) {
                features.add(new RedisAsyncQuorumMember(requests));
            }
        } else {
            features.add(new GuardedResending());
        }
        features.add(ReadLeases.of(
                backend, request -> operations.holdBackReaders(request).run(closable)));
        return List.copyOf(features);
    }

    RedisKeys keys() {
        return new RedisKeys(prefix, retention);
    }

    private static BackendThreads newThreads() {
        return new BackendThreads("polylock-redis", LockClock.system());
    }

    private static Optional<Pool<Connection>> poolOf(UnifiedJedis client) {
        try {
            return client instanceof RedisClient pooled ? Optional.of(pooled.getPool()) : Optional.empty();
        } catch (ClassCastException _) {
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
