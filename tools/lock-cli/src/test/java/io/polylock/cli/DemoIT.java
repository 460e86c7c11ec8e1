// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;

@Tag("tools")
@Timeout(60)
class DemoIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    @TempDir
    private Path temporary;

    private final Set<ProcessHandle> seen = new HashSet<>();

    @Execution(CONCURRENT)
    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "MONGODB")
    void noHoldsOverlapWhenAWorkerIsKilledAndAnotherPausedAndNothingIsLeft(DemoStore backend) throws Exception {
        Path picture = temporary.resolve("demo.svg");
        String text = run("demo", "--seconds=5", "--backend=" + backend, "--picture=" + picture);

        assertThat(text)
                .contains("is killed (SIGKILL) while it holds the lock", "is paused (SIGSTOP) while it holds the lock")
                .contains("finds that its lease is lost and does not write the counter")
                .contains("is notified that its lease is lost: ")
                .contains("cannot release: LeaseLostException: ")
                .contains("writes to the ledger anyway: rejected")
                .containsPattern("total +[0-9]+ +[0-9.]+ s +1 +[1-9]")
                .contains("overlaps: 0 ", "lost updates: 0 ", "fencing tokens out of order: 0")
                .doesNotContain("OVERLAP", "\u001b");
        assertThat(picture)
                .content(UTF_8)
                .contains("no two leases overlap", ">worker 5<", ">killed<", ">paused<", ">write refused<");
        if (backend == DemoStore.REDLOCK) {
            assertThat(text).contains("one of the five Redis servers (port", "the other servers are still a quorum: ");
        }
        assertNothingIsLeft();
    }

    @Test
    @Tag("mongodb")
    void theDemoStartsAnInstalledMongoDb() throws Exception {
        noHoldsOverlapWhenAWorkerIsKilledAndAnotherPausedAndNothingIsLeft(DemoStore.MONGODB);
    }

    @Execution(CONCURRENT)
    @Test
    void aLockThatIgnoresOwnersIsDetectedAndNothingIsLeft() throws Exception {
        Path picture = temporary.resolve("demo.svg");
        String text = run("demo", "--break", "--seconds=5", "--picture=" + picture);

        assertThat(text)
                .contains("OVERLAP: ", "This lock is broken, and the result shows it.")
                .doesNotContain("overlaps: 0 ");
        assertThat(picture).content(UTF_8).contains("lock: leases overlap", "<rect class=\"band\"");
        assertNothingIsLeft();
    }

    /** The ways to end the demo from outside. */
    enum End {
        TERMINATED {
            @Override
            void end(Process demo) {
                demo.destroy();
            }
        },
        KILLED {
            @Override
            void end(Process demo) {
                demo.destroyForcibly();
            }
        };

        abstract void end(Process demo);
    }

    @Execution(CONCURRENT)
    @ParameterizedTest
    @EnumSource
    void nothingIsLeftOfADemoThatEndsWhileAWorkerIsPaused(End end) throws Exception {
        Process demo = start("demo", "--seconds=5");
        try (BufferedReader out = new BufferedReader(new InputStreamReader(demo.getInputStream(), UTF_8))) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                if (line.contains("(SIGSTOP)")) {
                    remember(demo);
                    break;
                }
            }
            end.end(demo);
            assertThat(demo.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        }

        assertThat(seen).as("workers, a server and helper processes").hasSizeGreaterThan(5);
        assertNothingIsLeft();
    }

    private String run(String... arguments) throws IOException, InterruptedException {
        Process demo = start(arguments);
        List<String> lines = new ArrayList<>();
        try (BufferedReader out = new BufferedReader(new InputStreamReader(demo.getInputStream(), UTF_8))) {
            for (String line = out.readLine(); line != null; line = out.readLine()) {
                lines.add(line);
                remember(demo);
            }
        }
        assertThat(demo.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        String text = String.join("\n", lines) + "\n";
        assertThat(demo.exitValue()).as(text).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(seen).as("workers, a server and helper processes").hasSizeGreaterThan(5);
        return text;
    }

    private Process start(String... arguments) throws IOException {
        // PostgreSQL runs under another account if root starts it
        Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rwx--x--x"));
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Djava.io.tmpdir=" + temporary,
                "-cp",
                System.getProperty("java.class.path"),
                Main.class.getName()));
        command.addAll(List.of(arguments));
        return new ProcessBuilder(command).redirectErrorStream(true).start();
    }

    private void remember(Process demo) {
        demo.descendants().forEach(seen::add);
    }

    private void assertNothingIsLeft() throws Exception {
        for (ProcessHandle process : seen) {
            try {
                process.onExit().get(LIMIT.toSeconds(), TimeUnit.SECONDS);
            } catch (TimeoutException stays) {
                throw new AssertionError("still there: " + process.pid() + " " + process.info(), stays);
            }
        }
        try (Stream<Path> files = Files.list(temporary)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .noneMatch(name -> name.startsWith("polylock-demo"));
        }
    }
}
