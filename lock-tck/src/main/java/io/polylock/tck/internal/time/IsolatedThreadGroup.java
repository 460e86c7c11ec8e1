// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * Runs a rule in its own thread group, so that the rule can count the threads of its managers and backends while other rules run. A
 * new thread belongs to the group of the thread that starts it.
 */
public final class IsolatedThreadGroup {

    private static final Duration TIME_LIMIT = TimeoutScale.stretch(Duration.ofMinutes(2));

    private IsolatedThreadGroup() {}

    /** The test of a rule. */
    public interface RuleBody {
        void run() throws Exception;
    }

    public static void run(RuleBody rule) throws Exception {
        FutureTask<Void> task = new FutureTask<>(() -> {
            rule.run();
            return null;
        });
        Thread thread = new Thread(new ThreadGroup("tck-rule"), task, "tck-rule");
        thread.setDaemon(true);
        thread.start();
        try {
            task.get(TIME_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof Exception exception ? exception : e;
        } catch (TimeoutException e) {
            throw new AssertionError("the rule did not end within " + TIME_LIMIT, e);
        } finally {
            thread.interrupt();
        }
    }

    /** Returns the live threads of the caller's group and of its subgroups. */
    public static Set<Thread> threads() {
        ThreadGroup group = Thread.currentThread().getThreadGroup();
        Thread[] threads = new Thread[group.activeCount() + 64];
        int count = group.enumerate(threads);
        return Arrays.stream(threads, 0, count).map(Objects::requireNonNull).collect(Collectors.toSet());
    }
}
