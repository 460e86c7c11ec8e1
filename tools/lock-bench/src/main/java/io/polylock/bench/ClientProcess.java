// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.servers.ChildJvm;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Sends tasks to a {@link Client} in another JVM, and receives the results. Not thread-safe. */
final class ClientProcess implements AutoCloseable {

    private static final Duration LONGEST_TASK = Duration.ofSeconds(90);

    private final ChildJvm jvm;
    private final ObjectOutputStream tasks;
    private @Nullable ObjectInputStream results;

    ClientProcess(Candidate candidate, List<String> jvmOptions) throws IOException {
        jvm = ChildJvm.start(
                jvmOptions,
                Client.class,
                List.of(candidate.name()),
                process -> process.redirectError(ProcessBuilder.Redirect.INHERIT));
        tasks = new ObjectOutputStream(jvm.process().getOutputStream());
    }

    /** Runs a task. Kills the client if the task hangs, because some libraries wait without a limit. */
    Map<Metric, Double> run(Task task) {
        return run(task, LONGEST_TASK);
    }

    /** Runs a task, and kills the client if it has no result after this time. */
    @SuppressWarnings("unchecked") // a client returns a failure or the result of its task
    Map<Metric, Double> run(Task task, Duration longest) {
        Future<?> watchdog = CompletableFuture.runAsync(
                jvm::kill, CompletableFuture.delayedExecutor(longest.toSeconds(), TimeUnit.SECONDS));
        try {
            tasks.writeObject(task);
            tasks.flush();
            if (results == null) {
                results = new ObjectInputStream(jvm.process().getInputStream());
            }
            Object result = results.readObject();
            if (result instanceof IllegalStateException failure) {
                throw failure;
            }
            return (Map<Metric, Double>) result;
        } catch (IOException | ClassNotFoundException e) {
            throw new IllegalStateException(
                    "the client has ended, or was killed after " + longest.toSeconds() + " s without a result", e);
        } finally {
            watchdog.cancel(false);
        }
    }

    /** Ends the client without waiting for its calls and leases. */
    void kill() {
        jvm.kill();
        close();
    }

    /** Ends the input of the client, at which the client exits. Kills it if it does not. */
    @Override
    public void close() {
        jvm.closeInput();
        if (!jvm.endsWithin(Duration.ofSeconds(5))) {
            jvm.kill();
        }
    }
}
