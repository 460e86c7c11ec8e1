// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.LockManager;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code polylock release}: takes a lock away from its holder. */
@Command(
        name = "release",
        description = {
            "Takes a lock away from its holder, after a confirmation.",
            "",
            "A holder that still runs notices the loss when it next renews the lock, which is after a third of its TTL at"
                    + " the latest. Until then the next holder can work at the same time. If the holder is a command of"
                    + " 'polylock run', it is ended then."
        },
        footerHeading = "%nExit code:%n",
        footer =
                "  0 if the lock is free now, or 1 if the question was not answered with yes or the holder has changed,"
                        + " or 2 if the command failed.",
        exitCodeOnExecutionException = ExitCodes.FAILED,
        mixinStandardHelpOptions = true,
        versionProvider = LockCommands.Version.class)
final class ReleaseCommand implements Callable<Integer> {

    private static final Set<String> YES = Set.of("y", "yes");

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private final StoreOptions store = new StoreOptions();

    @Option(names = "--force", description = "Do not ask.")
    private boolean force;

    @Parameters(paramLabel = "NAME", converter = ArgumentText.class, description = "The name of the lock.")
    private String name = "";

    @Override
    public Integer call() throws IOException {
        Messages messages = store.openMessages();
        try (LockManager locks = store.open()) {
            Inspection inspection = StoreOptions.inspection(locks);
            LockName lock = new LockName(name);
            String shown = "lock '" + HolderText.printable(name) + "' ";
            if (force) {
                return report(shown, inspection.revoke(lock, StoreOptions.ANSWER_WITHIN));
            }
            Optional<Holder> asked = inspection.inspect(lock, StoreOptions.ANSWER_WITHIN);
            if (asked.isEmpty()) {
                return report(shown, asked);
            }
            if (!confirms(shown + "is " + HolderText.sentence(asked.get()))) {
                messages.print(shown + "stays as it is; --force does not ask");
                return ExitCodes.NO;
            }
            Optional<Holder> revoked =
                    inspection.revokeIfHeldBy(lock, asked.get().ownerHint(), StoreOptions.ANSWER_WITHIN);
            Optional<Holder> next =
                    revoked.isPresent() ? Optional.empty() : inspection.inspect(lock, StoreOptions.ANSWER_WITHIN);
            if (next.isPresent()) {
                messages.print(shown + "stays as it is, because it is now " + HolderText.sentence(next.get()));
                return ExitCodes.NO;
            }
            // Only a third-party backend that compares and revokes in two steps can get here with another holder.
            if (isAnother(revoked, asked.get())) {
                messages.print(shown + "got another holder in the last moment, which has lost it");
            }
            return report(shown, revoked);
        }
    }

    private static boolean isAnother(Optional<Holder> holder, Holder asked) {
        return holder.filter(found -> !found.ownerHint().equals(asked.ownerHint()))
                .isPresent();
    }

    private int report(String shown, Optional<Holder> previous) {
        out().println(previous.map(holder -> shown + "is free now; it was " + HolderText.sentence(holder))
                .orElse(shown + "was free already"));
        out().flush();
        return 0;
    }

    /** Asks the question. The end of the input means no, so that a script without input does not wait. */
    private boolean confirms(String state) throws IOException {
        out().print(state + ". Take it away? [y/N] ");
        if (out().checkError()) {
            throw new CommandFailure(ExitCodes.FAILED, "cannot show the holder; --force does not ask");
        }
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset()));
        String answer = input.readLine();
        return answer != null && YES.contains(answer.strip().toLowerCase(Locale.ROOT));
    }

    private PrintWriter out() {
        return Objects.requireNonNull(spec).commandLine().getOut();
    }
}
