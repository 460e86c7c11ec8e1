// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServerOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("failover")
@Timeout(120)
class StartDuringFailoverIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    @Test
    void aClientThatStartsWhileTheMasterIsDownFindsTheNextMaster(@TempDir Path directory) throws Exception {
        try (RedisSentinels servers = RedisSentinels.start(RedisServerOptions.DEFAULTS)) {
            Path file = Files.writeString(
                    directory.resolve("redisson.yaml"), Topologies.of(servers) + "  retryAttempts: 0\n");
            servers.sentinels()
                    .forEach(sentinel -> sentinel.ask(
                            "SENTINEL", "SET", RedisSentinels.SERVICE, "down-after-milliseconds", "600000"));
            servers.master().kill();

            try (LockManager locks =
                    LockManager.open("redisson:" + file, ManagerOptions.DEFAULTS.withAnswerWithin(LIMIT))) {
                assertThatThrownBy(() -> locks.lock("early").tryAcquire()).hasMessageContaining("Connection refused");

                servers.sentinels().get(0).ask("SENTINEL", "FAILOVER", RedisSentinels.SERVICE);
                servers.awaitMaster(servers.replica());

                assertThat(locks.lock("late").acquire(LIMIT).release()).isEqualTo(ReleaseOutcome.RELEASED);
            }
        }
    }
}
