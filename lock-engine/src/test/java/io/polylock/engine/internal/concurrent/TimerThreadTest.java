// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.engine.internal.DelegatingClock;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The clock stands still, so a task is due at once or never. Without a wake-up, the thread sleeps for five real seconds. */
@Timeout(30)
class TimerThreadTest {

    private final AtomicInteger looksAtTasks = new AtomicInteger();
    private final AtomicBoolean hasNoThreads = new AtomicBoolean();
    private final BlockingQueue<String> done = new LinkedBlockingQueue<>();
    private volatile Thread thread = new Thread(() -> {});

    private final LockClock clock = new DelegatingClock(new VirtualClock()) {
        @Override
        public long nanoTime() {
            if (Thread.currentThread().equals(thread)) {
                looksAtTasks.incrementAndGet();
            }
            return 0;
        }
    };

    private final TimerThread timer = new TimerThread(clock, task -> {
        if (hasNoThreads.get()) {
            throw new OutOfMemoryError("unable to create native thread");
        }
        thread = Thread.ofPlatform().daemon().unstarted(task);
        return thread;
    });

    @AfterEach
    void closeTimer() {
        timer.close();
    }

    @Test
    void runsDueTasksInOrderExceptCancelledOnes() throws Exception {
        timer.after(Duration.ZERO, () -> {
            after(Duration.ZERO, "first");
            after(Duration.ZERO, "cancelled").cancel();
            after(Duration.ofDays(1), "not due");
            after(Duration.ofSeconds(-5), "second");
        });
        assertThat(done.take()).isEqualTo("first");
        assertThat(done.take()).isEqualTo("second");
        assertThat(done).isEmpty();
    }

    @Test
    void anEarlierTaskWakesTheThread() throws Exception {
        after(Duration.ofDays(1), "late");
        awaitSleep();
        after(Duration.ZERO, "early");
        assertThat(done.poll(4, TimeUnit.SECONDS)).isEqualTo("early");
    }

    @Test
    void laterTasksAndCancellationsDoNotWakeTheThread() {
        after(Duration.ofDays(1), "cancelled").cancel();
        for (int i = 0; i < 1_000; i++) {
            awaitSleep();
            after(Duration.ofDays(1), "cancelled").cancel();
        }
        assertThat(looksAtTasks).hasValueLessThan(10);
    }

    @Test
    void addsNoTaskIfTheThreadCannotStart() throws Exception {
        hasNoThreads.set(true);
        assertThatThrownBy(() -> after(Duration.ZERO, "refused")).isInstanceOf(OutOfMemoryError.class);
        hasNoThreads.set(false);
        after(Duration.ZERO, "taken");
        assertThat(done.take()).isEqualTo("taken");
    }

    private LockClock.Scheduled after(Duration delay, String name) {
        return timer.after(delay, () -> done.add(name));
    }

    private void awaitSleep() {
        do {
            assertThat(Thread.interrupted())
                    .as("the timeout has ended the test")
                    .isFalse();
            Thread.onSpinWait();
        } while (thread.getState() != Thread.State.TIMED_WAITING);
    }
}
