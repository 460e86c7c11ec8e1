// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the scripts of the release in a small repository. */
@Tag("gate")
class ReleaseRecordsIT {

    private static final String COMMIT =
            "git add -A; git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm test";

    @Test
    void aReleaseNamesTheSuitesThatHaveNotPassedOnItsSources(@TempDir Path home) throws Exception {
        Files.createDirectory(home.resolve("project"));
        shell(home, "git init -q; cp -r \"$ROOT/.ci\" .; touch pom.xml README.md; " + COMMIT);
        shell(
                home,
                ". .ci/records.sh; mkdir -p \"$cache/passed\"; for suite in gate failover versions search tools; do touch \"$(record_of $suite)\"; done");
        assertThat(shell(home, ".ci/release 1.0.0 key")).contains("'.ci/run long containers'");
        assertThat(shell(home, ".ci/release --without-containers 1.0.0 key")).contains("'.ci/run long'");

        assertThat(shell(home, "echo prose >README.md; . .ci/records.sh; record_of tools"))
                .as("the record of an uncommitted change")
                .isEmpty();
        assertThat(shell(home, COMMIT + "; .ci/release 1.0.0 key")).contains("'.ci/run gate long containers'");
        assertThat(shell(home, "echo code >pom.xml; " + COMMIT + "; .ci/release 1.0.0 key"))
                .contains("'.ci/run gate failover versions search tools long containers'");
    }

    private static String shell(Path home, String commands) throws IOException, InterruptedException {
        Path output = home.resolve("output");
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", commands)
                .directory(home.resolve("project").toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("GIT_"));
        builder.environment()
                .putAll(Map.of("XDG_CACHE_HOME", home.toString(), "ROOT", System.getProperty("polylock.root")));
        Process process = builder.start();
        try {
            assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        } finally {
            process.destroyForcibly();
        }
        return Files.readString(output);
    }
}
