// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.LockException;
import io.polylock.internal.DaemonThreads;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The logger of the library, {@code io.polylock}. Ignores failures of log handlers, because they must not end a renewal. */
public final class SafeLog {

    private static final Logger LOG = System.getLogger("io.polylock");

    private static final int MOST_QUEUED_LINES = 1_024;

    /** The threads that must not wait for a log handler. */
    private static final Set<Thread> URGENT = ConcurrentHashMap.newKeySet();

    private static final Executor WRITER = new ThreadPoolExecutor(
            0,
            1,
            100,
            TimeUnit.MILLISECONDS,
            new LinkedBlockingQueue<>(MOST_QUEUED_LINES),
            DaemonThreads.numbered("polylock-log"));

    private SafeLog() {}

    /** Returns a task whose lines another thread writes. They are dropped while a handler blocks and the queue is full. */
    public static Runnable withoutBlocking(Runnable task) {
        Runnable enter = FullHeap.repeating(() -> URGENT.add(Thread.currentThread()));
        return () -> {
            enter.run();
            try {
                task.run();
            } finally {
                URGENT.remove(Thread.currentThread());
            }
        };
    }

    public static void log(Level level, String message) {
        write(level, () -> LOG.log(level, message));
    }

    public static void log(Level level, String message, Throwable cause) {
        write(level, () -> LOG.log(level, message, cause));
    }

    /** Logs one line with the reason of a failure, and its stack trace at DEBUG. */
    public static void logFailure(Level level, String message, Throwable failure) {
        write(level, () -> LOG.log(level, withReason(message, failure)));
        log(Level.DEBUG, message, failure);
    }

    private static void write(Level level, Runnable line) {
        try {
            if (!URGENT.contains(Thread.currentThread())) {
                line.run();
            } else if (LOG.isLoggable(level)) {
                WRITER.execute(() -> write(level, line));
            }
        } catch (Throwable unwritten) {
            // There is no other place to report it.
        }
    }

    static String withReason(String message, Throwable failure) {
        String reason = failure instanceof LockException ? String.valueOf(failure.getMessage()) : failure.toString();
        return message + ": " + reason.lines().findFirst().orElse("");
    }
}
