// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import java.lang.ref.SoftReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Lets the work on which leases depend outlast a heap that the application has filled. Nothing here allocates after such an error. */
public final class FullHeap {

    /** The other kinds, such as a limit of threads, may last, and their callers have other remedies. */
    private static final String[] MESSAGES = {"Java heap space", "GC overhead limit"};

    private static final long PAUSE_NANOS = 1_000_000;

    private static final int RESERVE_BYTES = 1_000_000;

    /** The JVM frees it before any allocation fails. */
    private static volatile SoftReference<byte[]> reserve = new SoftReference<>(new byte[RESERVE_BYTES]);

    private FullHeap() {}

    /** Waits until a task has some memory, so that a heap that stays full does not end each task halfway. */
    public static void awaitRoom() {
        while (reserve.get() == null) {
            try {
                renewReserve();
            } catch (VirtualMachineError e) {
                pauseOrThrow(e);
            }
        }
    }

    private static synchronized void renewReserve() {
        if (reserve.get() == null) {
            reserve = new SoftReference<>(new byte[RESERVE_BYTES]);
        }
    }

    /** Returns a task that starts again until it has had enough memory. Its steps must be harmless if they run twice. */
    public static Runnable repeating(Runnable task) {
        return () -> repeat(task);
    }

    /** Runs a task as {@link #repeating} does. */
    public static void repeat(Runnable task) {
        while (true) {
            try {
                task.run();
                return;
            } catch (VirtualMachineError e) {
                pauseOrThrow(e);
            }
        }
    }

    /** Does the same for a task with a result. */
    public static <T> T get(Supplier<T> task) {
        while (true) {
            try {
                return task.get();
            } catch (VirtualMachineError e) {
                pauseOrThrow(e);
            }
        }
    }

    /** Returns after a pause if the heap is the cause. */
    public static void pauseOrThrow(VirtualMachineError error) {
        if (!pauseAfter(error)) {
            throw error;
        }
    }

    /** Pauses and returns true if the heap is the cause. */
    public static boolean pauseAfter(VirtualMachineError error) {
        // The JDK wraps the error if it occurs in the first use of a lambda.
        Throwable cause = error instanceof InternalError ? error.getCause() : error;
        String message = cause instanceof OutOfMemoryError ? cause.getMessage() : null;
        for (String known : MESSAGES) {
            if (message != null && message.startsWith(known)) {
                LockSupport.parkNanos(PAUSE_NANOS);
                return true;
            }
        }
        return false;
    }

    static {
        // Links what a failure needs, because linking allocates too.
        var _ = pauseAfter(new InternalError(new OutOfMemoryError("")));
        LockSupport.parkNanos(0);
        renewReserve();
    }
}
