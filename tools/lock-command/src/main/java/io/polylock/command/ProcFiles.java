// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** Reads what Linux knows about a process. Each character of a text is one byte. */
final class ProcFiles {

    private static final int STATE = 0;
    private static final int GROUP = 2;
    private static final int SESSION = 3;
    private static final int THREADS = 17;
    private static final int START_TIME = 19;

    private ProcFiles() {}

    /** Returns whether a process has ended, and its parent has not read its exit code yet. */
    static boolean isZombie(ProcessHandle process) {
        return field(process, STATE).equals("Z") && field(process, THREADS).matches("[01]?");
    }

    /** Returns the process group; an empty text if it is unknown. */
    static String group(ProcessHandle process) {
        return field(process, GROUP);
    }

    /** Returns the session; an empty text if it is unknown. */
    static String session(ProcessHandle process) {
        return field(process, SESSION);
    }

    /** Returns the id and, if it is known, the start time, which tells the process from a later one with its id. */
    static String identity(ProcessHandle process) {
        return process.pid() + ":" + field(process, START_TIME);
    }

    /** Returns the variables with which a process was started, as NAME=VALUE; empty if they are unknown. */
    static Optional<List<String>> environment(ProcessHandle process) {
        return read(process, "environ").map(all -> List.of(all.split("\0", -1)));
    }

    /** The fields follow the name, which is in brackets and may contain brackets itself. */
    private static String field(ProcessHandle process, int index) {
        String stat = read(process, "stat").orElse("");
        return stat.isEmpty() ? "" : stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[index];
    }

    private static Optional<String> read(ProcessHandle process, String name) {
        try (InputStream file = new FileInputStream("/proc/" + process.pid() + "/" + name)) {
            return Optional.of(new String(file.readAllBytes(), ISO_8859_1));
        } catch (IOException endedOrForeignOrNotLinux) {
            return Optional.empty();
        }
    }
}
