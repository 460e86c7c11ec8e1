// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import java.lang.System.Logger.Level;
import java.util.Optional;

/** Runs steps whose failure must not reach the caller, such as a cleanup. An interrupt that ends a step stays set. */
public final class BestEffort {

    /** Work that may fail. */
    public interface Step {
        void run() throws Exception;
    }

    private BestEffort() {}

    /** Returns false if the step throws an exception, which is logged at DEBUG with the message. */
    public static boolean run(String message, Step step) {
        Optional<Exception> failure = failureOf(step);
        failure.ifPresent(e -> SafeLog.log(Level.DEBUG, message, e));
        return failure.isEmpty();
    }

    /** The same without a log, for a step whose failure is expected. */
    public static boolean quietly(Step step) {
        return failureOf(step).isEmpty();
    }

    /** Also catches an {@link Error}, so that a listener or task cannot end its thread. Returns false after a failure, which it logs. */
    public static boolean isolate(Level level, String message, Runnable task) {
        try {
            task.run();
            return true;
        } catch (Throwable e) {
            SafeLog.log(level, message, e);
            return false;
        }
    }

    private static Optional<Exception> failureOf(Step step) {
        try {
            step.run();
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.of(e);
        } catch (Exception e) {
            return Optional.of(e);
        }
    }
}
