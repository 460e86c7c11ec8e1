// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Keeps the clients and servers of the benchmark on one core, with {@code taskset}. The time of a single caller otherwise depends mostly on
 * whether the scheduler has put it on the core of its server.
 */
final class OneCore {

    private static final Path STATUS = Path.of("/proc/self/status");
    private static final String ALLOWED = "Cpus_allowed_list:";

    private OneCore() {}

    /** Only Linux can pin a running process. Elsewhere the work runs on all cores. */
    static void during(Runnable work) {
        if (!Files.exists(STATUS)) {
            work.run();
            return;
        }
        String all = allowedCores();
        try {
            moveChildrenTo(all.split("[-,]", -1)[0]);
            work.run();
        } finally {
            moveChildrenTo(all);
        }
    }

    private static String allowedCores() {
        try {
            return Files.readAllLines(STATUS).stream()
                    .filter(line -> line.startsWith(ALLOWED))
                    .findFirst()
                    .orElseThrow()
                    .substring(ALLOWED.length())
                    .strip();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The exit code does not count, because a process or one of its threads may end meanwhile. */
    private static void moveChildrenTo(String cores) {
        List<ProcessHandle> children = ProcessHandle.current().descendants().toList();
        try {
            for (ProcessHandle child : children) {
                new ProcessBuilder("taskset", "--all-tasks", "--pid", "--cpu-list", cores, Long.toString(child.pid()))
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                        .start()
                        .onExit()
                        .join();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the benchmark needs taskset; install util-linux", e);
        }
    }
}
