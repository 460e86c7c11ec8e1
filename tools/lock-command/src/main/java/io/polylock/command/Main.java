// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import picocli.CommandLine;

/** The installed command as a program. */
public final class Main {

    private Main() {}

    /**
     * Runs the command and exits with its exit code.
     *
     * @param args the command's arguments
     */
    public static void main(String[] args) {
        NetworkProperties.apply();
        System.exit(execute(args));
    }

    private static int execute(String[] args) {
        String command = args.length == 0 ? "" : args[0];
        int failed = command.equals("run") ? ExitCodes.RUN_FAILED : ExitCodes.FAILED;
        // Unlike the writer of picocli, this one reports the errors of its stream.
        PrintWriter out = new PrintWriter(new FileOutputStream(FileDescriptor.out), true, ArgumentText.ENCODING);
        CommandLine line = LockCommands.commandLine(command).setOut(out);
        Messages messages = new Messages(line.getErr());
        try {
            int exitCode = line.execute(args);
            if (!out.checkError()) {
                return exitCode;
            }
            messages.print("cannot write to the standard output");
            // The exit codes of these two tell the state of the store.
            return command.equals("release") || command.equals("quorum") ? exitCode : failed;
        } catch (OutOfMemoryError e) {
            messages.print(
                    "is out of memory (" + e.getMessage() + "); POLYLOCK_JAVA_OPTIONS=-Xmx2g sets a larger heap");
        } catch (Error e) {
            messages.print("failed unexpectedly: " + e);
        }
        return failed;
    }
}
