// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.parallel.ExecutionMode.CONCURRENT;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.command.InstalledCommand.Result;
import io.polylock.command.InstalledCommand.Running;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisQuorum;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReadLeases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What {@code polylock run} does with its command, on Redis. */
@Execution(CONCURRENT)
@Tag("tools")
class RunIT {

    private static final RedisServer SERVER = RedisServer.start();
    private static final LockManager OTHER_HOST = LockManager.open(SERVER.url());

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

    @ParameterizedTest
    @CsvSource({
        "exit 7, 7, ''", //
        "kill -KILL $$, 137, ''",
        "kill -TERM $$, 143, ''"
    })
    void theExitCodeOfTheCommandIsPassedOn(String script, int code) {
        assertThat(polylock.run("run", "codes/" + code, "-c", script)).isEqualTo(new Result(code, "", ""));
    }

    @ParameterizedTest
    @CsvSource({
        "-n, 75, taken", //
        "-w 0, 75, taken",
        "-n -w 1h, 75, taken",
        "-e --timeout .5, 75, taken",
        "-x --nonblock --conflict-exit-code 3, 3, taken",
        "--exclusive --no-wait, 75, taken",
        "--nonblocking, 75, taken",
        "--nb, 75, taken",
        "--wait 0, 75, taken",
        "-n -E 0, 0, ''"
    })
    void aLockThatAnotherProcessHoldsHasAnExitCodeOfItsOwn(String options, int code, String message)
            throws InterruptedException {
        String name = "taken/" + options;
        try (Lease lease = OTHER_HOST.lock(name).tryAcquire().orElseThrow()) {
            String[] arguments = Stream.of(List.of("run"), List.of(options.split(" ")), List.of(name, "echo", "ran"))
                    .flatMap(List::stream)
                    .toArray(String[]::new);
            Result result = polylock.run(arguments);

            assertThat(result.code()).isEqualTo(code);
            assertThat(result.out()).isEmpty();
            assertThat(result.err().lines().count()).isEqualTo(message.isEmpty() ? 0 : 1);
            assertThat(result.err()).contains(message);
            assertThat(lease.isHeld()).isTrue();
        }
    }

    @Test
    void itWaitsUntilTheLockIsFreeAndSaysSo() throws InterruptedException {
        Lease lease = OTHER_HOST.lock("waits").tryAcquire().orElseThrow();
        Running running = polylock.start("run", "waits", "echo", "ran").awaitErr("waits for lock 'waits', held by ");
        assertThat(running.out()).isEmpty();
        lease.close();

        Result result = running.result();
        assertThat(result.code()).isZero();
        assertThat(result.out()).isEqualTo("ran\n");
        assertThat(result.err().lines().count()).isEqualTo(1);
    }

    @Test
    void anExplicitWaitCoversAStoreThatStartsLater() {
        try (RedisServer late = RedisServer.start()) {
            late.kill();
            Running running = polylock.start("run", "-u", late.url(), "-E", "0", "-w", "5m", "late", "echo", "ran")
                    .awaitErr("waits for the store, and then for the lock: ");
            late.restart();

            assertThat(running.result().code()).isZero();
            assertThat(running.out()).isEqualTo("ran\n");
        }
    }

    @Test
    void anExplicitWaitCoversTheCreationOfTheTable() {
        try (PostgresServer late = PostgresServer.start()) {
            late.kill();
            String url = late.url() + "&polylock.createTable=true";
            Running running = polylock.start("run", "-u", url, "-w", "5m", "late", "echo", "ran")
                    .awaitErr("waits for the store");
            late.restart();

            assertThat(running.result().code()).isZero();
            assertThat(running.err()).containsOnlyOnce("waits for");
        }
    }

    @Test
    void anExplicitWaitFailsAtItsEndWithoutAStoreAndAtOnceAfterARefusedLogin() {
        String wrongLogin = "redis://unknown:hush@" + SERVER.host() + ":" + SERVER.port();

        assertThat(polylock.run("run", "-u", "redis://127.0.0.1:1", "-E", "0", "-w", "3", "name", "true")
                        .code())
                .isEqualTo(125);
        Result refused = polylock.run("run", "-u", wrongLogin, "-w", "5m", "name", "true");
        assertThat(refused.code()).isEqualTo(125);
        assertThat(refused.err()).doesNotContain("waits");
    }

    @Test
    void aFailureOfPolylockItselfHasAnExitCodeOfItsOwn() throws IOException {
        Path text = Files.writeString(directory.resolve("text"), "no program");

        Result noStore = polylock.run("run", "-u", "redis://:hush@127.0.0.1:1", "name", "true");
        assertThat(noStore.code()).isEqualTo(125);
        assertThat(noStore.err())
                .startsWith("polylock: ")
                .contains("127.0.0.1:1")
                .doesNotContain("hush");
        assertThat(noStore.err().lines().count()).isEqualTo(1);

        assertThat(polylock.run("run", "--bogus", "name", "true"))
                .isEqualTo(new Result(125, "", "polylock: Unknown option: '--bogus'; see 'polylock run --help'\n"));
        assertThat(polylock.run("run", "name", text.toString()).code()).isEqualTo(126);
        assertThat(polylock.run("run", "name", "no-such-program"))
                .isEqualTo(new Result(127, "", "polylock: 'no-such-program' was not found; check the PATH\n"));
    }

    @Test
    void theArgumentsOfTheCommandAreNotTouched() throws IOException {
        Files.writeString(directory.resolve("file"), "replaced");
        String[] arguments = {"--help", "@file", "-n", "--", "$HOME *", "", "-u=x", "Grüße ☃", "'quoted'", "a\nb"};
        String[] all = Stream.concat(Stream.of("run", "arguments", "printf", "[%s]"), Stream.of(arguments))
                .toArray(String[]::new);

        Result result = polylock.start(
                        builder -> {
                            builder.directory(directory.toFile());
                            // as in a job of cron
                            builder.environment().keySet().removeAll(List.of("LANG", "LC_ALL", "LC_CTYPE"));
                        },
                        all)
                .result();

        assertThat(result.out()).isEqualTo("[" + String.join("][", arguments) + "]");
        assertThat(polylock.run("run", "separator", "--", "echo", "--", "-n").out())
                .isEqualTo("-- -n\n");
    }

    @Test
    void theJarAlsoHasWhatRedissonNeeds() throws InterruptedException {
        String url = SERVER.url().replace("redis:", "redisson:");
        try (LockManager locks = LockManager.open(url)) {
            Lease lease = locks.lock("redisson").acquire(InstalledCommand.LIMIT);
            Running running =
                    polylock.start("run", "-u", url, "redisson", "echo", "ran").awaitErr("waits for lock");
            lease.close();

            assertThat(running.result().code()).isZero();
            assertThat(running.out()).isEqualTo("ran\n");
        }
    }

    @Test
    void noShellReadsTheCommand() {
        assertThat(polylock.run("run", "shell", "echo one; echo two").code()).isEqualTo(127);
    }

    @Test
    void theCommandGetsTheInputAndTheEnvironmentWithNameAndToken() {
        Running running = polylock.start(
                builder -> {
                    builder.environment().keySet().removeAll(List.of("LANG", "LC_CTYPE"));
                    builder.environment().put("LC_ALL", "C");
                },
                "run",
                "environment",
                "sh",
                "-c",
                "cat; echo \"$POLYLOCK_NAME $POLYLOCK_TOKEN $LC_ALL ${POLYLOCK_HIDDEN_LC_ALL-unset}\"");
        running.write("input\n");

        assertThat(running.result().out()).matches("input\nenvironment [0-9]{10,} C unset\n");
    }

    @Test
    void ofTwoProcessesForOneJobOneRunsIt() throws IOException {
        Path log = directory.resolve("log");
        String[] job = {"run", "-n", "--hold-at-least", "1h", "job", "sh", "-c", "echo ran >>" + log};
        List<Running> processes = List.of(polylock.start(job), polylock.start(job));

        assertThat(processes.stream().map(each -> each.result().code())).containsExactlyInAnyOrder(0, 75);
        assertThat(log).hasContent("ran\n");
    }

    @Test
    void asManyProcessesRunAsThereArePermitsAndEachKnowsItsNumber() {
        String[] job = {
            "run", "-n", "--permits", "2", "--hold-at-least", "1h", "pair", "-c", "echo $POLYLOCK_NAME $POLYLOCK_PERMIT"
        };

        assertThat(List.of(polylock.run(job).out(), polylock.run(job).out()))
                .containsExactlyInAnyOrder("pair 1\n", "pair 2\n");
        assertThat(polylock.run(job)).satisfies(third -> {
            assertThat(third.code()).isEqualTo(75);
            assertThat(third.err()).contains("lock 'pair' is taken, all 2 permits are held");
        });
    }

    @Test
    void aSharedCommandRunsBesideReadersButNotBesideAWriterOrBeforeAWaitingOne() throws InterruptedException {
        DistributedLock lock = OTHER_HOST.lock("shared");
        Lease reader = lock.withMode(LockMode.READ).tryAcquire().orElseThrow();

        assertThat(polylock.script("$polylock run -sn shared $polylock ls shared")
                        .result())
                .satisfies(result -> assertThat(result.out()).contains("shared  readers (2)  "));

        // the request of a waiting writer, for a time that outlasts the test
        OTHER_HOST
                .feature(ReadLeases.class)
                .orElseThrow()
                .holdBackReaders(new LockRequest(
                        new LockName("shared"),
                        OwnerToken.random(),
                        "writer",
                        Duration.ofHours(1),
                        InstalledCommand.LIMIT));
        assertThat(polylock.run("run", "--shared", "-n", "shared", "true")).satisfies(result -> {
            assertThat(result.code()).isEqualTo(75);
            assertThat(result.err()).contains("held by readers (1)", "a waiting writer holds back new readers");
        });

        reader.close();
        Lease written = lock.tryAcquire().orElseThrow();
        assertThat(polylock.run("run", "-sn", "shared", "true")).satisfies(result -> {
            assertThat(result.code()).isEqualTo(75);
            assertThat(result.err()).contains("is taken, held by ").doesNotContain("readers");
        });
        written.close();
    }

    @Test
    void aQuorumRefusesASharedCommand() {
        try (RedisQuorum quorum = RedisQuorum.start(3)) {
            Result result = polylock.run("run", "-s", "-u", quorum.url(), "name", "echo", "ran");

            assertThat(result.code()).isEqualTo(125);
            assertThat(result.out()).isEmpty();
            assertThat(result.err())
                    .startsWith("polylock: -s needs read leases")
                    .hasLineCount(1);
        }
    }

    @Test
    void theLockIsFreeAfterTheCommandUnlessItIsHeldForAMinimumTime() {
        assertThat(polylock.run("run", "free", "true").code()).isZero();
        assertThat(polylock.run("ls", "free").code()).isEqualTo(1);

        assertThat(polylock.run("run", "--hold-at-least", "1h", "once", "true").code())
                .isZero();
        assertThat(polylock.run("run", "-n", "once", "true").code()).isEqualTo(75);
    }

    @Test
    void aShortMinimumHoldDoesNotLastForTheTtl() {
        assertThat(polylock.run("run", "--hold-at-least", "20s", "short", "true")
                        .code())
                .isZero();

        assertThat(OTHER_HOST.holder("short").orElseThrow().remaining().orElseThrow())
                .isLessThanOrEqualTo(Duration.ofSeconds(20));
    }

    @Test
    void aCommandThatRunsLongerGetsTheFullTtlButDoesNotLeaveIt() {
        Running running = polylock.start(builder -> {}, "run", "--hold-at-least", "5s", "longer", "cat");
        Eventually.until(
                InstalledCommand.LIMIT,
                () -> OTHER_HOST
                        .holder("longer")
                        .filter(holder -> holder.remaining().orElseThrow().toSeconds() > 5)
                        .isPresent());
        running.closeInput();

        assertThat(running.result()).isEqualTo(new Result(0, "", ""));
        assertThat(OTHER_HOST.holder("longer")).isEmpty();
    }

    @Test
    void aProgramThatCannotStartDoesNotKeepTheLock() {
        Result result = polylock.script(
                        "echo '#!/missing' >job; chmod +x job; \"$polylock\" run --hold-at-least 1h unused ./job")
                .result();

        assertThat(result).isEqualTo(new Result(127, "", "polylock: './job' needs '/missing', which was not found\n"));
        assertThat(OTHER_HOST.holder("unused")).isEmpty();
    }

    @Test
    void aLocaleThatIsNotInstalledDoesNotChangeTheName() throws InterruptedException {
        assertThat(OTHER_HOST.lock("März").tryAcquire()).isPresent();

        assertThat(polylock.script("env LC_ALL=xx_XX.UTF-8 \"$polylock\" run -n $'M\\xc3\\xa4rz' true")
                        .result()
                        .code())
                .isEqualTo(75);
    }

    @ParameterizedTest
    @CsvSource({"-v, --url", "--verbose, -u"})
    void verbosePrintsTheLogOfTheLibrary(String verbose, String url) {
        String takeAway = "\"$polylock\" release --force $POLYLOCK_NAME; exec sleep 600";
        Result result = polylock.script("\"$polylock\" run %s %s $POLYLOCK_URL -t 10s log%s -c '%s'"
                        .formatted(verbose, url, verbose, takeAway))
                .result();

        // Without the option, the command replaces this line with one of its own.
        assertThat(result.err()).contains("polylock: WARNING the lease on lock 'log" + verbose + "'");
    }

    @Test
    void eachRunMarksItsProcessesWithAValueOfItsOwn() {
        String first = polylock.run("run", "mark", "printenv", "POLYLOCK_RUN").out();

        assertThat(first).isNotBlank();
        assertThat(polylock.run("run", "mark", "printenv", "POLYLOCK_RUN").out())
                .isNotBlank()
                .isNotEqualTo(first);
    }

    @Test
    void withoutTheForkedShellTheJvmStartsTheProgram() {
        Result result = polylock.script("""
        POLYLOCK_JAVA_OPTIONS=-Dpolylock.fork= JAVA_TOOL_OPTIONS=-XX:+UseG1GC directory=mine \\
          "$polylock" run jvm sh -c 'echo $POLYLOCK_NAME $JAVA_TOOL_OPTIONS $directory ${_JAVA_OPTIONS-unset}; exit 7'
        """).result();

        assertThat(result).isEqualTo(new Result(7, "jvm -XX:+UseG1GC mine unset\n", ""));
    }

    @Test
    void aListThatCannotBeWrittenIsAFailure() {
        Result result = polylock.script("\"$polylock\" ls --json >&-").result();

        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).endsWith("polylock: cannot write to the standard output\n");
    }

    @Test
    void releaseLeavesAHolderThatItHasNotShown() throws InterruptedException {
        Lease shown = OTHER_HOST.lock("asked").tryAcquire().orElseThrow();
        Running release = polylock.start(builder -> {}, "release", "asked").awaitOut("Take it away?");
        shown.close();
        assertThat(OTHER_HOST.lock("asked").tryAcquire()).isPresent();
        release.write("y\n");

        assertThat(release.result().code()).isEqualTo(1);
        assertThat(OTHER_HOST.holder("asked")).isPresent();
    }

    @Test
    void aNameCoversItsPermitsAndReleaseTakesSeveralNames() throws InterruptedException {
        Lease second = OTHER_HOST.lock("bank#permit-100").tryAcquire().orElseThrow();
        Lease first = OTHER_HOST.lock("bank#permit-2").tryAcquire().orElseThrow();
        Lease account = OTHER_HOST.lock("account").tryAcquire().orElseThrow();

        assertThat(polylock.run("ls", "bank").out().lines().map(line -> line.substring(0, line.indexOf(' '))))
                .containsExactly("LOCK", second.lockName(), first.lockName());
        Running asked = polylock.start(builder -> {}, "release", "bank", "account");
        asked.write("y\nn\ny\n");
        assertThat(asked.result().code()).isEqualTo(1);
        assertThat(Stream.of(second, first, account)
                        .map(lease -> OTHER_HOST.holder(lease.lockName()).isPresent()))
                .containsExactly(false, true, false);
        assertThat(polylock.run("release", "--force", "bank").code()).isZero();
        assertThat(polylock.run("ls", "bank").code()).isEqualTo(1);
    }
}
