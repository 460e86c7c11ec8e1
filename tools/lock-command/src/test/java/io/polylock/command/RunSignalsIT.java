// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.command.InstalledCommand.Running;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What signals to {@code polylock run} do, while it waits for the lock and while its command runs. */
@Execution(CONCURRENT)
@Tag("tools")
class RunSignalsIT {

    private static final RedisServer SERVER = RedisServer.start();
    private static final LockManager OTHER_HOST = LockManager.open(SERVER.url());

    /** The numbers of the signals on Linux. */
    private static final Map<String, Integer> NUMBERS = Map.of("HUP", 1, "INT", 2, "USR1", 10, "USR2", 12, "TERM", 15);

    @TempDir
    private Path directory;

    private InstalledCommand polylock;

    @BeforeEach
    void prepare() {
        polylock = new InstalledCommand(directory, SERVER.url());
    }

    @AfterEach
    void end() {
        polylock.close();
    }

    @AfterAll
    static void stop() {
        OTHER_HOST.close();
        SERVER.close();
    }

    /**
     * Returns whether this process ignores a signal, and so all processes that it starts. A shell script lets its background
     * jobs ignore SIGINT, and nohup lets a program ignore SIGHUP. A build may be started that way.
     */
    private static boolean isIgnoredHere(String signal) {
        Path status = Path.of("/proc/self/status");
        if (Files.notExists(status)) {
            return false;
        }
        try (Stream<String> lines = Files.lines(status)) {
            String ignored =
                    lines.filter(line -> line.startsWith("SigIgn:")).findFirst().orElseThrow();
            long bits =
                    Long.parseUnsignedLong(ignored.substring("SigIgn:".length()).strip(), 16);
            return (bits >>> (Objects.requireNonNull(NUMBERS.get(signal)) - 1) & 1) == 1;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @ParameterizedTest
    @CsvSource({"HUP, 129", "INT, 130", "TERM, 143"})
    void aSignalEndsTheWaitAtOnce(String signal, int code) throws InterruptedException {
        assumeThat(isIgnoredHere(signal)).isFalse();
        String name = "waits/" + signal;
        try (Lease lease = OTHER_HOST.lock(name).tryAcquire().orElseThrow()) {
            Running running = polylock.start("run", name, "echo", "ran").awaitErr("waits for lock");
            long startNanos = System.nanoTime();
            running.signal(signal);

            assertThat(running.result().code()).isEqualTo(code);
            assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isLessThan(Duration.ofSeconds(10));
            assertThat(running.out()).isEmpty();
            assertThat(lease.isHeld()).isTrue();
        }
    }

    @ParameterizedTest
    @CsvSource({"HUP", "INT", "TERM", "USR1", "USR2"})
    void theCommandGetsTheSignalAndItsExitCodeComesBack(String signal) throws InterruptedException {
        assumeThat(isIgnoredHere(signal)).isFalse();
        String name = "runs/" + signal;
        String script =
                "trap 'echo got " + signal + "; exit 3' " + signal + "; echo started; while :; do sleep 1; done";
        Running running = polylock.start("run", name, "sh", "-c", script).awaitOut("started");
        running.signal(signal);

        assertThat(running.result().code()).isEqualTo(3);
        assertThat(running.out()).isEqualTo("started\ngot " + signal + "\n");
        assertThat(OTHER_HOST.lock(name).tryAcquire()).as("the free lock").isPresent();
    }

    @Test
    void aShellThatGetsASignalLeavesNoProgramBehind() {
        Running running = polylock.start("run", "tree", "sh", "-c", "sleep 600 & echo $!; wait")
                .awaitOut("\n");
        long sleep = Long.parseLong(running.out().strip());
        running.signal("TERM");

        assertThat(running.result().code()).isEqualTo(143);
        assertThat(ProcessHandle.of(sleep).filter(RunningCommand::isRunning)).isEmpty();
    }

    @Test
    void theCommandEndsBeforeItsLockIfPolylockIsKilled() throws InterruptedException {
        Running running = polylock.start("run", "-t", "10s", "killed", "sh", "-c", "sleep 600 & echo $$ $!; wait")
                .awaitOut("\n");
        running.signal("KILL");

        assertEndsBeforeItsLock(running, "killed");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theCommandEndsIfPolylockIsKilledWhileItStartsTheCommand() throws InterruptedException {
        Running running = polylock.start(
                        "run", "-t", "10s", "starting", "sh", "-c", "echo $$; kill -KILL $PPID; exec sleep 20")
                .awaitOut("\n");

        assertEndsBeforeItsLock(running, "starting");
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aSignalToTheGroupArrivesOnceAndTheLockCoversTheCleanup() throws IOException {
        Files.writeString(
                directory.resolve("worker"),
                "trap 'echo cleans; head -n 1; exit' TERM; echo started; for i in $(seq 300); do sleep 0.1; done");
        Running running = polylock.script("exec setsid \"$polylock\" run group sh -c 'sh worker; true'")
                .awaitOut("started");
        running.signalGroup("TERM");

        running.awaitErr("keeps the lock until");
        assertThat(OTHER_HOST.holder("group")).isPresent();
        running.write("finished\n");
        assertThat(running.result().code()).isEqualTo(143);
        assertThat(running.out()).isEqualTo("started\ncleans\nfinished\n");
        assertThat(OTHER_HOST.holder("group")).isEmpty();
    }

    @Test
    void theCommandEndsBeforeTheNextHolderIfPolylockIsStopped() throws InterruptedException {
        Running running = polylock.start("run", "-t", "6s", "stopped", "sh", "-c", "echo $$; exec sleep 60")
                .awaitOut("\n");
        running.signal("STOP");

        OTHER_HOST.lock("stopped").acquire(InstalledCommand.LIMIT).close();
        assertThat(ProcessHandle.of(Long.parseLong(running.out().strip())).filter(RunningCommand::isRunning))
                .isEmpty();
        running.signal("CONT");
        assertThat(running.result().code()).isEqualTo(124);
    }

    @Test
    void aReaderThatHasStalledDoesNotKeepTheCommandRunning() {
        Running running = polylock.script(
                        "mkfifo log; exec \"$polylock\" run -t 6 stalled sh -c 'echo $$; exec yes >&2' 2<>log")
                .awaitOut("\n");
        OTHER_HOST.revoke("stalled");

        assertThat(running.result().code()).isEqualTo(124);
        assertThat(ProcessHandle.of(Long.parseLong(running.out().strip())).filter(RunningCommand::isRunning))
                .isEmpty();
    }

    private static void assertEndsBeforeItsLock(Running running, String lock) throws InterruptedException {
        String[] pids = running.out().strip().split(" ", -1);

        for (String pid : pids) {
            Eventually.until(
                    InstalledCommand.LIMIT,
                    () -> ProcessHandle.of(Long.parseLong(pid))
                            .filter(RunningCommand::isRunning)
                            .isEmpty());
        }
        assertThat(OTHER_HOST.lock(lock).tryAcquire())
                .as("a lease for another host")
                .isEmpty();
        assertThat(running.result().code()).isEqualTo(137);
    }
}
