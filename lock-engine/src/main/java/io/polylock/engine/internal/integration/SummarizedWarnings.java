// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.integration;

import io.polylock.engine.internal.support.WarningLog;
import io.polylock.spi.LockClock;

/** Logs the first of many similar warnings of an integration at once, and then a summary every 10 s. Thread-safe. */
public final class SummarizedWarnings implements AutoCloseable {

    private final LockClock.Workers workers = LockClock.system().newWorkers("polylock-warnings");
    private final WarningLog log = new WarningLog("the store", LockClock.system(), workers, Runnable::run);

    public SummarizedWarnings() {}

    public void warn(String message) {
        log.warn(SummarizedWarnings.class, message);
    }

    /** Logs the summary that is not due yet. */
    @Override
    public void close() {
        log.flush();
        workers.close();
    }
}
