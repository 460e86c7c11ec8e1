// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import io.polylock.command.InstalledCommand.Result;
import io.polylock.command.InstalledCommand.Running;
import io.polylock.servers.LockServer;
import io.polylock.servers.testing.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What happens to a command whose lock is lost, and what operators see of it, on each store. */
@Execution(CONCURRENT)
@Tag("tools")
class LockLossIT {

    private static final Duration TTL = Duration.ofSeconds(10);

    /** Matches at most the TTL. */
    private static final String TIME_LEFT = "([0-9]\\.[0-9]|10) s";

    /** Goes on after SIGTERM. */
    private static final String STUBBORN = "trap 'echo got TERM' TERM; echo $$; while :; do sleep 0.1; done";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @EnumSource
    void theCommandEndsBeforeItsLockIfTheStoreIsGone(Store store) {
        try (LockServer server = store.start();
                InstalledCommand polylock = new InstalledCommand(directory, Store.url(server))) {
            Running running = polylock.start("run", "-t", "10s", "backup", "sh", "-c", STUBBORN)
                    .awaitOut("\n");
            long pid = Long.parseLong(running.out().strip());
            Store.kill(server);
            long startNanos = System.nanoTime();
            Eventually.until(
                    InstalledCommand.LIMIT,
                    () -> ProcessHandle.of(pid)
                            .filter(RunningCommand::isRunning)
                            .isEmpty());
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(TTL);

            Result result = running.result();
            assertThat(result.code()).isEqualTo(124);
            assertThat(result.out()).contains("got TERM");
            assertThat(result.err())
                    .containsOnlyOnce("polylock: renewing lock 'backup' failed; ")
                    .containsPattern(
                            "polylock: lock 'backup' was not renewed and ends in [0-3]\\.[0-9] s; sends SIGTERM")
                    .contains("polylock: the command still runs; sends SIGKILL\n")
                    .doesNotContain("\tat ");
        }
    }

    @ParameterizedTest
    @EnumSource
    void operatorsSeeTheHolderAndCanTakeItsLock(Store store) {
        try (LockServer server = store.start();
                InstalledCommand polylock = new InstalledCommand(directory, Store.url(server))) {
            assertThat(polylock.run("run", "codes", "sh", "-c", "exit 7").code())
                    .isEqualTo(7);
            Running running = polylock.start("run", "-t", "10s", "backup", "sh", "-c", "echo started; exec sleep 600")
                    .awaitOut("started");
            assertThat(polylock.run("run", "-n", "backup", "true").code()).isEqualTo(75);

            String holder = "[^ ]+:" + running.pid();
            assertThat(polylock.run("ls").out())
                    .matches("LOCK +HOLDER +TOKEN +TIME LEFT +HELD FOR\nbackup +" + holder + " +[0-9]+ +" + TIME_LEFT
                            + " +[0-9.]+ s\n");
            Result json = polylock.run("ls", "backup", "--json");
            assertThat(json.out())
                    .as(json.err())
                    .matches("\\[\\{\"lock\": \"backup\", \"holder\": \"" + holder
                            + "\", \"token\": [0-9]+, \"millisLeft\": [0-9]+, \"millisHeld\": [0-9]+}]\n");

            Result unanswered = polylock.run("release", "backup");
            assertThat(unanswered.code()).isEqualTo(1);
            assertThat(unanswered.out())
                    .matches("lock 'backup' is held by " + holder + " for [0-9.]+ s, " + TIME_LEFT
                            + " left. Take it away\\? .*");
            Running asked = polylock.start(builder -> {}, "release", "backup");
            asked.write("y\n");
            assertThat(asked.result().code()).isZero();
            assertThat(asked.out()).containsPattern("lock 'backup' is free now; it was held by " + holder);

            Result lost = running.result();
            assertThat(lost.code()).isEqualTo(124);
            assertThat(lost.err())
                    .isEqualTo("polylock: lock 'backup' is lost (revoked); sends SIGTERM to the command\n");
            assertThat(polylock.run("release", "--force", "backup"))
                    .isEqualTo(new Result(0, "lock 'backup' was free already\n", ""));
        }
    }
}
