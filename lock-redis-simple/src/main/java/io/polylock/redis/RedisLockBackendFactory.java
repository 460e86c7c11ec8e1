// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.connection.JedisVersion;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;
import redis.clients.jedis.RedisCredentials;

/**
 * Opens backends by URL. The scheme {@code redis} may be {@code valkey}, or with TLS {@code rediss} or {@code valkeys}:
 *
 * <ul>
 *   <li>one server: {@code redis://[[user]:password@]host[:port][/database][?options]}
 *   <li>the master that sentinels name: {@code redis+sentinel://host[:port],…/service[/database][?options]}
 *   <li>a cluster, by some of its nodes: {@code redis+cluster://host[:port],…[?options]}
 * </ul>
 *
 * <p>Options, with their defaults:
 *
 * <ul>
 *   <li>{@code prefix}: the text before the name of a lock in its key ({@code lock:})
 *   <li>{@code pool}: the maximum number of connections (16)
 *   <li>{@code clientName}: the name of the connections in CLIENT LIST (none)
 *   <li>{@code connectTimeout}: the maximum time for opening a connection, in ms (the timeout of the request)
 *   <li>{@code replicas}, {@code replicasWithin}: see {@link RedisOptions}; the time in ms
 *   <li>{@code restoreWithin}: see {@link RedisLockBackend#withRestoreWithin}; in ms (3000)
 *   <li>{@code evictable}: see {@link RedisLockBackend#withEvictableLocks} (false)
 *   <li>{@code retention}: see {@link RedisLockBackend#withRetention}; in ms (one minute)
 *   <li>{@code trustStore}, {@code trustStorePassword}, {@code keyStore}, {@code keyStorePassword}: PKCS12 or JKS files for TLS
 *   <li>{@code sentinelUser}, {@code sentinelPassword}: the login at the sentinels; the login before the hosts is for the master
 * </ul>
 *
 * <p>Thread-safe.
 */
public final class RedisLockBackendFactory implements LockBackendFactory {

    private final RedisUrl.Logins logins;

    /** Creates a factory that takes the logins from the URL. */
    public RedisLockBackendFactory() {
        this(RedisUrl.Logins.NONE);
    }

    private RedisLockBackendFactory(RedisUrl.Logins logins) {
        this.logins = logins;
    }

    /**
     * Returns a factory whose backends ask for the login of each new connection, as passwords that expire require.
     *
     * @param provider replaces the login before the hosts of the URL; runs on a thread of the backend, and may block
     */
    public RedisLockBackendFactory withCredentials(Supplier<RedisCredentials> provider) {
        return new RedisLockBackendFactory(new RedisUrl.Logins(Optional.of(provider), logins.sentinels()));
    }

    /**
     * The same as {@link #withCredentials} for the connections to sentinels.
     *
     * @param provider replaces {@code sentinelUser} and {@code sentinelPassword}
     */
    public RedisLockBackendFactory withSentinelCredentials(Supplier<RedisCredentials> provider) {
        return new RedisLockBackendFactory(new RedisUrl.Logins(logins.servers(), Optional.of(provider)));
    }

    @Override
    public Set<String> schemes() {
        return RedisUrl.schemes();
    }

    @Override
    public LockBackend open(BackendUrl url) {
        return backendFor(url, Optional.empty());
    }

    /**
     * Opens a URL with TLS, with certificates that need not be in files. The host name is verified.
     *
     * @param url a URL such as {@code rediss://host}, without the options for a trust store and a key store
     * @param sockets has the trusted certificates, and that of the client
     * @throws IllegalArgumentException if the URL is invalid, has no TLS, or names a store
     */
    public LockBackend open(BackendUrl url, SSLSocketFactory sockets) {
        return backendFor(url, Optional.of(sockets));
    }

    private LockBackend backendFor(BackendUrl url, Optional<SSLSocketFactory> sockets) {
        JedisVersion.requireForUrl(RedisLockBackendFactory.class.getClassLoader());
        return new RedisLockBackend(RedisBackendBuilder.forUrl(url, sockets, logins));
    }
}
