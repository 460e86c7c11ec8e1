// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.command.UrlArgument;
import io.polylock.servers.LockServer;
import io.polylock.spi.BackendUrl;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The command {@code polylock demo}: checks its options, starts a store if none is given, and runs the demo. */
@Command(
        name = "demo",
        description = {
            "Shows how a distributed lock behaves when processes fail, with real processes and a real store.",
            "",
            "Worker processes compete for one lock. The worker that holds it reads a number from a file, works for a"
                    + " moment, and writes the next number. One worker is killed while it holds the lock. Another one is"
                    + " paused until its lease has expired, and then continues. At the end the demo checks that no two"
                    + " workers held the lock at the same time and that no update of the number was lost."
        },
        footerHeading = "%n",
        footer = {
            "The server and all worker processes end with the demo, also after Ctrl-C, and no temporary file is left.",
            "",
            "Exit code: 0 if no two workers held the lock at the same time and both faults happened, or with --break,"
                    + " if overlaps were shown; 1 if not, or if the store cannot be reached; 2 if an option or a parameter"
                    + " is wrong."
        },
        mixinStandardHelpOptions = true)
final class DemoCommand implements Callable<Integer> {

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(5);

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--break",
            description =
                    "Use a lock that ignores owners: a late release frees the lock of another worker. Shows overlaps"
                            + " and lost updates.")
    private boolean ignoreOwners;

    @Option(
            names = "--url",
            paramLabel = "URL",
            converter = UrlArgument.class,
            description =
                    "Use this store, such as redis://localhost:6379, and start none. The demo uses one lock there,"
                            + " named polylock-demo/... " + UrlArgument.HELP)
    private Optional<String> url = Optional.empty();

    @Option(
            names = "--backend",
            paramLabel = "NAME",
            description = "The store to start: ${COMPLETION-CANDIDATES}; redis by default.")
    private Optional<DemoStore> store = Optional.empty();

    @Option(
            names = "--workers",
            paramLabel = "N",
            defaultValue = "5",
            description = "The number of workers: 4 to 20, 5 by default.")
    private int workers;

    @Option(
            names = "--seconds",
            paramLabel = "N",
            defaultValue = "12",
            description = "Roughly how long they work: 5 to 600, 12 by default. The faults take a few seconds more.")
    private int seconds;

    @Option(names = "--picture", paramLabel = "FILE", description = "Write the run to this file, as a timeline in SVG.")
    private Optional<Path> picture = Optional.empty();

    @Override
    public Integer call() throws IOException, InterruptedException {
        requireRange("--workers", workers, DemoOptions.FEWEST_WORKERS, DemoOptions.MOST_WORKERS);
        requireRange("--seconds", seconds, DemoOptions.SHORTEST_SECONDS, DemoOptions.LONGEST_SECONDS);
        picture.ifPresent(this::requireWritable);
        Logger.getLogger("").setLevel(Level.OFF); // the demo prints what matters
        url = store.isPresent() ? url : UrlArgument.orVariable(url);
        if (url.isPresent()) {
            if (store.isPresent()) {
                throw usageError("--backend starts a store and --url names one that runs: use only one of them");
            }
            return run(url.get(), Optional.empty());
        }
        DemoStore chosen = store.orElse(DemoStore.REDIS);
        try (LockServer server = start(chosen)) {
            return run(chosen.url(server), chosen.fault(server));
        }
    }

    private static LockServer start(DemoStore store) {
        try {
            return store.start();
        } catch (IllegalStateException | LockBackendException e) {
            throw new CommandFailure(e.getMessage() + " (with --url the demo uses a store that already runs)", e);
        }
    }

    private int run(String storeUrl, Optional<Supplier<String>> storeFault) throws IOException, InterruptedException {
        String lockName = "polylock-demo/"
                + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
        DemoOptions options = new DemoOptions(storeUrl, lockName, workers, Duration.ofSeconds(seconds), ignoreOwners);
        if (url.isPresent()) {
            checkStore(options);
        }
        DemoOutput output = new DemoOutput(System.out, Main.ansi());
        introduce(output, options);
        DemoFiles files = DemoFiles.create();
        try (Demo demo = new Demo(options, files, output, storeFault)) {
            closeAtExit(demo, files);
            DemoResult result = demo.run();
            output.print(result);
            if (picture.isPresent()) {
                Files.writeString(picture.get(), demo.picture());
            }
            return result.isExpected() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
        } finally {
            files.delete();
        }
    }

    /** Ends the workers also after Ctrl-C. */
    private static void closeAtExit(Demo demo, DemoFiles files) {
        Runnable end = () -> {
            demo.close();
            files.delete();
        };
        Runtime.getRuntime().addShutdownHook(new Thread(end, "polylock-demo-end"));
    }

    private void introduce(DemoOutput output, DemoOptions options) {
        output.line("@|bold " + options.workers() + " worker processes compete for one lock|@ on "
                + BackendUrl.parse(options.url()) + (url.isPresent() ? "" : " (started by the demo)") + ".");
        output.line(
                "Its TTL is " + DemoOptions.TTL.toSeconds() + " s, and each lease is renewed while its worker runs.");
        output.line("The worker that holds the lock reads a number from a file, works for a moment, and writes the next"
                + " one.");
        if (options.ignoreOwners()) {
            output.line(
                    "@|bold,red --break:|@ this lock ignores owners. Any worker's release frees it, and every renewal"
                            + " succeeds.");
        }
        output.line("");
    }

    /**
     * Opens the store of {@code --url} once, so that a wrong URL is reported once and not by every worker. A store that the demo
     * has started is not checked, because the first request of a JVM can be late on a busy machine, and the workers repeat it.
     */
    private void checkStore(DemoOptions options) throws InterruptedException {
        ManagerOptions managerOptions =
                ManagerOptions.DEFAULTS.withAnswerWithin(ANSWER_WITHIN).withCloseGrace(Duration.ZERO);
        try (LockManager locks = open(options, managerOptions)) {
            if (BackendUrl.parse(options.url()).scheme().equals("memory")) {
                throw usageError("a memory: store exists in one process only, but the workers are separate processes");
            }
            locks.lock(options.lockName()).tryAcquire().ifPresent(Lease::release);
        } catch (LockBackendException e) {
            throw new CommandFailure("cannot use " + BackendUrl.parse(options.url()) + ": " + e.getMessage(), e);
        }
    }

    private LockManager open(DemoOptions options, ManagerOptions managerOptions) {
        try {
            return DemoWorker.open(options.url(), options.ignoreOwners(), managerOptions);
        } catch (IllegalArgumentException e) {
            throw usageError(e.getMessage());
        }
    }

    private void requireRange(String option, int value, int least, int most) {
        if (value < least || value > most) {
            throw usageError(option + " must be " + least + " to " + most + " but was " + value);
        }
    }

    /** Opens the file, because permissions do not show every obstacle. An existing file keeps its content. */
    private void requireWritable(Path file) {
        boolean existed = Files.exists(file, LinkOption.NOFOLLOW_LINKS);
        try {
            Files.write(file, new byte[0], StandardOpenOption.CREATE, StandardOpenOption.APPEND);
            if (!existed) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw usageError("cannot write a picture to '" + file + "'");
        }
    }

    private ParameterException usageError(@Nullable String message) {
        CommandSpec known = Objects.requireNonNull(spec);
        CommandLine line = known.commandLine();
        return new ParameterException(line, String.valueOf(message));
    }
}
