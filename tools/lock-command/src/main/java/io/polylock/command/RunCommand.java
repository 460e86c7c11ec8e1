// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code polylock run}: checks the options, waits for the lock, and runs a program while it is held. */
@Command(
        name = "run",
        customSynopsis = {
            "polylock run [OPTIONS] NAME COMMAND [ARG...]",
            "       polylock run [OPTIONS] NAME -c SHELL_CODE"
        },
        description = {
            "Waits for the lock NAME, runs COMMAND while it is held, and releases it.",
            "",
            "The lock is renewed while COMMAND runs. If it cannot be renewed, COMMAND is ended before another machine can get"
                    + " the lock. If an operator takes it away, COMMAND is ended at the next renewal. COMMAND gets the"
                    + " lock's name, fencing token and permit in POLYLOCK_NAME, POLYLOCK_TOKEN and POLYLOCK_PERMIT. POLYLOCK_RUN"
                    + " marks its processes. Options after NAME belong to COMMAND. A DURATION is in seconds, or has a unit: 500ms, 10s, 5m, 2h."
        },
        optionListHeading = "%nOptions:%n",
        footerHeading = "%nExamples:%n",
        footer = {
            "  # cron, on every machine",
            "  0 3 * * * polylock run -n -E 0 --hold-at-least 1m backup pg_dump shop",
            "  # systemd",
            "  ExecStart=/usr/local/bin/polylock run -n report /opt/report",
            "  SuccessExitStatus=TEMPFAIL",
            "  # Kubernetes",
            "  command: [\"polylock\", \"run\", \"-w\", \"5m\", \"migrate\", \"./migrate\"]",
            "",
            "Exit code:",
            "  the one of COMMAND, or 128 + N after signal N, or",
            "   75  the lock was held by another process; -E changes this code",
            "  124  the lock was lost, and COMMAND was ended",
            "  125  polylock itself failed, for example because the store does not answer",
            "  126  COMMAND cannot be run",
            "  127  COMMAND was not found"
        },
        exitCodeOnInvalidInput = ExitCodes.RUN_FAILED,
        exitCodeOnExecutionException = ExitCodes.RUN_FAILED,
        sortOptions = false,
        mixinStandardHelpOptions = true,
        versionProvider = LockCommands.Version.class)
final class RunCommand implements Callable<Integer> {

    private static final Duration FOR_EVER = Duration.ofDays(36_500);
    private static final Duration SHORTEST_TTL = Duration.ofSeconds(1);
    private static final int LARGEST_EXIT_CODE = 255;
    private static final int MOST_PERMITS = 100;

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = {"-n", "--no-wait", "--nonblock", "--nonblocking", "--nb"},
            description = "Do not wait if another process holds the lock.")
    private boolean noWait;

    @Option(
            names = {"-w", "--wait", "--timeout"},
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            description =
                    "Wait at most this long, also for a store that starts later. The default is to wait for ever, but only for the lock; 0 is the same as -n.")
    private Optional<Duration> wait = Optional.empty();

    @Option(
            names = {"-t", "--ttl"},
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            defaultValue = "30s",
            description = "How long the lock stays taken if this machine crashes: at least 1s, 30s by default.")
    private Duration ttl = Duration.ZERO;

    @Option(
            names = "--hold-at-least",
            paramLabel = "DURATION",
            converter = DurationConverter.class,
            defaultValue = "0",
            description = "Keep the lock this long even if COMMAND ends earlier, so that a job runs only once although"
                    + " the clocks of the machines differ.")
    private Duration holdAtLeast = Duration.ZERO;

    @Option(
            names = "--permits",
            paramLabel = "N",
            defaultValue = "1",
            description = "Let up to N processes hold the lock at the same time: 1 to 100, 1 by default.")
    private int permits;

    @Option(
            names = {"-E", "--conflict-exit-code"},
            paramLabel = "CODE",
            defaultValue = "" + ExitCodes.LOCK_IS_HELD,
            description = "The exit code if another process holds the lock, 75 by default. With 0, nothing is printed"
                    + " then.")
    private int conflictExitCode;

    @Option(
            names = {"-s", "--shared"},
            description =
                    "Hold the lock for reading: together with other readers, but with no process that holds it without -s.")
    private boolean shared;

    @Option(
            names = {"-x", "-e", "--exclusive"},
            description = "Has no effect, because a lock is exclusive without -s and --permits.")
    private boolean exclusive;

    @Mixin
    private final StoreOptions store = new StoreOptions();

    @Parameters(index = "0", paramLabel = "NAME", converter = ArgumentText.class, description = "The name of the lock.")
    private String name = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "COMMAND",
            description = "The program and its arguments. -c '...' runs a line of code in $SHELL.")
    private List<String> command = List.of();

    @Override
    public Integer call() throws InterruptedException {
        checkOptions();
        Program program = program();
        try (BackgroundOutput output = new BackgroundOutput()) {
            return run(program, store.openMessages(output));
        }
    }

    private int run(Program program, Messages messages) throws InterruptedException {
        SignalRelay signals = SignalRelay.install(Thread.currentThread());
        Optional<Duration> limit = noWait ? Optional.of(Duration.ZERO) : wait;
        // Without a limit, a store that does not answer the first request ends the call, because its URL may be wrong.
        StoreWait storeWait = new StoreWait(limit.orElse(Duration.ZERO), messages);
        try (LockManager locks = storeWait.open(store::open)) {
            // A TTL that the user has chosen also says how long an outage the command must survive.
            boolean hasOwnTtl =
                    Objects.requireNonNull(spec).commandLine().getParseResult().hasMatchedOption("--ttl");
            Duration firstTtl = hasOwnTtl ? ttl : HeldLock.firstTtl(ttl, holdAtLeast);
            LockMode mode = shared ? LockMode.READ : LockMode.WRITE;
            if (shared && locks.feature(ReadLeases.class).isEmpty()) {
                throw usageError(
                        "-s needs read leases, which this store does not have: remove -s, or use Redis without a quorum,"
                                + " PostgreSQL, MySQL, MariaDB or MongoDB");
            }
            DistributedLock lock = locks.lock(name)
                    .withTtl(firstTtl)
                    .withMinHold(holdAtLeast)
                    .withPermits(permits)
                    .withMode(mode);
            LockWait lockWait =
                    new LockWait(locks, lock, permits, mode, conflictExitCode == 0 ? Messages.NONE : messages);
            Optional<Lease> lease = lockWait.acquire(limit.isPresent() ? storeWait.forLock() : FOR_EVER, storeWait);
            if (lease.isEmpty()) {
                lockWait.reportHolder();
                return conflictExitCode;
            }
            return new LockedCommand(new HeldLock(lock, lease.get(), firstTtl, ttl, holdAtLeast), signals, messages)
                    .run(program);
        } catch (InterruptedException e) {
            return signals.exitCode().orElseThrow(() -> e);
        }
    }

    private void checkOptions() {
        if (ttl.compareTo(SHORTEST_TTL) < 0) {
            throw usageError("the TTL must be at least 1s, because COMMAND needs time to end before the lock does");
        }
        if (permits < 1 || permits > MOST_PERMITS) {
            throw usageError("the number of permits must be 1 to " + MOST_PERMITS + " but was " + permits);
        }
        if (permits > 1 && exclusive) {
            throw usageError(
                    "-x asks for an exclusive lock, and --permits for " + permits + " holders: remove one of them");
        }
        if (shared && exclusive) {
            throw usageError("-x asks for an exclusive lock, and -s for a shared one: remove one of them");
        }
        if (shared && permits > 1) {
            throw usageError("-s asks for a lock that readers share, and --permits for " + permits
                    + " holders: remove one of them");
        }
        if (conflictExitCode < 0 || conflictExitCode > LARGEST_EXIT_CODE) {
            throw usageError("an exit code must be 0 to " + LARGEST_EXIT_CODE + " but was " + conflictExitCode);
        }
    }

    private Program program() {
        if (!List.of("-c", "--command").contains(command.getFirst())) {
            return new Program(List.of(), withoutSeparator());
        }
        if (command.size() != 2) {
            throw usageError("-c needs exactly one argument");
        }
        String shell = System.getenv().getOrDefault("SHELL", "");
        return new Program(List.of(shell.isEmpty() ? "/bin/sh" : shell, "-c"), command.subList(1, 2));
    }

    /** The command without the "--" that other programs need before a command with options. */
    private List<String> withoutSeparator() {
        if (!command.getFirst().equals("--")) {
            return command;
        }
        if (command.size() == 1) {
            throw usageError("Missing required parameter: 'COMMAND'");
        }
        return command.subList(1, command.size());
    }

    private ParameterException usageError(String message) {
        return new ParameterException(Objects.requireNonNull(spec).commandLine(), message);
    }
}
