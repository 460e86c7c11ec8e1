// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import picocli.CommandLine;

/** The main class of the jar. It alone is compiled for Java 11, so that it can tell the user of an older Java what is wrong. */
final class Launcher {

    private Launcher() {}

    public static void main(String[] args) {
        int version = Runtime.version().feature();
        if (version < 25) {
            System.err.println("the kit needs Java 25 or newer, but this is version " + version
                    + "; start the jar with a newer one");
            System.exit(CommandLine.ExitCode.USAGE);
        }
        TckMain.main(args);
    }
}
