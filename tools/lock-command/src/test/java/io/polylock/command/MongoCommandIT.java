// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.command.InstalledCommand.Result;
import io.polylock.command.InstalledCommand.Running;
import io.polylock.servers.MongoServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the installed command on MongoDB. One test has all steps, because a server takes seconds to start. */
@Tag("mongodb")
@Tag("tools")
class MongoCommandIT {

    private static final String PASSWORD = "hush-hush";

    @TempDir
    private Path directory;

    @Test
    void theJarAloneIsEnough() throws IOException {
        try (MongoServer server = MongoServer.start();
                InstalledCommand command = new InstalledCommand(directory, url(server, PASSWORD))) {
            server.admin("{createUser: 'joe', pwd: '" + PASSWORD + "', roles: ['readWriteAnyDatabase']}");

            assertProgramsTakeTurnsQuietly(command);
            assertALockIsShownAndReleased(command);

            Result misspelled = command.run("ls", "-u", url(server, PASSWORD) + "&maxPolSize=5");
            assertThat(misspelled.err()).contains("unsupported option");

            Result refused = command.run("run", "-u", url(server, PASSWORD + "-wrong"), "job", "echo", "ran");
            assertFailed(refused, ExitCodes.RUN_FAILED);
            assertThat(refused.err()).containsIgnoringCase("login");

            server.kill();
            Running run = command.start("run", "job", "echo", "ran");
            assertFailed(command.run("ls"), ExitCodes.FAILED);
            assertFailed(run.result(), ExitCodes.RUN_FAILED);
        }
    }

    private void assertProgramsTakeTurnsQuietly(InstalledCommand command) throws IOException {
        Result all = command.script("""
                        for i in 1 2 3; do
                            "$polylock" run job sh -c 'echo $POLYLOCK_TOKEN >> turns; sleep 0.3; echo $POLYLOCK_TOKEN >> turns' &
                        done
                        wait
                        """).result();

        String withoutLongWaits = all.err().replaceAll("polylock: waits for lock 'job'.*\\R", "");
        assertThat(new Result(all.code(), all.out(), withoutLongWaits)).isEqualTo(new Result(0, "", ""));
        List<Long> tokens = Files.readAllLines(directory.resolve("turns")).stream()
                .map(Long::valueOf)
                .toList();
        assertThat(tokens).hasSize(6).isSorted();
        assertThat(Set.copyOf(tokens)).hasSize(3);
    }

    /** The TTL is long, because the first renewal after the revocation would end the script. */
    private static void assertALockIsShownAndReleased(InstalledCommand command) {
        Result used = command.script("""
                        "$polylock" run --ttl 10m job sh -c '
                            echo $POLYLOCK_TOKEN
                            "$polylock" ls
                            "$polylock" run -n job true; echo "taken $?"
                            "$polylock" release --force job
                            "$polylock" ls job; echo "free $?"'
                        """).result();

        String token = used.out().lines().findFirst().orElseThrow();
        assertThat(used.out())
                .containsPattern("job +\\S+ +" + token + " ")
                .contains("taken " + ExitCodes.LOCK_IS_HELD, "lock 'job' is free now", "free " + ExitCodes.NO);
    }

    private static void assertFailed(Result result, int exitCode) {
        assertThat(result.code()).isEqualTo(exitCode);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).startsWith("polylock: ").hasLineCount(1).doesNotContain(PASSWORD);
    }

    private static String url(MongoServer server, String password) {
        return server.url().replace("//", "//joe:" + password + "@") + "&authSource=admin";
    }
}
