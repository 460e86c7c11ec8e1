// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.polylock.Lease;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The copy of its shell that the start script has forked before it became this JVM. It has the arguments, open files and
 * limits of the caller, and waits for a line of code with which it becomes the program.
 *
 * @param process a child of this process
 * @param end completes with its exit code
 * @param environment the variables of the caller, of which a shell passes on only some
 * @param pipe the file from which the shell reads the line
 * @param ignoredSignals the signals that the caller ignores, with bit N - 1 for signal N
 */
record ForkedShell(
        ProcessHandle process,
        CompletableFuture<Integer> end,
        List<String> environment,
        String pipe,
        long ignoredSignals) {

    /** A background job of a shell ignores SIGINT and SIGQUIT. */
    private static final List<Integer> IGNORED_BY_SHELL = List.of(2, 3);

    /** Returns the shell; empty if there is none, or if this JVM cannot use it. An unused shell ends with this JVM. */
    static Optional<ForkedShell> find() {
        String[] fork = System.getProperty("polylock.fork", "").split(",", -1);
        Optional<ProcessHandle> shell =
                fork[0].isEmpty() ? Optional.empty() : ProcessHandle.of(Long.parseLong(fork[0]));
        if (shell.isEmpty() || !shell.get().parent().equals(Optional.of(ProcessHandle.current()))) {
            return Optional.empty();
        }
        try {
            // No public method returns the exit code of a child that Java has not started.
            Method completion = Class.forName("java.lang.ProcessHandleImpl")
                    .getDeclaredMethod("completion", long.class, boolean.class);
            completion.setAccessible(true);
            CompletableFuture<?> end =
                    (CompletableFuture<?>) completion.invoke(null, shell.get().pid(), true);
            return ProcFiles.environment(shell.get())
                    .map(environment -> new ForkedShell(
                            shell.get(),
                            end.thenApply(Integer.class::cast),
                            environment,
                            "/proc/self/fd/" + fork[1],
                            Long.parseUnsignedLong(fork[2], 16)));
        } catch (ReflectiveOperationException | InaccessibleObjectException otherJava) {
            return Optional.empty();
        }
    }

    RunningCommand start(Program program, Lease lease) {
        try (OutputStream shell = new FileOutputStream(pipe)) {
            shell.write(line(program, lease).getBytes(ISO_8859_1));
        } catch (IOException e) {
            throw new CommandFailure(ExitCodes.RUN_FAILED, "the process for the command was ended before its start", e);
        }
        return new RunningCommand(process, end);
    }

    /** The program env reads the variables from numbered ones, because other users can read its arguments. */
    private String line(Program program, Lease lease) {
        StringBuilder line = new StringBuilder("shift $(($# - ")
                .append(program.arguments().size())
                .append(")); export");
        StringBuilder references = new StringBuilder("-i --");
        List<String> variables = variables(lease);
        for (int i = 0; i < variables.size(); i++) {
            line.append(" polylock_").append(i).append('=').append(quoted(variables.get(i)));
            references.append(" ${polylock_").append(i).append('}');
        }
        line.append("; exec /usr/bin/env");
        for (int signal : IGNORED_BY_SHELL) {
            if (((ignoredSignals >>> (signal - 1)) & 1) == 0) {
                line.append(" --default-signal=").append(signal);
            }
        }
        line.append(" -S ").append(quoted(references.toString()));
        if (program.name().contains("=")) {
            line.append(" /usr/bin/nice -n 0 --"); // env would take the name for a variable
        }
        for (String word : program.shell()) {
            line.append(' ').append(quoted(bytes(word)));
        }
        return line.append(" \"$@\"\n").toString();
    }

    private List<String> variables(Lease lease) {
        List<String> variables = new ArrayList<>(environment);
        variables.removeIf(each -> each.indexOf('=') < 1 || CommandEnvironment.describesLease(each));
        for (String each : CommandEnvironment.of(lease)) {
            variables.add(bytes(each));
        }
        return variables;
    }

    private static String bytes(String text) {
        return new String(text.getBytes(ArgumentText.ENCODING), ISO_8859_1);
    }

    private static String quoted(String text) {
        return "'" + text.replace("'", "'\\''").replace("\n", "'\"$polylock_newline\"'") + "'";
    }
}
