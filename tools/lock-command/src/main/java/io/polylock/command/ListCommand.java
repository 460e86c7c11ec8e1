// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.LockManager;
import io.polylock.engine.internal.integration.StoredLocks;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import java.io.PrintWriter;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code polylock ls}: shows the locks that are held. */
@Command(
        name = "ls",
        description =
                "Shows which process holds which lock and for how long, the oldest first. A holder that hangs is still renewed,"
                        + " so look at its age and not at the time left.",
        footerHeading = "%nExit code:%n",
        footer = "  0, or 1 if the lock NAME is free, or 2 if the command failed.",
        exitCodeOnExecutionException = ExitCodes.FAILED,
        mixinStandardHelpOptions = true,
        versionProvider = LockCommands.Version.class)
final class ListCommand implements Callable<Integer> {

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private final StoreOptions store = new StoreOptions();

    @Option(names = "--json", description = "Print a JSON array, for scripts.")
    private boolean json;

    @Parameters(
            paramLabel = "NAME",
            converter = ArgumentText.class,
            arity = "0..1",
            description = "Show only this lock, with all its permits.")
    private Optional<String> name = Optional.empty();

    @Override
    public Integer call() {
        Messages messages = store.openMessages();
        List<Holder> holders;
        try (LockManager locks = store.open()) {
            StoredLocks stored = StoredLocks.of(locks, StoreOptions.ANSWER_WITHIN);
            holders = name.map(only -> stored.holdersOf(new LockName(only)))
                    .orElseGet(() -> stored.list(Integer.MAX_VALUE).holders());
        }
        print(holders);
        if (holders.isEmpty()) {
            messages.print(name.map(only -> "lock '" + only + "' is free").orElse("no lock is held"));
        }
        return name.isPresent() && holders.isEmpty() ? ExitCodes.NO : 0;
    }

    private void print(List<Holder> holders) {
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        if (json) {
            HolderJson.lines(holders).forEach(out::println);
        } else {
            HolderTable.lines(holders, LockCommands.ansi()).forEach(out::println);
        }
        out.flush();
    }
}
