// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The cluster of a running backend is down, and hosts of its URL belong to another cluster. */
@Tag("failover")
class ReplacedClusterIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    @AutoClose
    private final RedisCluster own = RedisCluster.start(RedisServerOptions.DEFAULTS);

    @AutoClose
    private final RedisCluster other = RedisCluster.start(RedisServerOptions.DEFAULTS);

    @Test
    void oneHostOfAnotherClusterIsNotFollowed() throws InterruptedException {
        try (LockManager locks =
                openAndStopOwnCluster(own.url() + "," + address(other.masters().get(0)))) {
            assertThatThrownBy(() -> locks.lock("job").acquire(Duration.ofSeconds(2)))
                    .isInstanceOf(LockBackendException.class);
        }
    }

    /** So it is after the names in the URL were moved to a new cluster. */
    @Test
    void mostHostsOfAnotherClusterAreFollowed() throws InterruptedException {
        String hosts = Stream.of(
                        own.masters().get(0),
                        other.masters().get(0),
                        other.masters().get(1))
                .map(ReplacedClusterIT::address)
                .collect(Collectors.joining(","));
        try (LockManager locks = openAndStopOwnCluster("redis+cluster://" + hosts);
                LockManager onOther = LockManager.open(other.url());
                Lease lease = locks.lock("job").acquire(LIMIT)) {
            assertThat(onOther.holder(lease.lockName())).isPresent();
        }
    }

    private LockManager openAndStopOwnCluster(String url) throws InterruptedException {
        LockManager locks = LockManager.open(url);
        locks.lock("job").acquire(LIMIT).close();
        own.masters().forEach(RedisServer::kill);
        return locks;
    }

    private static String address(RedisServer server) {
        return server.host() + ":" + server.port();
    }
}
