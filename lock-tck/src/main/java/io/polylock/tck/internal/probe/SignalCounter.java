// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.probe;

import io.polylock.spi.ReleaseSignals;
import java.util.concurrent.atomic.AtomicInteger;

/** Counts the release signals and the signal gaps of one subscription. Thread-safe. */
public final class SignalCounter implements ReleaseSignals.SignalListener {

    public final AtomicInteger signals = new AtomicInteger();
    public final AtomicInteger gaps = new AtomicInteger();

    @Override
    public void released() {
        signals.incrementAndGet();
    }

    @Override
    public void gap() {
        gaps.incrementAndGet();
    }
}
