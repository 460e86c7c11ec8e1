// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Three machines start the same job at different moments, because their clocks differ, and it runs once. */
class ScheduledJobTest {

    private static final Duration CLOCK_DIFFERENCE = Duration.ofMillis(200);

    private final VirtualClock clock = new VirtualClock();
    private final MemoryStore store = MemoryStore.on(clock);
    private final List<LockManager> machines =
            Stream.generate(this::machine).limit(3).toList();
    private final AtomicInteger reports = new AtomicInteger();

    private LockManager machine() {
        return LockManager.of(MemoryLockBackend.of(store), ManagerOptions.DEFAULTS.withClock(clock));
    }

    @AfterEach
    void close() {
        machines.forEach(LockManager::close);
    }

    // snippet: schedule
    void nightlyReport(LockManager locks) { // does nothing if another machine writes this report, or has written it
        locks.lock("nightly-report").withMinHold(Duration.ofMinutes(5)).tryRun(lease -> writeReport());
    }
    // end

    private void writeReport() {
        reports.incrementAndGet();
    }

    @Test
    void theJobRunsOnceEachNight() {
        startOnAllMachines();
        assertThat(reports).hasValue(1);

        clock.advance(Duration.ofDays(1));
        startOnAllMachines();
        assertThat(reports).hasValue(2);
    }

    @Test
    void withoutTheMinimumHoldEachMachineRunsTheShortJob() throws Exception {
        for (LockManager locks : machines) {
            locks.lock("short-job").run(Duration.ZERO, lease -> writeReport());
            clock.advance(CLOCK_DIFFERENCE);
        }

        assertThat(reports).hasValue(3);
    }

    private void startOnAllMachines() {
        for (LockManager locks : machines) {
            nightlyReport(locks);
            clock.advance(CLOCK_DIFFERENCE);
        }
    }
}
