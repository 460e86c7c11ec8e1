// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import io.polylock.command.LockCommands;
import io.polylock.command.MissingDriver;
import io.polylock.internal.Checks;
import io.polylock.tck.cli.TckCommand;
import io.polylock.tck.cli.UsageErrorHandler;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;

/** The command {@code polylock}. */
@Command(
        name = "polylock",
        description = "Polylock: distributed locks for Java, one API for many stores.",
        footerHeading = "%nStart here:%n",
        footer = "  polylock demo           a lock while processes are killed and paused%n"
                + "  polylock demo --break   the same with a lock that ignores owners%n"
                + "  polylock tck URL        runs the test kit on a store%n"
                + "  polylock quorum ...     shows or initialises the nodes of a quorum%n"
                + "  polylock run ...        runs a program under a lock%n"
                + "  polylock bench          compares the speed of lock libraries",
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true,
        versionProvider = Main.Version.class,
        subcommands = {DemoCommand.class, TckCommand.class, DemoWorker.class})
public final class Main implements Runnable {

    private Main() {}

    /**
     * Runs the command and exits with its exit code. For the commands of this module this is 0 for success, 1 for a
     * failure, or 2 for wrong arguments.
     *
     * @param args the command's arguments
     */
    public static void main(String[] args) {
        // The installed commands have rules of their own for arguments and exit codes.
        if (args.length > 0 && LockCommands.NAMES.contains(args[0])) {
            io.polylock.command.Main.main(args);
        } else {
            System.exit(commandLine().execute(args));
        }
    }

    static CommandLine commandLine() {
        CommandLine polylock = new CommandLine(new Main());
        LockCommands.commandLine().getSubcommands().forEach(polylock::addSubcommand);
        return polylock.setColorScheme(Help.defaultColorScheme(ansi()))
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setUseSimplifiedAtFiles(true)
                .setParameterExceptionHandler(
                        (e, args) -> new UsageErrorHandler().handleParseException(MissingDriver.explain(e), args))
                .setExecutionExceptionHandler((e, line, parsed) -> {
                    String text =
                            e instanceof CommandFailure ? String.valueOf(e.getMessage()) : "polylock failed: " + e;
                    text.lines().map(Checks::printable).forEach(line.getErr()::println);
                    return CommandLine.ExitCode.SOFTWARE;
                });
    }

    static Ansi ansi() {
        return LockCommands.ansi();
    }

    @Override
    public void run() {
        commandLine().usage(System.out);
    }

    /** Reads the version from the jar. */
    static final class Version implements CommandLine.IVersionProvider {

        @Override
        public String[] getVersion() {
            String version = Main.class.getPackage().getImplementationVersion();
            return new String[] {"polylock " + (version == null ? "(not packaged)" : version)};
        }
    }
}
