// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class BackendThreadsTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    private final VirtualClock clock = new VirtualClock();
    private final BackendThreads threads = new BackendThreads("test", clock);
    private final List<String> ran = new CopyOnWriteArrayList<>();

    @Test
    void theCloseDropsScheduledTasksButKeepsTimeouts() {
        threads.after(SECOND, () -> ran.add("task"));
        threads.atDeadline(threads.deadlineIn(SECOND), () -> ran.add("timeout"));
        threads.atDeadline(threads.deadlineIn(SECOND), () -> ran.add("cancelled"))
                .orElseThrow()
                .cancel();

        threads.close();
        clock.advance(SECOND);

        assertThat(ran).containsExactly("timeout");
    }

    @Test
    void aTaskThatOutlastsTheCloseStillGetsItsTimeout() {
        threads.tryExecute("job", () -> {
            threads.await(new CompletableFuture<>(), SECOND);
            threads.atDeadline(threads.deadlineIn(SECOND), () -> ran.add("timeout"));
        });

        threads.close();
        clock.advance(SECOND.multipliedBy(2));

        assertThat(ran).containsExactly("timeout");
    }

    @Test
    void afterTheCloseOnlyACleanupStarts() throws Exception {
        CompletableFuture<String> cleanup = new CompletableFuture<>();

        threads.close();

        assertThat(threads.tryExecute("job", () -> {})).isFalse();
        assertThat(threads.after(SECOND, () -> {})).isEmpty();
        assertThat(threads.atDeadline(threads.deadlineIn(SECOND), () -> {})).isEmpty();
        assertThatThrownBy(() -> threads.pool("job", 1).execute(() -> {}))
                .isInstanceOf(RejectedExecutionException.class);
        assertThat(threads.tryCleanUp(
                        "abort", () -> cleanup.complete(Thread.currentThread().getName())))
                .isTrue();
        assertThat(cleanup.get(30, TimeUnit.SECONDS)).isEqualTo("test-abort");
    }

    @Test
    void acceptedTasksRunInTheirOrderAfterTheCloseWithoutAnInterrupt() {
        for (String name : List.of("first", "second")) {
            threads.pool("job", 1).execute(() -> {
                threads.await(new CompletableFuture<>(), Duration.ofMinutes(1));
                ran.add(Thread.interrupted() ? "interrupted" : name);
            });
        }

        threads.close();
        clock.advance(Duration.ofMinutes(1));
        assertThat(ran).containsExactly("first");
        clock.advance(Duration.ofMinutes(1));

        assertThat(ran).containsExactly("first", "second");
    }

    @Test
    void aPoolKeepsItsLimitBesideALargerOneOfTheSameJob() {
        threads.pool("job", 8).execute(() -> {});
        for (String name : List.of("first", "second")) {
            threads.pool("job", 1).execute(() -> {
                ran.add(name);
                threads.await(new CompletableFuture<>(), SECOND);
            });
        }

        clock.advance(Duration.ZERO);

        assertThat(ran).containsExactly("first");
    }

    @Test
    void aScheduledTaskWaitsUntilItsPoolHasAThread() {
        AtomicInteger refusals = new AtomicInteger(3);
        Executor pool = task -> {
            if (refusals.getAndDecrement() > 0) {
                throw new RejectedExecutionException("no thread");
            }
            task.run();
        };

        threads.after(SECOND, pool, () -> ran.add("task"));
        clock.advance(Duration.ofMinutes(1));

        assertThat(ran).containsExactly("task");
    }

    /** The cancelled timeout would keep the thread of the timer for an hour. */
    @Test
    void theThreadsOfTheJvmEndWithTheLastTaskAfterTheClose() throws Exception {
        BackendThreads real = new BackendThreads("ending", LockClock.system());
        CompletableFuture<Thread> timer = new CompletableFuture<>();
        CompletableFuture<Boolean> mayEnd = new CompletableFuture<>();
        real.atDeadline(real.deadlineIn(Duration.ofHours(1)), () -> {})
                .orElseThrow()
                .cancel();
        real.after(Duration.ZERO, () -> timer.complete(Thread.currentThread()));
        Thread thread = timer.get(30, TimeUnit.SECONDS);
        real.tryExecute("job", mayEnd::join);

        real.close();
        mayEnd.complete(true);
        thread.join(30_000);

        assertThat(thread.isAlive()).isFalse();
    }
}
