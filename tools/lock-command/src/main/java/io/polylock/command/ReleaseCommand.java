// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.LockManager;
import io.polylock.engine.internal.integration.StoredLocks;
import io.polylock.internal.Checks;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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

/** The command {@code polylock release}: takes locks away from their holders. */
@Command(
        name = "release",
        description = {
            "Takes locks away from their holders, after a confirmation for each holder. A name covers all permits of its lock.",
            "",
            "A holder that still runs notices the loss when it next renews the lock, which is after a third of its TTL at"
                    + " the latest. Until then the next holder can work at the same time. If the holder is a command of"
                    + " 'polylock run', it is ended then."
        },
        footerHeading = "%nExit code:%n",
        footer = "  0 if the locks are free now, or 1 if a question was not answered with yes or a holder has changed,"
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

    @Parameters(
            paramLabel = "NAME",
            arity = "1..*",
            converter = ArgumentText.class,
            description = "The names of the locks.")
    private List<String> names = List.of();

    private final BufferedReader input = new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset()));

    @Override
    public Integer call() throws IOException {
        Messages messages = store.openMessages();
        List<LockName> locks = names.stream().distinct().map(LockName::new).toList();
        try (LockManager manager = store.open()) {
            StoredLocks stored = StoredLocks.of(manager, StoreOptions.ANSWER_WITHIN);
            // All holders are read first. Otherwise a call that has got one released lock could lose the next one.
            Map<String, Holder> holders = new LinkedHashMap<>();
            for (LockName lock : locks) {
                List<Holder> found = stored.holdersOf(lock);
                found.forEach(holder -> holders.put(holder.name(), holder));
                if (found.isEmpty()) {
                    report(lock.value(), Optional.empty());
                }
            }
            boolean areFree = true;
            for (Holder holder : holders.values()) {
                areFree &= release(stored, holder, messages);
            }
            return areFree ? 0 : ExitCodes.NO;
        }
    }

    /** Returns false if the lock stays taken. */
    private boolean release(StoredLocks stored, Holder asked, Messages messages) throws IOException {
        String shown = "lock '" + Checks.printable(asked.name()) + "' ";
        if (!force && !confirms(shown + "is " + HolderText.sentence(asked))) {
            messages.print(shown + "stays as it is; --force does not ask");
            return false;
        }
        Optional<Holder> revoked = stored.revoke(asked);
        Optional<Holder> next = revoked.isPresent()
                ? Optional.empty()
                : stored.inspection().inspect(new LockName(asked.name()), StoreOptions.ANSWER_WITHIN);
        if (next.isPresent()) {
            messages.print(shown + "stays as it is, because it is now " + HolderText.sentence(next.get()));
            return false;
        }
        // Only a third-party backend that compares and revokes in two steps can get here with another holder.
        if (revoked.filter(found -> !found.ownerHint().equals(asked.ownerHint()))
                .isPresent()) {
            messages.print(shown + "got another holder in the last moment, which has lost it");
        }
        report(asked.name(), revoked);
        return true;
    }

    private void report(String name, Optional<Holder> previous) {
        out().println("lock '" + Checks.printable(name) + "' "
                + previous.map(holder -> "is free now; it was " + HolderText.sentence(holder))
                        .orElse("was free already"));
        out().flush();
    }

    /** Asks the question. The end of the input means no, so that a script without input does not wait. */
    private boolean confirms(String state) throws IOException {
        out().print(state + ". Take it away? [y/N] ");
        if (out().checkError()) {
            throw new CommandFailure(ExitCodes.FAILED, "cannot show the holder; --force does not ask");
        }
        String answer = input.readLine();
        return answer != null && YES.contains(answer.strip().toLowerCase(Locale.ROOT));
    }

    private PrintWriter out() {
        return Objects.requireNonNull(spec).commandLine().getOut();
    }
}
