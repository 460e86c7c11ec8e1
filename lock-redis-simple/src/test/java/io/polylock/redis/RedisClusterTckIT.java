// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.LockBackendTck;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Runs the conformance tests on a cluster of three masters. */
@Tag("failover")
class RedisClusterTckIT extends LockBackendTck {

    private static RedisCluster cluster;

    @BeforeAll
    static void startCluster() {
        cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @Override
    protected LockBackend createBackend() {
        return open(cluster.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(open("redis+cluster://127.0.0.1:1,127.0.0.1:2"));
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.of(open(cluster.url().replaceFirst("//(.*@)?", "//unknown:wrong@")));
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(cluster.url());
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }
}
