// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The calls that skip their work if the lock is taken. No test declares an exception, because they have no checked one. */
class TryRunTest {

    @AutoClose
    private final LockManager manager = LockManager.open("memory:" + UUID.randomUUID());

    private final DistributedLock lock = manager.lock("job");
    private final List<String> runs = new ArrayList<>();

    @Test
    void workRunsUnderAFreeLockAndIsSkippedUnderATakenOne() {
        Runnable job = () -> lock.tryRun(_ -> {
            assertThat(lock.tryRun(_ -> runs.add("inner"))).isFalse();
            assertThat(lock.tryCall(_ -> runs.add("inner"))).isEmpty();
            runs.add("outer");
        });
        job.run();

        assertThat(runs).containsExactly("outer");
        assertThat(lock.tryCall(Lease::lockName)).contains("job");
        assertThat(lock.tryRun(_ -> {})).isTrue();
    }

    @Test
    void anExceptionOfTheWorkPassesAndFreesTheLock() {
        for (Exception failure : List.of(new IOException(), new InterruptedException())) {
            assertThatThrownBy(() -> lock.tryRun(_ -> {
                        throw failure;
                    }))
                    .isSameAs(failure);
            assertThat(manager.holder("job")).isEmpty();
        }
    }

    @Test
    void aLossDuringTheWorkIsReported() {
        assertThatThrownBy(() -> lock.tryCall(_ -> manager.revoke("job"))).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void anInterruptIsNeitherASkipNorForgotten() {
        Thread.currentThread().interrupt();

        assertThatThrownBy(() -> lock.tryRun(_ -> runs.add("ran"))).isInstanceOf(CancellationException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(runs).isEmpty();
    }
}
