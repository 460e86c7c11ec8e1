// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.QuorumMember;
import java.time.Duration;
import java.util.List;
import java.util.logging.Level;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A node of a quorum warns if a crash can make it forget locks unnoticed. */
class PersistenceWarningIT {

    private static final RedisServerOptions SNAPSHOTS = RedisServerOptions.DEFAULTS.withDefaultsOfRedis();

    @AutoClose
    private final LogCapture log = LogCapture.of(Level.WARNING);

    @ParameterizedTest
    @EnumSource
    void warnsOnceOfTheDefaultSnapshots(ClientKind kind) {
        try (RedisServer server = RedisServer.start(SNAPSHOTS)) {
            assertThat(warningsOfTwoChecks(server, kind))
                    .singleElement()
                    .asString()
                    .contains("(snapshots)", "appendfsync always", "save \"\"", "dump.rdb");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "no, everysec, '', 0",
        "yes, always, 60 1, 0",
        "yes, everysec, '', 1",
        "yes, no, '', 1",
        "no, always, 60 1, 1"
    })
    void warnsUnlessTheServerKeepsEverythingOrNothing(String appendOnly, String policy, String save, int warnings) {
        try (RedisServer server = RedisServer.start()) {
            server.ask("CONFIG", "SET", "appendonly", appendOnly);
            server.ask("CONFIG", "SET", "appendfsync", policy);
            server.ask("CONFIG", "SET", "save", save);

            assertThat(warningsOfTwoChecks(server, ClientKind.URL)).hasSize(warnings);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rename-command CONFIG \"\"", "user default on nopass ~* &* +@all -config"})
    void aServerThatHidesItsSettingsCausesNoWarningAndKeepsItsConnection(String line) {
        try (RedisServer server = RedisServer.start(SNAPSHOTS.withConfigLine(line))) {
            long before = connections(server);

            assertThat(warningsOfTwoChecks(server, ClientKind.URL)).isEmpty();
            assertThat(connections(server) - before)
                    .as("that of the backend, and that of this query")
                    .isEqualTo(2);
        }
    }

    private List<String> warningsOfTwoChecks(RedisServer server, ClientKind kind) {
        try (ClientKind.Opened opened = kind.open(server, RedisOptions.DEFAULTS)) {
            QuorumMember node = opened.backend().feature(QuorumMember.class).orElseThrow();
            assertThat(node.memory(Duration.ofSeconds(20)).incarnation())
                    .isEqualTo(node.memory(Duration.ofSeconds(20)).incarnation());
            return log.messages().stream()
                    .filter(line -> line.contains("in a crash"))
                    .toList();
        }
    }

    private static long connections(RedisServer server) {
        return Long.parseLong(
                server.ask("INFO", "stats").get(0).replaceFirst("(?s).*total_connections_received:([0-9]+).*", "$1"));
    }
}
