// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.probe;

import io.polylock.spi.Acquisition;
import io.polylock.tck.internal.time.TestTime;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** A fault that keeps the grants of the store from the manager until {@link #letGo}. Thread-safe. */
public final class HeldGrants implements FaultyBackend.Fault {

    private final int passed;
    private final TestTime time;
    private final AtomicInteger count = new AtomicInteger();
    private volatile boolean over;

    private HeldGrants(int passed, TestTime time) {
        this.passed = passed;
        this.time = time;
    }

    /** Creates a fault that lets a number of grants pass first. */
    public static HeldGrants after(int passed, TestTime time) {
        return new HeldGrants(passed, time);
    }

    @Override
    public <T> T around(Supplier<T> request) {
        T answer = request.get();
        if (answer instanceof Acquisition.Granted && count.incrementAndGet() > passed) {
            time.within(TestTime.LONG_TTL, () -> over || Thread.currentThread().isInterrupted());
        }
        return answer;
    }

    /** The number of grants that the store has made, including those that have passed. */
    public int count() {
        return count.get();
    }

    public void letGo() {
        over = true;
    }
}
