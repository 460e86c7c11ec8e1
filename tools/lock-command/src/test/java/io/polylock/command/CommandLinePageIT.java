// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/command-line.md and docs/scheduled-jobs.md. */
@Tag("tools")
class CommandLinePageIT {

    private static final String EXAMPLE_URL = "redis://localhost:6379";
    private static final Pattern BLOCK = Pattern.compile("```(\\w+)\n(.*?)```", Pattern.DOTALL);

    /** Values that differ in each run: hosts with process ids, fencing tokens and times. */
    private static final Pattern VALUE = Pattern.compile("[A-Za-z0-9.-]+:[0-9]+|[0-9.]+");

    /** The programs of the examples for cron and systemd. */
    private static final List<String> PROGRAMS = List.of("pg_dump", "report");

    /** The places of a command in these examples. */
    private static final Pattern SCHEDULED =
            Pattern.compile("(?m)^(?:0 3 \\* \\* \\* |ExecStart=/usr/local/bin/)(.*)$");

    @TempDir
    private Path directory;

    /** For each test, because a scheduled command keeps its lock for a while. */
    private final RedisServer server = RedisServer.start();

    @AfterEach
    void stop() {
        server.close();
    }

    @TestFactory
    Stream<DynamicTest> theSessionsPrintWhatThePageSays() {
        return blocks("command-line.md", "console")
                .map(session ->
                        DynamicTest.dynamicTest(session.lines().findFirst().orElseThrow(), () -> {
                            List<String> lines = session.lines().toList();
                            String script = lines.stream()
                                    .filter(line -> line.startsWith("$ "))
                                    .map(line -> line.substring(2))
                                    .collect(Collectors.joining("\n"));
                            String expected = lines.stream()
                                    .filter(line -> !line.startsWith("$ "))
                                    .map(line -> line + "\n")
                                    .collect(Collectors.joining());
                            assertThat(comparable(shell(script.replace(EXAMPLE_URL, server.url()))))
                                    .isEqualTo(comparable(expected));
                        }));
    }

    @Test
    void theScheduledCommandsRun() throws IOException {
        for (String program : PROGRAMS) {
            Path file = Files.writeString(directory.resolve(program), "#!/bin/sh\necho \"$0 $*\"\n");
            assertThat(file.toFile().setExecutable(true)).isTrue();
        }
        List<String> commands = Stream.of("crontab", "ini")
                .flatMap(language -> blocks("scheduled-jobs.md", language))
                .flatMap(block -> SCHEDULED.matcher(block).results())
                .map(line -> line.group(1))
                .toList();

        assertThat(commands).hasSameSizeAs(PROGRAMS);
        List<String> printed = new ArrayList<>();
        commands.forEach(command -> printed.add(shell(command)));
        for (int i = 0; i < PROGRAMS.size(); i++) {
            assertThat(printed.get(i)).startsWith(directory.resolve(PROGRAMS.get(i)) + " ");
        }
    }

    private static Stream<String> blocks(String name, String language) {
        Path page = Path.of(System.getProperty("polylock.root"), "docs", name);
        try {
            return BLOCK.matcher(Files.readString(page))
                    .results()
                    .filter(block -> block.group(1).equals(language))
                    .map(block -> block.group(2));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String comparable(String output) {
        return VALUE.matcher(output).replaceAll("#").replaceAll(" +", " ");
    }

    /** Runs a script with the installed command and the programs of this test on the PATH. */
    private String shell(String script) {
        try {
            Path output = Files.createTempFile(directory, "output", ".txt");
            ProcessBuilder builder = new ProcessBuilder("sh", "-c", script)
                    .redirectErrorStream(true)
                    .redirectInput(Path.of("/dev/null").toFile())
                    .redirectOutput(output.toFile());
            builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
            builder.environment().put("POLYLOCK_URL", server.url());
            builder.environment()
                    .merge("PATH", directory + ":" + InstalledCommand.DIRECTORY + ":", (path, first) -> first + path);
            Process process = builder.start();
            try {
                assertThat(process.waitFor(InstalledCommand.LIMIT.toSeconds(), TimeUnit.SECONDS))
                        .isTrue();
                return Files.readString(output, UTF_8);
            } finally {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        } catch (IOException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }
}
