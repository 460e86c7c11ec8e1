// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.LockBackendTck;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** Runs the conformance tests on a master with sentinels. */
@Tag("failover")
class RedisSentinelTckIT extends LockBackendTck {

    private static RedisSentinels sentinels;

    @BeforeAll
    static void startSentinels() {
        sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS.withPassword("p w"));
    }

    @AfterAll
    static void stopSentinels() {
        sentinels.close();
    }

    @Override
    protected LockBackend createBackend() {
        return open(sentinels.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(open("redis+sentinel://127.0.0.1:1,127.0.0.1:2/locks"));
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.of(open(sentinels.url().replaceFirst("//(.*@)?", "//unknown:wrong@")));
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(sentinels.url());
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }
}
