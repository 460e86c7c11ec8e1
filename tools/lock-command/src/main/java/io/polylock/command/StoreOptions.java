// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.BackendUrl;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The options that all commands have: the store, and the detail of the messages. */
final class StoreOptions {

    /** Longer than the default, because the first request of a process also opens the connection. */
    static final Duration ANSWER_WITHIN = Duration.ofSeconds(5);

    /** A first request is repeated for 10 s. The manager starts a repetition only if its whole timeout fits into this time. */
    private static final Duration CONNECT_WITHIN = Duration.ofSeconds(10).plus(ANSWER_WITHIN);

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

    @Option(
            names = {"-u", "--url"},
            paramLabel = "URL",
            converter = UrlArgument.class,
            description = "The store, such as redis://localhost:6379. " + UrlArgument.HELP)
    private Optional<String> url = Optional.empty();

    @Option(
            names = {"-v", "--verbose"},
            description = "Print everything that the lock library logs, with stack traces.")
    private boolean verbose;

    /** Returns the messages of the command, and sends the log of the library there too. */
    Messages openMessages() {
        return openMessages(Runnable::run);
    }

    Messages openMessages(Executor output) {
        Messages messages = new Messages(line().getErr(), output);
        CommandLog.start(messages, verbose ? CommandLog.Detail.ALL : CommandLog.Detail.WARNINGS);
        return messages;
    }

    /** Opens a manager, which connects to the store only if the URL asks to create the table. */
    LockManager open() {
        String text = UrlArgument.orVariable(url)
                .orElseThrow(() ->
                        new ParameterException(line(), "no store: set POLYLOCK_URL=redis://localhost:6379, or use -u"));
        try {
            if (BackendUrl.parse(text).scheme().equals("memory")) {
                throw new IllegalArgumentException(
                        "a memory: store exists in one process only, so other processes do not see its locks");
            }
            return LockManager.open(
                    text,
                    ManagerOptions.DEFAULTS
                            .withAnswerWithin(ANSWER_WITHIN)
                            .withConnectWithin(CONNECT_WITHIN)
                            .withCloseGrace(Duration.ZERO));
        } catch (IllegalArgumentException e) {
            throw MissingDriver.explain(new ParameterException(line(), String.valueOf(e.getMessage()), e));
        }
    }

    private CommandLine line() {
        return Objects.requireNonNull(spec).commandLine();
    }
}
