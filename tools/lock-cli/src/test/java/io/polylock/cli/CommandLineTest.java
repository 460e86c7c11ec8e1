// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

@Tag("tools")
class CommandLineTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            --nope                              | Unknown option: '--nope'
            bogus                               | Unmatched argument at index 0: 'bogus'
            demo --workers 3                    | --workers must be 4 to 20 but was 3
            demo --seconds 4                    | --seconds must be 5 to 600 but was 4
            demo --seconds long                 | Invalid value for option '--seconds': 'long' is not an int
            demo --picture .                    | cannot write a picture to '.'
            demo --picture missing/demo.svg     | cannot write a picture to 'missing/demo.svg'
            demo --picture pom.xml/demo.svg     | cannot write a picture to 'pom.xml/demo.svg'
            demo --url nonsense                 | a lock URL must start with a scheme
            demo --url foo://host               | no backend on the class path opens foo URLs; found:
            demo --url foo://host --break       | no backend on the class path opens foo URLs; found:
            demo --url memory:x --backend redis | --backend starts a store and --url names one that runs
            demo --backend paper                | Invalid value for option '--backend': expected one of [REDIS, REDISSON, REDLOCK, POSTGRESQL, MONGODB]
            demo --url memory:here              | a memory: store exists in one process only
            demo redis://:hush@host             | Unmatched argument at index 1: 'redis:…'
            quorum status                       | no quorum: pass its URL, or set POLYLOCK_URL
            quorum status redlock://a,b         | a quorum must have 1, 3, 5 or 7 nodes but has 2
            quorum init redis://:hush@localhost | a quorum has a redlock URL, but this URL is for redis
            tck                                 | Missing required parameter: 'URL'
            tck foo://host                      | no backend on the class path opens foo URLs; found:
            tck jdbc:mariadb://a:hush@127.0.0.1:1/hush | the driver for this jdbc URL is missing: put the jar of org.mariadb.jdbc:mariadb-java-client
            tck jdbc:oracle:thin:a/hush@b:1:x   | a jdbc URL must begin with jdbc:postgresql:, jdbc:mysql: or jdbc:mariadb:
            """)
    void aWrongCallGetsOneSentenceAndAHint(String arguments, String sentence) {
        Output output = run(arguments.split(" "));

        assertThat(output.exitCode()).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(output.err()).startsWith(sentence).doesNotContain("\tat ", "hush");
        assertThat(output.err().lines().toList()).hasSize(2).last().asString().startsWith("Try 'polylock");
    }

    @Test
    void aStoreThatDoesNotAnswerGetsOneSentence() {
        Output output = run("demo", "--url", "redis://:hush@127.0.0.1:1");

        assertThat(output.exitCode()).isEqualTo(CommandLine.ExitCode.SOFTWARE);
        assertThat(output.err()).startsWith("cannot use redis://127.0.0.1:1: ").doesNotContain("hush", "\tat ");
        assertThat(output.err().lines().toList()).hasSize(1);
    }

    @Test
    void aDemoThatDoesNotRunLeavesNoPictureAndKeepsAnOldOne(@TempDir Path directory) throws IOException {
        Path old = Files.writeString(directory.resolve("old.svg"), "old");
        Path absent = directory.resolve("absent.svg");

        assertThat(run("demo", "--url=memory:x", "--picture=" + old).err()).startsWith("a memory: store");
        assertThat(run("demo", "--url=memory:x", "--picture=" + absent).err()).startsWith("a memory: store");

        assertThat(old).hasContent("old");
        assertThat(absent).doesNotExist();
    }

    @Test
    void helpShowsTheDemoAndTheKitAndHidesTheWorker() {
        Output output = run("--help");

        assertThat(output.exitCode()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(output.out())
                .contains("polylock demo --break", "polylock tck URL")
                .doesNotContain("worker");
    }

    @Test
    void theKitRunsAsASubcommand() {
        Output output = run("tck", "memory:x", "--rules", "ACQ-1");

        assertThat(output.exitCode()).isEqualTo(CommandLine.ExitCode.OK);
        assertThat(output.out()).contains("passed          ACQ-1").endsWith("Conforms in the rules that ran.\n");
    }

    private record Output(int exitCode, String out, String err) {}

    private static Output run(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine line = Main.commandLine().setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        return new Output(line.execute(arguments), out.toString(), err.toString());
    }
}
