// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.internal.Checks;
import io.polylock.tck.LockBackendTck;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code tck}: runs the rules on the store at a URL, and reports the results. */
@Command(
        name = "tck",
        description = {
            "Runs the rules of the Polylock specification on a store, and reports which of them its backend follows.",
            "",
            "The run does not break the store or use existing locks: every rule uses new lock names that"
                    + " begin with tck/. To break connections, the kit starts a proxy on this machine, between its"
                    + " clients and the server. Rules that need a fault of the store, such as a pause, are not"
                    + " verified."
        },
        footerHeading = "%n",
        footer = {
            "No report shows a password in the URL, but the list of processes on this machine does. To avoid that, put"
                    + " the URL into a file and write @FILE instead, or into the environment variable POLYLOCK_URL.",
            "",
            "Exit code: 0 if no rule failed and at least one passed; 1 if not, if mutual exclusion, expiry or the owner check was not verified, or if --strict"
                    + " was given and a rule was not verified; 2 if an option or a parameter is wrong, or the store"
                    + " cannot be reached."
        },
        sortOptions = false,
        usageHelpAutoWidth = true,
        mixinStandardHelpOptions = true,
        versionProvider = TckCommand.Version.class)
public final class TckCommand implements Callable<Integer> {

    /** The test kit reads this property when its first rule runs. */
    private static final String TIME_FACTOR_PROPERTY = "polylock.tck.patience";

    private static final String CLASS_PATH_PROPERTY = "java.class.path";

    private static final double LARGEST_FACTOR = 100;
    private static final int LONGEST_LINE = 1_000;

    private final Specification specification = Specification.bundled();

    @Spec
    private @Nullable CommandSpec spec;

    @Parameters(
            paramLabel = "URL",
            arity = "0..1",
            description = "The store, such as redis://localhost:6379; its backend must be on the class path.")
    private String url = "";

    @Option(
            names = "--classpath",
            paramLabel = "PATH",
            converter = AdditionalClassPath.Parser.class,
            description = "Additional jars and directories, such as your own backend and its client: a.jar:lib/*")
    private AdditionalClassPath additional = AdditionalClassPath.NONE;

    @Option(
            names = "--harness",
            paramLabel = "CLASS",
            description = "Instead of a URL: your subclass of LockBackendTck, whose hooks may break its store.")
    private Optional<String> harness = Optional.empty();

    @Mixin
    private final Statements statements = new Statements();

    @Option(
            names = "--rules",
            paramLabel = "RULES",
            converter = RuleSelection.Parser.class,
            description = "Run only these groups or rules, such as ACQ,REL-2.")
    private RuleSelection rules = RuleSelection.ALL;

    @Option(
            names = "--slow",
            paramLabel = "FACTOR",
            defaultValue = "1",
            description = "Wait up to this many times longer for expected events, 1 to 100: for a slow machine or a"
                    + " distant store.")
    private double slow;

    @Option(names = "--strict", description = "Exit with 1 also if rules were not verified.")
    private boolean strict;

    @Option(
            names = "--wrong-password",
            description =
                    "Also log in with a wrong password instead of the one in the URL. Failed logins can lock an account.")
    private boolean wrongPassword;

    @Option(names = "--markdown", paramLabel = "FILE", description = "Also write the report as Markdown.")
    private Optional<Path> markdown = Optional.empty();

    @Option(names = "--html", paramLabel = "FILE", description = "Also write the report as one HTML file.")
    private Optional<Path> html = Optional.empty();

    /** For picocli. */
    public TckCommand() {}

    @Override
    public Integer call() throws InterruptedException {
        if (url.isEmpty() && harness.isEmpty()) {
            url = Optional.ofNullable(System.getenv("POLYLOCK_URL"))
                    .filter(text -> !text.isBlank())
                    .orElseThrow(() -> usage("Missing required parameter: 'URL'"));
        }
        url = url.replace("\uFEFF", "").strip(); // as an editor may have saved it
        if (url.startsWith("@")) {
            throw usage("the file " + url.substring(1) + " is missing or cannot be read");
        }
        if (harness.isPresent() && (!url.isEmpty() || statements.areGiven() || wrongPassword)) {
            throw usage(
                    "--harness takes no URL and no option about the store, such as --expiry-lag, because the class describes the store");
        }
        if (!(slow >= 1 && slow <= LARGEST_FACTOR)) {
            throw usage("--slow must be 1 to 100 but was " + slow);
        }
        markdown.ifPresent(this::requireWritable);
        html.ifPresent(this::requireWritable);
        Logger.getLogger("").setLevel(Level.OFF); // the rules cause many warnings on purpose
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        try (URLClassLoader loader = additional.loader(TckCommand.class.getClassLoader())) {
            thread.setContextClassLoader(loader);
            if (slow > 1) {
                System.setProperty(TIME_FACTOR_PROPERTY, Double.toString(slow));
            }
            Report report = harness.isPresent() ? runHarness(harness.get(), loader) : runUrl();
            show(report);
            return exitCode(report);
        } catch (LockBackendException e) {
            String.valueOf(e.getMessage()).lines().map(Checks::printable).forEach(line().getErr()::println);
            return CommandLine.ExitCode.USAGE;
        } catch (IOException e) {
            line().getErr().println("cannot write the report: " + e);
            return CommandLine.ExitCode.USAGE;
        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private Report runUrl() throws InterruptedException {
        Optional<String> wrongUrl = wrongPassword ? Optional.of(WrongPassword.in(url)) : Optional.empty();
        TestedStore found = TestedStore.find(url, additional);
        TestedStore store = wrongUrl.map(found::allowingFailedLogins).orElse(found);
        String backend = store.probe();
        return run(
                new RuleRunner(CommandTck.class, Optional.of(new CommandTck.Subject(store, statements)), slow),
                store.toString(),
                store.scheme(),
                backend);
    }

    private Report runHarness(String name, ClassLoader loader) {
        Class<? extends LockBackendTck> kit;
        try {
            kit = Class.forName(name, false, loader).asSubclass(LockBackendTck.class);
        } catch (ClassNotFoundException | ClassCastException | LinkageError e) {
            throw usage("--harness must name a subclass of LockBackendTck in --classpath: "
                    + SecretFilter.hideUrls(e.toString()));
        }
        // a harness gives this class path to its worker processes
        String classPath = System.setProperty(CLASS_PATH_PROPERTY, additional.forChildJvms());
        try {
            return run(new RuleRunner(kit, Optional.empty(), slow), "that of " + name, "", "");
        } finally {
            System.setProperty(CLASS_PATH_PROPERTY, classPath);
        }
    }

    private Report run(RuleRunner runner, String store, String scheme, String backend) {
        ProgressListener progress =
                line().getColorScheme().ansi().enabled() ? new ProgressLine(line().getOut()) : ProgressListener.NONE;
        OffsetDateTime started = OffsetDateTime.now(ZoneOffset.UTC);
        long startNanos = System.nanoTime();
        RuleRunner.Run run = runner.run(rules, progress);
        return new Report(
                new Report.Subject(store, scheme, backend, specification.version(), rules, started),
                run.results().stream().sorted(specification.order()).toList(),
                run.lacks(),
                Duration.ofNanos(System.nanoTime() - startNanos));
    }

    private int exitCode(Report report) {
        int open = report.count(RuleOutcome.Kind.NOT_VERIFIED);
        if (strict && open > 0) {
            line().getErr()
                    .println("failed by --strict: " + open + " of "
                            + report.results().size() + " rules not verified");
            return CommandLine.ExitCode.SOFTWARE;
        }
        return report.passes() ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    private void show(Report report) throws IOException {
        new TextReport(specification, line().getColorScheme(), width()).print(report, line().getOut());
        if (markdown.isPresent()) {
            Files.writeString(markdown.get(), new MarkdownReport(specification).of(report), UTF_8);
        }
        if (html.isPresent()) {
            Files.writeString(html.get(), new HtmlReport(specification).of(report), UTF_8);
        }
    }

    /** The width of the terminal. Other output has one line for each rule, so that it can be searched. */
    private int width() {
        return line().getColorScheme().ansi().enabled()
                ? line().getCommandSpec().usageMessage().width()
                : LONGEST_LINE;
    }

    /** Checks this before the run, because a run takes minutes. */
    private void requireWritable(Path file) {
        @Nullable Path directory = file.toAbsolutePath().getParent();
        if (Files.isDirectory(file) || directory == null || !Files.isWritable(Files.exists(file) ? file : directory)) {
            throw usage("cannot write a report to '" + file + "'");
        }
    }

    private CommandLine line() {
        return Objects.requireNonNull(spec).commandLine();
    }

    private ParameterException usage(String message) {
        return new ParameterException(line(), message);
    }

    /** Reads the version from the jar. */
    static final class Version implements CommandLine.IVersionProvider {

        @Override
        public String[] getVersion() {
            return new String[] {"polylock " + text()};
        }

        static String text() {
            String version = TckCommand.class.getPackage().getImplementationVersion();
            return version == null ? "(not packaged)" : version;
        }
    }
}
