// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.io.EOFException;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The application that uses a candidate. In its own JVM, it reads tasks from the standard input and writes their results to
 * the standard output.
 */
final class Client implements AutoCloseable {

    private final Candidate candidate;
    private final Map<String, List<LockRunner>> byUrl = new HashMap<>();
    private final Queue<AutoCloseable> unfinished = new ArrayDeque<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Client(Candidate candidate) {
        this.candidate = candidate;
    }

    /**
     * Runs tasks until the input ends.
     *
     * @param arguments the candidate
     */
    public static void main(String[] arguments) throws IOException, ClassNotFoundException {
        PrintStream out = System.out;
        System.setOut(System.err); // keeps the output of libraries out of the results
        Logger.getLogger("").setLevel(Level.SEVERE);
        try (Client client = new Client(Candidate.valueOf(arguments[0]));
                ObjectOutputStream answers = new ObjectOutputStream(out);
                ObjectInputStream tasks = new ObjectInputStream(System.in)) {
            while (true) {
                answers.writeObject(client.answer((Task) tasks.readObject()));
                answers.flush();
            }
        } catch (EOFException done) {
            // the other side has ended
        }
        System.exit(0); // threads of libraries may still run
    }

    private Object answer(Task task) {
        try {
            return task.run(this);
        } catch (Exception | Error e) {
            return new IllegalStateException(e.toString());
        }
    }

    /** The client of the library for a URL. It stays open, so that later tasks find its connections established. */
    LockClient locks(String url) {
        return locks(url, 1).getFirst();
    }

    /** Clients of the library that share nothing, like those of several processes. They stay open too. */
    List<LockClient> locks(String url, int count) {
        return runners(url, count).stream().map(LockClient.class::cast).toList();
    }

    /** As {@link #locks(String)}, but also for an annotation. */
    LockRunner runner(String url) {
        return runners(url, 1).getFirst();
    }

    private List<LockRunner> runners(String url, int count) {
        List<LockRunner> open = byUrl.computeIfAbsent(url, first -> new ArrayList<>());
        while (open.size() < count) {
            open.add(candidate.open(url));
        }
        return List.copyOf(open.subList(0, count));
    }

    ExecutorService threads() {
        return threads;
    }

    /** Leaves a step to {@link #finish}. */
    void later(AutoCloseable step) {
        unfinished.add(step);
    }

    /** The task that runs the steps that earlier tasks have left. */
    Map<Metric, Double> finish() throws Exception {
        List<AutoCloseable> steps = List.copyOf(unfinished);
        unfinished.clear();
        for (AutoCloseable step : steps) {
            step.close();
        }
        return Map.of();
    }

    /** The task that returns how long the JIT compiler has worked since the start of the JVM. */
    Map<Metric, Double> compilation() {
        return Map.of(Metric.COMPILATION, (double)
                ManagementFactory.getCompilationMXBean().getTotalCompilationTime());
    }

    @Override
    public void close() {
        threads.shutdownNow();
        byUrl.values().forEach(open -> open.forEach(LockRunner::close));
    }
}
