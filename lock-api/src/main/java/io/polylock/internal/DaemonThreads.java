// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Creates the threads of the library. They are daemons, and take neither thread-locals nor the context class loader from the thread
 * that happens to create them, because that may keep an undeployed application in memory.
 */
public final class DaemonThreads {

    private DaemonThreads() {}

    /** A thread that is not started yet. */
    public static Thread create(String name, Runnable task) {
        Thread thread = new Thread(null, task, name, 0, false);
        thread.setContextClassLoader(DaemonThreads.class.getClassLoader());
        thread.setDaemon(true);
        return thread;
    }

    /** Creates threads with one name and a number. */
    public static ThreadFactory numbered(String name) {
        AtomicInteger next = new AtomicInteger(1);
        return task -> create(name + "-" + next.getAndIncrement(), task);
    }
}
