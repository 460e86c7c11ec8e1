// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import picocli.CommandLine;

/** The test kit as a program. */
public final class TckMain {

    private TckMain() {}

    /**
     * Runs the kit and exits with 0 if the backend conforms, 1 if not, or 2 if no rule could run.
     *
     * @param args the arguments of {@link TckCommand}
     */
    public static void main(String[] args) {
        System.exit(commandLine().execute(args));
    }

    static CommandLine commandLine() {
        return new CommandLine(new TckCommand())
                .setCommandName("lock-tck-all")
                .setUseSimplifiedAtFiles(true)
                .setParameterExceptionHandler(new UsageErrorHandler())
                .setExecutionExceptionHandler((e, line, parsed) -> {
                    line.getErr().println(SecretFilter.hideUrls("the kit failed: " + e));
                    return CommandLine.ExitCode.USAGE;
                });
    }
}
