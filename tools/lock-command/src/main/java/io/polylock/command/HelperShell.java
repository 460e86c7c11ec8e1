// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.File;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;

/** Starts shells that do not depend on the environment of the caller. */
final class HelperShell {

    private static final String SETSID = "/usr/bin/setsid";

    private HelperShell() {}

    /** Starts a shell in the process group of this process. */
    static Process start(String script) {
        return start(List.of("/bin/sh", "-c", script));
    }

    private static Process start(List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(Redirect.DISCARD);
        builder.environment().clear();
        builder.environment().put("PATH", "/usr/bin:/bin:" + System.getenv().getOrDefault("PATH", "/bin"));
        try {
            return builder.start();
        } catch (IOException e) {
            throw new CommandFailure(ExitCodes.RUN_FAILED, "needs the program sh: " + e.getMessage(), e);
        }
    }

    /** Starts a shell that SIGSTOP and SIGKILL to the process group do not reach, if the system has setsid. */
    static Process startDetached(String script, String... arguments) {
        List<String> command = new ArrayList<>(List.of("/bin/sh", "-c", script, "lock-guard"));
        command.addAll(List.of(arguments));
        if (new File(SETSID).canExecute()) {
            command.addFirst(SETSID);
        }
        return start(command);
    }

    /** Sends a line to a shell, unless it has ended. */
    static void write(Process shell, String line) {
        try {
            shell.getOutputStream().write((line + "\n").getBytes(US_ASCII));
            shell.getOutputStream().flush();
        } catch (IOException ended) {
            // The callers replace a shell that has ended.
        }
    }

    /** Returns the process ids, each after a space. */
    static String ids(List<ProcessHandle> processes) {
        StringBuilder ids = new StringBuilder();
        for (ProcessHandle process : processes) {
            ids.append(' ').append(process.pid());
        }
        return ids.toString();
    }
}
