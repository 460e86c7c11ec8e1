// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("tools")
class RedisSentinelsIT {

    @Test
    void makeTheReplicaTheMasterAndLeaveNothing() {
        List<Path> directories;
        try (RedisSentinels sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS.withPassword("p w"))) {
            RedisServer first = sentinels.master();
            RedisServer second = sentinels.replica();
            directories = Stream.concat(sentinels.sentinels().stream(), Stream.of(first, second))
                    .map(RedisServer::directory)
                    .toList();
            assertThat(sentinels.url())
                    .matches("redis\\+sentinel://:p%20w@(127\\.0\\.0\\.1:\\d+,){2}127\\.0\\.0\\.1:\\d+/locks");
            assertThat(second.ask("ROLE")).startsWith("slave", first.host(), Integer.toString(first.port()));

            sentinels.changePlaces();

            assertThat(second.ask("ROLE")).startsWith("master");

            second.kill();
            sentinels.awaitMaster(first);

            assertThat(first.ask("ROLE")).startsWith("master");
        }
        assertThat(directories)
                .hasSize(5)
                .allSatisfy(directory -> assertThat(directory).doesNotExist());
    }
}
