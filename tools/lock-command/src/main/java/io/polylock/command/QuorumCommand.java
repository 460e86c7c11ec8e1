// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.LockBackendException;
import io.polylock.internal.Checks;
import io.polylock.redlock.NodeStatus;
import io.polylock.redlock.RedlockBackend;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code polylock quorum}: shows the nodes of a quorum, and initialises a new quorum. */
@Command(
        name = "quorum",
        description = "Shows the nodes of a quorum, or initialises a new quorum.",
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true,
        versionProvider = LockCommands.Version.class)
final class QuorumCommand implements Runnable {

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(3);

    private static final String URL =
            "The URL that the clients use, such as redlock://h1:6379,h2:6379,h3:6379. " + UrlArgument.HELP;

    @Spec
    private @Nullable CommandSpec spec;

    /** Prints the help, because a subcommand is missing. */
    @Override
    public void run() {
        CommandLine line = Objects.requireNonNull(spec).commandLine();
        line.usage(line.getOut());
    }

    @Command(
            name = "status",
            description = "Shows the state of every node.",
            footerHeading = "%n",
            footer = "Exit code: 0 if there is a quorum; 1 if there is not; 2 if an option or a parameter is wrong.",
            mixinStandardHelpOptions = true,
            versionProvider = LockCommands.Version.class)
    int status(
            @Parameters(paramLabel = "URL", arity = "0..1", converter = UrlArgument.class, description = URL)
                    Optional<String> url) {
        return withQuorum(url, this::show);
    }

    @Command(
            name = "init",
            description = {
                "Makes a new quorum usable at once.",
                "",
                "A node without data may have lost locks when it restarted, so it does not count until all such locks"
                        + " have expired. Use this command only if no lock can be lost: if the nodes are new, or if no"
                        + " client has held a lock on them for the longest TTL. The command fails if only some nodes are"
                        + " without data, because then those have lost theirs."
            },
            footerHeading = "%n",
            footer = "Exit code: 0 if all nodes count; 1 if not; 2 if an option or a parameter is wrong.",
            mixinStandardHelpOptions = true,
            versionProvider = LockCommands.Version.class)
    int init(
            @Parameters(paramLabel = "URL", arity = "0..1", converter = UrlArgument.class, description = URL)
                    Optional<String> url) {
        return withQuorum(url, backend -> {
            try {
                backend.initialise(ANSWER_WITHIN);
            } catch (LockBackendException | IllegalStateException refused) {
                PrintWriter err = Objects.requireNonNull(spec).commandLine().getErr();
                err.println(Checks.printable("not initialised: " + refused.getMessage()));
                err.flush();
                return CommandLine.ExitCode.SOFTWARE;
            }
            return show(backend);
        });
    }

    private int withQuorum(Optional<String> url, ToIntFunction<RedlockBackend> action) {
        CommandLog.start(new Messages(Objects.requireNonNull(spec).commandLine().getErr()), CommandLog.Detail.WARNINGS);
        RedlockBackend backend;
        try {
            backend = open(UrlArgument.orVariable(url)
                    .orElseThrow(() -> new IllegalArgumentException("no quorum: pass its URL, or set POLYLOCK_URL")));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(Objects.requireNonNull(spec).commandLine(), String.valueOf(e.getMessage()));
        }
        try (backend) {
            return action.applyAsInt(backend);
        }
    }

    /**
     * Opens the backend of a quorum.
     *
     * @throws IllegalArgumentException if the URL is wrong, or not that of a quorum
     */
    private static RedlockBackend open(String url) {
        BackendUrl parsed = BackendUrl.parse(url);
        LockBackend backend = LockBackend.open(parsed);
        if (backend instanceof RedlockBackend quorum) {
            return quorum;
        }
        backend.close();
        throw new IllegalArgumentException("a quorum has a redlock URL, but this URL is for " + parsed.scheme());
    }

    private int show(RedlockBackend backend) {
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        List<NodeStatus> nodes = backend.nodes(ANSWER_WITHIN);
        int width = nodes.stream().mapToInt(node -> node.node().length()).max().orElse(0);
        nodes.forEach(node -> out.println(Checks.printable(
                node.node() + " ".repeat(width + 2 - node.node().length()) + state(node))));
        long counting = nodes.stream()
                .filter(node -> node.state() == NodeStatus.State.UP)
                .count();
        int needed = nodes.size() / 2 + 1;
        boolean quorum = counting >= needed;
        out.println((quorum ? "a quorum: " : "NO QUORUM: ") + counting + " of " + nodes.size() + " nodes count, "
                + needed + " are needed");
        out.flush();
        return quorum ? CommandLine.ExitCode.OK : CommandLine.ExitCode.SOFTWARE;
    }

    private static String state(NodeStatus node) {
        String clock = node.clockOffset()
                .map(offset -> String.format(Locale.ROOT, ", clock offset %+.1f ms", offset.toNanos() / 1e6))
                .orElse("");
        return switch (node.state()) {
            case UP -> "counts" + clock;
            case QUARANTINED ->
                "does not count for another "
                        + node.quarantinedFor().orElseThrow().toSeconds() + " s: "
                        + node.why().orElse("") + clock;
            case DOWN -> "does not answer: " + node.why().orElse("");
        };
    }
}
