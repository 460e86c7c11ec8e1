// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import io.polylock.spi.Deadline;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Schedules the timeouts of requests, which are nearly always cancelled. An executor wakes its thread for each task that becomes the
 * first of its queue, and so for each request of a lone caller. An empty task that is due earlier prevents that. Thread-safe.
 */
final class DeadlineTimer {

    /** Short, because an executor that is shut down keeps its thread until this task has run. */
    private static final long PLACEHOLDER_MILLIS = 20;

    private final ScheduledExecutorService executor;
    private volatile Future<?> placeholder = CompletableFuture.allOf();

    DeadlineTimer(ScheduledExecutorService executor) {
        this.executor = executor;
    }

    Future<?> at(Deadline deadline, Runnable timeout) {
        if (placeholder.isDone()) {
            placeholder = executor.schedule(() -> {}, PLACEHOLDER_MILLIS, TimeUnit.MILLISECONDS);
        }
        return executor.schedule(timeout, deadline.remainingNanos(), TimeUnit.NANOSECONDS);
    }
}
