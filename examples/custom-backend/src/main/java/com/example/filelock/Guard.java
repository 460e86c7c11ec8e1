// SPDX-License-Identifier: Apache-2.0
package com.example.filelock;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The right to change the records that share a guard file, held by one thread of one process for one operation. The system
 * keeps processes apart, and ends the right of one that dies; threads need a lock of their own, for a file lock belongs to
 * the whole JVM and ends with the first of its channels that is closed.
 */
final class Guard implements AutoCloseable {

    private static final Map<Path, ReentrantLock> THREADS = new ConcurrentHashMap<>();
    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final ReentrantLock threads;
    private final FileChannel processes;
    private final long deadlineNanos;

    private Guard(ReentrantLock threads, FileChannel processes, long deadlineNanos) {
        this.threads = threads;
        this.processes = processes;
        this.deadlineNanos = deadlineNanos;
    }

    /** Waits for the right no longer than the bound. */
    static Guard take(Path file, Duration bound) throws IOException {
        long deadlineNanos = System.nanoTime() + bound.toNanos();
        ReentrantLock threads = THREADS.computeIfAbsent(file, _ -> new ReentrantLock(true));
        try {
            if (!threads.tryLock(bound.toNanos(), TimeUnit.NANOSECONDS)) {
                throw notApplied("no answer in time from " + file);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw notApplied("interrupted before asking " + file);
        }
        Guard guard = null;
        try {
            FileChannel channel = FileChannel.open(file, CREATE, WRITE);
            guard = new Guard(threads, channel, deadlineNanos);
            guard.keepOthersOut();
            return guard;
        } catch (IOException | RuntimeException e) {
            if (guard == null) {
                threads.unlock();
            } else {
                guard.close();
            }
            throw e;
        }
    }

    /** The system can wait for a file lock, but not for a bounded time. */
    private void keepOthersOut() throws IOException {
        while (!isMine()) {
            requireTime();
            LockSupport.parkNanos(STEP_NANOS);
            if (Thread.currentThread().isInterrupted()) {
                throw notApplied("interrupted while waiting for another process");
            }
        }
    }

    private boolean isMine() throws IOException {
        try {
            return processes.tryLock() != null;
        } catch (OverlappingFileLockException heldByThisClassOfAnotherLoader) {
            return false;
        }
    }

    boolean hasTime() {
        return System.nanoTime() - deadlineNanos < 0;
    }

    /** To be called before anything is changed. */
    void requireTime() {
        if (!hasTime()) {
            throw notApplied("no answer in time from the lock directory");
        }
    }

    private static LockBackendException notApplied(String message) {
        return new LockBackendException(Outcome.NOT_APPLIED, message);
    }

    @Override
    public void close() throws IOException {
        try {
            processes.close();
        } finally {
            threads.unlock();
        }
    }
}
