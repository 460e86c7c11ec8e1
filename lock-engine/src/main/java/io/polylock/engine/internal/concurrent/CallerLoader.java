// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The context class loader of the thread that creates this object. Code of the application needs it on a thread of the manager,
 * because the class loader of the library may not see the application's classes. Thread-safe.
 */
public final class CallerLoader {

    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();

    /** Runs a task on the current thread, with the class loader of the caller. */
    public void run(Runnable task) {
        accept(Runnable::run, task);
    }

    /** Does the same with an argument. Allocates nothing, so that a full heap cannot keep a loss action from starting. */
    public <T> void accept(Consumer<? super T> action, T argument) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        try {
            action.accept(argument);
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    /** Returns an executor whose tasks run on the given threads, with the class loader of the caller. */
    public Executor on(Executor threads) {
        return task -> threads.execute(() -> run(task));
    }
}
