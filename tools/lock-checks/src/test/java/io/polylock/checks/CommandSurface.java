// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import io.polylock.command.LockCommands;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Lists the subcommands of the installed command with their options, parameters, exit codes and the environment variables
 * that their help names. The tests of lock-command check their effects.
 */
final class CommandSurface {

    private static final Pattern VARIABLE = Pattern.compile("POLYLOCK_[A-Z_]+");

    private CommandSurface() {}

    static List<String> lines() throws ReflectiveOperationException {
        List<String> lines = new ArrayList<>(lines(LockCommands.commandLine()));
        for (Field code : Class.forName("io.polylock.command.ExitCodes").getDeclaredFields()) {
            if (Modifier.isStatic(code.getModifiers()) && code.getType() == int.class) {
                code.setAccessible(true);
                lines.add("command polylock: exit code " + code.getName() + " = " + code.getInt(null));
            }
        }
        return lines;
    }

    private static List<String> lines(CommandLine line) {
        CommandSpec command = line.getCommandSpec();
        List<String> lines = new ArrayList<>();
        for (OptionSpec option : command.options()) {
            for (String name : option.names()) {
                lines.add((option.required() ? "required option " : "option ") + name + " takes " + option.arity());
            }
        }
        command.positionalParameters()
                .forEach(parameter -> lines.add("parameter " + parameter.index() + " takes " + parameter.arity()));
        lines.add("exit code of wrong arguments = " + command.exitCodeOnInvalidInput());
        lines.add("exit code of a failure = " + command.exitCodeOnExecutionException());
        VARIABLE.matcher(line.getUsageMessage(Ansi.OFF))
                .results()
                .forEach(variable -> lines.add("variable " + variable.group()));
        lines.replaceAll(fact -> "command " + command.qualifiedName() + ": " + fact);
        line.getSubcommands().values().forEach(subcommand -> lines.addAll(lines(subcommand)));
        return lines;
    }
}
