// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.LockException;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The installed command {@code polylock}. */
@Command(
        name = "polylock",
        description = "Runs programs under a distributed lock, and shows and releases locks.",
        footerHeading = "%nExamples:%n",
        footer = {
            "  export POLYLOCK_URL=redis://localhost:6379",
            "  polylock run -n backup pg_dump shop    runs pg_dump if no other machine does",
            "  polylock ls                            shows which process holds which lock",
            "  polylock release backup                takes a lock away from its holder",
            "",
            "MySQL and MariaDB need the jar of their JDBC driver in the directory drivers",
            "next to the script polylock, or in the directory that POLYLOCK_DRIVERS names.",
            "POLYLOCK_JAVA_OPTIONS has options for the JVM of polylock."
        },
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true,
        versionProvider = LockCommands.Version.class)
public final class LockCommands implements Runnable {

    /** The names of the commands. */
    public static final Set<String> NAMES = Set.of("run", "ls", "release", "quorum");

    /** A URL with a part that may be a password. */
    private static final Pattern SECRET_URL = Pattern.compile("([a-zA-Z][a-zA-Z0-9+.-]*:)[^\\s']*[@?][^\\s']*");

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private LockCommands() {}

    /** Returns the command, ready to be executed. */
    public static CommandLine commandLine() {
        return commandLine("");
    }

    /** Leaves out the other commands if the first argument is run, because reading their annotations delays the start. */
    static CommandLine commandLine(String firstArgument) {
        CommandLine line = new CommandLine(new LockCommands())
                // Options after the first parameter belong to the program that runs.
                .addSubcommand(new CommandLine(new RunCommand()).setStopAtPositional(true));
        if (!firstArgument.equals("run")) {
            line.addSubcommand(new ListCommand())
                    .addSubcommand(new ReleaseCommand())
                    .addSubcommand(new QuorumCommand());
        }
        return line.setColorScheme(Help.defaultColorScheme(ansi()))
                .setParameterExceptionHandler(LockCommands::wrongArguments)
                .setExecutionExceptionHandler(LockCommands::failed)
                // "@file" is an argument of that program too, not a file with arguments for this command.
                .setExpandAtFiles(false);
    }

    /**
     * Returns colours if the start script says that the output is a terminal, unless NO_COLOR is set. Java's console also depends on the
     * input.
     */
    public static Ansi ansi() {
        String noColour = System.getenv("NO_COLOR");
        return Boolean.getBoolean("polylock.terminal") && (noColour == null || noColour.isEmpty()) ? Ansi.ON : Ansi.OFF;
    }

    /** Prints the help, because a command is missing. */
    @Override
    public void run() {
        spec.commandLine().usage(spec.commandLine().getOut());
    }

    private static int wrongArguments(ParameterException e, String[] args) {
        CommandSpec command = e.getCommandLine().getCommandSpec();
        String reason = FlockOptions.reason(args)
                .orElseGet(
                        () -> SECRET_URL.matcher(String.valueOf(e.getMessage())).replaceAll("$1…"));
        new Messages(e.getCommandLine().getErr()).print(reason + "; see '" + command.qualifiedName() + " --help'");
        return command.exitCodeOnInvalidInput();
    }

    private static int failed(Exception e, CommandLine line, ParseResult parsed) {
        Messages messages = new Messages(line.getErr());
        if (e instanceof CommandFailure failure) {
            messages.print(String.valueOf(failure.getMessage()));
            return failure.exitCode();
        }
        boolean known = e instanceof LockException || e instanceof IllegalArgumentException;
        messages.print(known ? String.valueOf(e.getMessage()) : "failed unexpectedly: " + e);
        return line.getCommandSpec().exitCodeOnExecutionException();
    }

    /** Reads the version from the jar. */
    static final class Version implements CommandLine.IVersionProvider {

        @Override
        public String[] getVersion() {
            String version = LockCommands.class.getPackage().getImplementationVersion();
            return new String[] {"polylock " + (version == null ? "(not packaged)" : version)};
        }
    }
}
