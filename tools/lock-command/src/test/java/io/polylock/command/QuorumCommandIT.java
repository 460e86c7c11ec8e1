// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisQuorum;
import io.polylock.servers.RedisServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

@Tag("tools")
class QuorumCommandIT {

    @Test
    void aNewQuorumWaitsUntilItIsInitialised() {
        try (RedisQuorum quorum = RedisQuorum.start(5)) {
            Output before = run("status", quorum.url());
            assertThat(before.code()).isEqualTo(CommandLine.ExitCode.SOFTWARE);
            assertThat(before.out().lines().toList())
                    .hasSize(6)
                    .last()
                    .isEqualTo("NO QUORUM: 0 of 5 nodes count, 3 are needed");
            assertThat(before.out().lines().limit(5)).allMatch(line -> line.contains("  does not count for another "));

            Output initialised = run("init", quorum.url());
            assertThat(initialised.out()).endsWith("a quorum: 5 of 5 nodes count, 3 are needed\n");
            assertThat(initialised.code()).isEqualTo(CommandLine.ExitCode.OK);

            assertThat(run("init", quorum.url()).code()).as("again").isEqualTo(CommandLine.ExitCode.OK);
            assertThat(run("status", quorum.url()).code()).isEqualTo(CommandLine.ExitCode.OK);
        }
    }

    @Test
    void itIsAQuorumAsLongAsMoreThanHalfCount() {
        try (RedisQuorum quorum = RedisQuorum.start(3)) {
            assertThat(run("init", quorum.url()).code()).isEqualTo(CommandLine.ExitCode.OK);

            RedisServer empty = quorum.servers().get(0);
            empty.kill();
            empty.restartEmpty();
            Output two = run("status", quorum.url());
            assertThat(two.code()).isEqualTo(CommandLine.ExitCode.OK);
            assertThat(two.out()).endsWith("a quorum: 2 of 3 nodes count, 2 are needed\n");
            Output refused = run("init", quorum.url());
            assertThat(refused.code()).isEqualTo(CommandLine.ExitCode.SOFTWARE);
            assertThat(refused.err()).startsWith("not initialised: ").contains("this quorum is not new");

            quorum.servers().get(1).kill();
            Output one = run("status", quorum.url());
            assertThat(one.code()).isEqualTo(CommandLine.ExitCode.SOFTWARE);
            assertThat(one.out())
                    .contains("  does not answer: ")
                    .endsWith("NO QUORUM: 1 of 3 nodes count, 2 are needed\n");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"status", "init"})
    void acceptsNodesWithSnapshotsWithoutAWarning(String command) {
        try (RedisQuorum quorum = RedisQuorum.start(3)) {
            assertThat(run("init", quorum.url()).err()).isEmpty();
            quorum.servers().subList(0, 2).forEach(node -> node.ask("CONFIG", "SET", "save", "3600 1"));

            Output output = run(command, quorum.url());

            assertThat(output.code()).isEqualTo(CommandLine.ExitCode.OK);
            assertThat(output.err()).isEmpty();
        }
    }

    private record Output(int code, String out, String err) {}

    private static Output run(String... arguments) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        CommandLine line =
                LockCommands.commandLine().setOut(new PrintWriter(out, true)).setErr(new PrintWriter(err, true));
        String[] all = new String[arguments.length + 1];
        all[0] = "quorum";
        System.arraycopy(arguments, 0, all, 1, arguments.length);
        return new Output(line.execute(all), out.toString(), err.toString());
    }
}
