// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import io.polylock.spi.LockName;
import java.util.Optional;

/** Reports or defers the interrupt of the current thread. */
public final class Interrupts {

    private Interrupts() {}

    /**
     * Runs work with the interrupt flag cleared, and sets the flag again if the thread was interrupted before or during
     * the work.
     *
     * @return the result; empty if an {@link InterruptedException} ended the work
     */
    public static <T> Optional<T> defer(Interruptible<T> work) {
        boolean interrupted = Thread.interrupted();
        try {
            return Optional.of(work.run());
        } catch (InterruptedException e) {
            interrupted = true;
            return Optional.empty();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /**
     * Clears the interrupt flag, and throws if it was set.
     *
     * @param situation continues "interrupted" and precedes the lock, as "while waiting for"
     */
    public static void check(String situation, LockName name) throws InterruptedException {
        if (Thread.interrupted()) {
            throw of(situation, name);
        }
    }

    /** The exception of {@link #check}. */
    public static InterruptedException of(String situation, LockName name) {
        return new InterruptedException("interrupted " + situation + " lock '" + name + "'");
    }

    /** Does the same after a request, whose failure the exception keeps. */
    public static void checkAfter(RuntimeException failure, LockName name) throws InterruptedException {
        try {
            check("during the request for", name);
        } catch (InterruptedException e) {
            e.addSuppressed(failure);
            throw e;
        }
    }
}
