// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Prints on a thread of its own, so that a reader that has stalled delays neither a renewal nor the end of a command. */
final class BackgroundOutput implements Executor, AutoCloseable {

    private static final int MOST_WAITING_LINES = 10_000;
    private static final long CLOSE_SECONDS = 2;

    private final ThreadPoolExecutor thread = new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(MOST_WAITING_LINES),
            new ThreadPoolExecutor.DiscardOldestPolicy());

    @Override
    public void execute(Runnable print) {
        thread.execute(print);
    }

    @Override
    public void close() {
        thread.shutdown();
        try {
            thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
