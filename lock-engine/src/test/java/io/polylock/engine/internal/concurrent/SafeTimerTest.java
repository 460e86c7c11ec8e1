// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.memory.VirtualClock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class SafeTimerTest {

    private final VirtualClock clock = new VirtualClock();
    private final SafeTimer timer = new SafeTimer(clock.newWorkers("safe-timer-test"));
    private final AtomicInteger runs = new AtomicInteger();

    @Test
    void aFailureOfATaskDoesNotStopTheOthers() {
        timer.after(Duration.ZERO, () -> {
            throw new StackOverflowError("of the task");
        });
        timer.after(Duration.ZERO, runs::incrementAndGet);
        clock.advance(Duration.ZERO);
        assertThat(runs).hasValue(1);
    }

    @Test
    void aTaskStartsAgainIfTheHeapWasFull() {
        timer.after(Duration.ZERO, () -> {
            if (runs.incrementAndGet() == 1) {
                throw new OutOfMemoryError("Java heap space");
            }
        });
        clock.advance(Duration.ZERO);
        assertThat(runs).hasValue(2);
    }
}
