// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.LockBackend;
import java.util.List;
import java.util.logging.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The log warns of a server that may evict locks. */
@Tag("gate")
@Timeout(60)
class EvictionCheckIT {

    @Test
    void onlyAnEvictingPolicyWithAMemoryLimitIsLoggedOnce() {
        try (LogCapture warnings = LogCapture.of(Level.WARNING)) {
            lockOn("0", "allkeys-lru");
            lockOn("64mb", "noeviction");
            lockOn("64mb", "volatile-lru");

            assertThat(warnings.messages()).singleElement().asString().contains("volatile-lru", "set it to noeviction");
        }
    }

    private static void lockOn(String limit, String policy) {
        RedisServerOptions options = RedisServerOptions.DEFAULTS
                .withConfigLine("maxmemory " + limit)
                .withConfigLine("maxmemory-policy " + policy);
        // on one connection the answer to INFO comes before those to later requests
        try (RedisServer server = RedisServer.start(options);
                LockBackend backend = new RedissonFixture().open(server.url() + "?pool=1")) {
            for (String name : List.of("one", "two", "three")) {
                granted(backend, fresh(name));
            }
        }
    }
}
