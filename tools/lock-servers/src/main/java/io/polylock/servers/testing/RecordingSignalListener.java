// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** Counts the signals that it gets, so that a test can wait for them. Thread-safe. */
public final class RecordingSignalListener implements ReleaseSignals.SignalListener {

    private static final long LONGEST_WAIT_SECONDS = 10;

    private final Semaphore releases = new Semaphore(0);
    private final Semaphore gaps = new Semaphore(0);

    public RecordingSignalListener() {}

    public static ReleaseSignals.Subscription watch(
            LockBackend backend, String name, ReleaseSignals.SignalListener listener) {
        return watch(backend, name, listener, TestRequests.ANSWER_WITHIN);
    }

    static ReleaseSignals.Subscription watch(
            LockBackend backend, String name, ReleaseSignals.SignalListener listener, Duration limit) {
        return backend.feature(ReleaseSignals.class).orElseThrow().watch(new LockName(name), listener, limit);
    }

    @Override
    public void released() {
        releases.release();
    }

    @Override
    public void gap() {
        gaps.release();
    }

    /** Waits for the next release signal. Returns false if none came within 10 s. */
    public boolean awaitRelease() {
        return await(releases);
    }

    /** Waits for the next gap signal. Returns false if none came within 10 s. */
    public boolean awaitGap() {
        return await(gaps);
    }

    /** The number of release signals that no call of {@link #awaitRelease} has returned yet. */
    public int pendingReleases() {
        return releases.availablePermits();
    }

    /** Returns true if there is a gap signal that no call of {@link #awaitGap} has returned yet. */
    public boolean hadGap() {
        return gaps.availablePermits() > 0;
    }

    public void forgetGaps() {
        gaps.drainPermits();
    }

    private static boolean await(Semaphore signals) {
        try {
            return signals.tryAcquire(LONGEST_WAIT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
