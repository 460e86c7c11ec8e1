// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.redisson.internal.config.OwnedRedissonClient;
import io.polylock.redissupport.internal.UrlOptions;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.LockBackendTck;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.redisson.config.Config;

/** Runs the test kit on a Redis Cluster of three masters. */
@Tag("failover")
class RedissonClusterTckIT extends LockBackendTck {

    @TempDir
    private static Path directory;

    private static RedisCluster cluster;
    private static Path file;
    private static String url;

    @BeforeAll
    static void startServers() throws IOException {
        cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);
        file = Files.writeString(directory.resolve("redisson.yaml"), Topologies.of(cluster));
        url = "redisson:" + file;
    }

    @AfterAll
    static void stopServers() {
        cluster.close();
    }

    /** Returns a connected client, as an application has one, so that no rule waits for the first connection. */
    @Override
    protected LockBackend createBackend() {
        try {
            return RedissonLockBackend.owning(
                    new OwnedRedissonClient(Config.fromYAML(file.toFile())),
                    url,
                    new UrlOptions(BackendUrl.parse(url)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(new RedissonFixture().open("redis://127.0.0.1:1"));
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(url);
    }
}
