// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.internal.ModuleVersions;
import io.polylock.redis.internal.connection.JedisVersion;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.redis.internal.feature.RedisOperations;
import io.polylock.redis.internal.signal.RedisReleaseSignals;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ResendingClient;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.UnifiedJedis;

/**
 * Keeps locks in Redis: on one server, on the master that sentinels name, or on a cluster. A lock is a string key whose value is
 * the owner token. It is acquired like {@code SET NX PX} and released by compare-and-delete, so that lock clients of other
 * languages are excluded too. Each operation is one script in one round trip. A lock survives a failover, and its holder writes it back after a restart.
 * Thread-safe.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Distributed locks with Redis</a>,
 * the part on a single instance.
 */
public final class RedisLockBackend implements LockBackend {

    private final RedisBackendBuilder builder;
    private final RedisOperations operations;
    private final ClosableScriptExecutor executor;
    private final Optional<RedisReleaseSignals> signals;
    private final List<BackendFeature> features;

    RedisLockBackend(RedisBackendBuilder builder) {
        this.builder = builder;
        this.executor = new ClosableScriptExecutor(builder.executor(), builder.name());
        builder.keeper().connect(builder.keys(), executor);
        this.signals = builder.signals(executor);
        this.operations = builder.operations(signals);
        this.features = builder.features(this, operations, executor, signals);
    }

    /**
     * Keeps locks through a Jedis client of the application, with the prefix {@code lock:}.
     *
     * @param client stays open when the backend is closed. The backend borrows connections from the pool of a
     *     {@link RedisClient}, and opens up to two more for renewals. It calls any other client on a worker thread, and then declares
     *     {@link ResendingClient}
     */
    public static RedisLockBackend of(UnifiedJedis client) {
        return of(client, RedisOptions.DEFAULTS);
    }

    /**
     * Does the same as {@link #of(UnifiedJedis)}, with options.
     *
     * @param client stays open when the backend is closed
     * @param options the prefix of the keys, and the replicas that must acknowledge a grant
     * @throws IllegalArgumentException if replicas must acknowledge a grant and the client is not a {@link RedisClient}
     * @throws IllegalStateException if the Jedis on the class path is too old; the message says how to get another one
     */
    public static RedisLockBackend of(UnifiedJedis client, RedisOptions options) {
        ModuleVersions.requireEqual(RedisLockBackend.class);
        Objects.requireNonNull(client, "client");
        Objects.requireNonNull(options, "options");
        return JedisVersion.requireForClient(
                () -> new RedisLockBackend(RedisBackendBuilder.forClient(client, options)));
    }

    /**
     * Returns the same backend with release signals: a release wakes a waiting manager, which otherwise polls every second. Use
     * and close the returned backend instead of this one.
     *
     * @param listener a client of the same server. The backend uses one of its connections until it is closed, and leaves the
     *     client open. A separate {@link RedisClient} is best. With any other client the client's timeouts limit the time for
     *     connecting
     * @throws IllegalArgumentException if either client is one of a cluster, where a signal reaches only subscribers of the same
     *     node
     */
    public RedisLockBackend withSignals(UnifiedJedis listener) {
        Objects.requireNonNull(listener, "listener");
        return new RedisLockBackend(builder.withSignals(listener));
    }

    /**
     * Returns the same backend with another retention: the time for which the last fencing token of a lock is kept after its
     * last lease. With a longer one, tokens tolerate a larger backward step of the server's clock, and take more memory. Call
     * this before the first request, and use and close the returned backend instead of this one.
     *
     * @param retention 1 second to 30 days; 1 minute by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public RedisLockBackend withRetention(Duration retention) {
        return new RedisLockBackend(builder.withRetention(new Retention(retention)));
    }

    /**
     * Returns the same backend with another pause after a restart. The holders write their leases back in this time, and the backend grants
     * no lock meanwhile. Call this before the first request.
     *
     * @param time 0 to 10 minutes; 3 seconds by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public RedisLockBackend withRestoreWithin(Duration time) {
        builder.keeper().masters().setRestoreWithin(time);
        return this;
    }

    /**
     * Returns the same backend, which grants locks also while its server is full and evicts held ones. A lock may then have two holders.
     * Call this before the first request.
     */
    public RedisLockBackend withEvictableLocks() {
        builder.keeper().masters().acceptEviction();
        return this;
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return operations.acquire(request).run(executor);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return operations.renew(request).run(executor);
    }

    @Override
    public Ownership release(LockRequest request) {
        return operations.release(request).run(executor);
    }

    @Override
    public void leftToExpire(LockRequest request) {
        builder.keeper().masters().leases().leftToExpire(request);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        signals.ifPresent(RedisReleaseSignals::close);
        executor.close();
        builder.threads().close();
    }

    @Override
    public String toString() {
        return builder.name();
    }
}
