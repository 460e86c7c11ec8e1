// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MongoServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.TestCertificates;
import io.polylock.spi.LockBackendFactory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs rules that break connections or shift clocks against a server that is known only by its URL. */
@Tag("tools")
class UrlFaultsIT {

    private static final String PASSED = "Conforms in the rules that ran.\n";

    @Test
    void aRedisWithAPasswordIsReachedThroughTheProxy() {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword("hush"))) {
            assertThat(run(server.url(), "WAY-1,WAY-3,WAY-8")).endsWith(PASSED).doesNotContain("hush");
        }
    }

    @Test
    void aPostgresqlIsReachedThroughTheProxy() {
        try (PostgresServer server = PostgresServer.start()) {
            assertThat(run(server.url() + "&polylock.createTable=true", "WAY-1,WAY-3,WAY-8"))
                    .endsWith(PASSED);
        }
    }

    @Test
    @Tag("mongodb")
    void aMongoDbIsReachedThroughTheProxyOnlyByADirectConnection() {
        try (MongoServer server = MongoServer.start()) {
            server.admin("{createUser: 'joe', pwd: 'hush', roles: ['readWriteAnyDatabase']}");
            String direct = server.url().replace("//", "//joe:hush@") + "&authSource=admin";

            assertThat(run(direct, "FLT-14,WAY-1,WAY-3,WAY-8", "--wrong-password"))
                    .endsWith(PASSED)
                    .doesNotContain("hush");
            assertThat(run(direct.replace("directConnection=true&", ""), "ACQ-1,WAY-1"))
                    .contains("passed          ACQ-1")
                    .containsPattern("not verified {4}WAY-1 .*directConnection=true");
        }
    }

    @Test
    void rulesWhoseRequestsTheProxyCannotReadAreNotVerified() {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(TestCertificates.create()))) {
            assertThat(run(server.url(), "ACQ-1,WAY-3,WAY-8"))
                    .containsPattern("not verified {4}WAY-3 .*a connection without TLS")
                    .endsWith("1 of 3 rules passed, and 2 were not verified.\n");
        }
    }

    @Test
    void aBackendThatJudgesExpiryByTheClockOfItsClientFails(@TempDir Path directory) throws IOException {
        Path services = Files.createDirectories(directory.resolve("META-INF/services"));
        Files.writeString(
                services.resolve(LockBackendFactory.class.getName()), ClientClockBackend.Factory.class.getName());
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS)) {
            assertThat(run(
                            "client-clock://127.0.0.1:" + server.port(),
                            "EXP-2,PRO-7",
                            "--classpath",
                            directory.toString()))
                    .contains("passed          EXP-2", "failed          PRO-7")
                    .containsPattern("a process whose wall clock is \\d+ ms ahead got a lock that another owner holds");
        }
    }

    private static String run(String url, String rules, String... options) {
        StringWriter out = new StringWriter();
        int _ = Main.commandLine()
                .setOut(new PrintWriter(out, true))
                .setErr(new PrintWriter(out, true))
                .execute(Stream.concat(Stream.of("tck", url, "--rules", rules), Stream.of(options))
                        .toArray(String[]::new));
        return out.toString();
    }
}
