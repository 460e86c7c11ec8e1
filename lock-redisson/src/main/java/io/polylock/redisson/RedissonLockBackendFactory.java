// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.redisson.internal.config.OwnedRedissonClient;
import io.polylock.redisson.internal.config.RedissonUrl;
import io.polylock.redisson.internal.config.RedissonVersion;
import io.polylock.redissupport.internal.UrlOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.util.Set;

/**
 * Opens the URLs of Redisson clients.
 *
 * <ul>
 *   <li>{@code redisson://[[user]:password@]host[:port][/database][?options]} for one server, and {@code redissons://…} for one
 *       with TLS.
 *   <li>{@code redisson:file.yaml} for every topology. The file is one that {@code Config.fromYAML} of Redisson reads, and
 *       contains all settings of the client.
 * </ul>
 *
 * <p>Options: {@code pool} is the maximum number of connections (16), {@code clientName} is their name in the server's list of
 * clients, and {@code connectTimeout} is the maximum time for making a connection in ms (2000). With TLS also
 * {@code trustStore} and {@code keyStore}, which are PKCS12 or JKS files, {@code trustStorePassword} and
 * {@code keyStorePassword}. Both forms have {@code retention} and {@code restoreWithin} in ms, and {@code evictable}; see the
 * methods of {@link RedissonLockBackend} with these names. Thread-safe.
 */
public final class RedissonLockBackendFactory implements LockBackendFactory {

    /** For {@link java.util.ServiceLoader}. */
    public RedissonLockBackendFactory() {}

    @Override
    public Set<String> schemes() {
        return Set.of("redisson", "redissons"); // not in RedissonUrl, which cannot be loaded without Redisson
    }

    @Override
    public LockBackend open(BackendUrl url) {
        RedissonVersion.require(RedissonLockBackendFactory.class.getClassLoader());
        RedissonUrl parsed = RedissonUrl.parse(url);

        return RedissonLockBackend.owning(
                new OwnedRedissonClient(parsed.config()), parsed.withoutPasswords(), new UrlOptions(url));
    }
}
