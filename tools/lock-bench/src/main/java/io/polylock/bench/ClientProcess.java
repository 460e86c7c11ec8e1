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

    private static final int LONGEST_TASK_SECONDS = 90;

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
    @SuppressWarnings("unchecked") // a client returns a failure or the result of its task
    Map<Metric, Double> run(Task task) {
        Future<?> watchdog = CompletableFuture.runAsync(
                jvm::kill, CompletableFuture.delayedExecutor(LONGEST_TASK_SECONDS, TimeUnit.SECONDS));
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
                    "the client has ended, or was killed after " + LONGEST_TASK_SECONDS + " s without a result", e);
        } finally {
            watchdog.cancel(false);
        }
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
