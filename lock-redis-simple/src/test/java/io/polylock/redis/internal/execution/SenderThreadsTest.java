// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A request of a holder must not wait until the JVM has started a thread. */
class SenderThreadsTest {

    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(50);

    private final VirtualClock clock = new VirtualClock();
    private final AtomicBoolean hasNoThreads = new AtomicBoolean();
    private final AtomicInteger started = new AtomicInteger();
    private final AtomicInteger running = new AtomicInteger();
    private final AtomicInteger alarms = new AtomicInteger();
    private final AtomicReference<Runnable> duringNextStart = new AtomicReference<>(() -> {});
    private final BackendThreads threads = new BackendThreads("test", new CountingClock());
    private final SenderThreads senders = new SenderThreads(threads);

    @AfterEach
    void close() {
        senders.close();
        threads.close();
    }

    @Test
    void theFirstThreadAndTheTimerStayUntilTheNextRenewal() {
        send();
        clock.advance(RENEWAL_INTERVAL);
        assertThat(alarms).as("alarms, which keep the thread of the timer").hasPositiveValue();

        CompletableFuture<Thread> renewal = send();
        clock.advance(RENEWAL_INTERVAL);

        assertThat(renewal).isCompleted();
        assertThat(started).hasValue(1);
        assertThat(running).hasValue(1);
    }

    @Test
    void theFirstThreadEndsAfterAMinuteAndReturnsOnDemand() {
        send();
        clock.advance(Duration.ofMinutes(1));
        assertThat(running).hasValue(0);

        CompletableFuture<Thread> next = send();
        clock.advance(RENEWAL_INTERVAL);

        assertThat(next).isCompleted();
        assertThat(running).hasValue(1);
    }

    /** The timer, which would start the other thread, stands still. */
    @Test
    void theFirstThreadRunsASenderIfTheStartOfAnotherIsDelayed() throws Exception {
        CompletableFuture<Void> reply = new CompletableFuture<>();
        senders.execute(reply::join);
        CompletableFuture<Thread> second = send();

        reply.complete(null);

        second.get(20, SECONDS);
        clock.advance(Duration.ZERO);
        assertThat(started).hasValue(1);
    }

    @Test
    void aCallerDoesNotWaitWhileAnotherStartsTheFirstThread() {
        AtomicInteger sent = new AtomicInteger();
        duringNextStart.set(() -> assertThat(CompletableFuture.runAsync(() -> senders.execute(sent::incrementAndGet)))
                .succeedsWithin(20, SECONDS));

        senders.execute(sent::incrementAndGet);
        clock.advance(Duration.ZERO);

        assertThat(sent).hasValue(2);
    }

    @Test
    void aSenderDoesNotWaitForTheReplyToAnother() {
        sendWithReplyAfter(Duration.ofSeconds(10));
        CompletableFuture<Thread> second = send();

        clock.advance(Duration.ZERO);

        assertThat(second).isCompleted();
    }

    @Test
    void aFurtherThreadIsUsedAgainAndEndsAfterAnIdleSecond() {
        sendWithReplyAfter(Duration.ofSeconds(10));
        send();
        clock.advance(Duration.ofMillis(500));

        CompletableFuture<Thread> third = send();
        clock.advance(Duration.ofSeconds(1));

        assertThat(third).isCompleted();
        assertThat(started).hasValue(2);
        assertThat(running).hasValue(1);
    }

    @Test
    void theFirstThreadRunsASenderIfNoOtherCanBeStarted() {
        sendWithReplyAfter(Duration.ofSeconds(10));
        hasNoThreads.set(true);
        CompletableFuture<Thread> second = send();

        clock.advance(Duration.ofSeconds(10));

        assertThat(second).isCompleted();
        assertThat(started).hasValue(1);
    }

    @Test
    void aSenderThatGotNoThreadNeverRuns() {
        AtomicBoolean hasRun = new AtomicBoolean();
        hasNoThreads.set(true);
        assertThatThrownBy(() -> senders.execute(() -> hasRun.set(true)))
                .isInstanceOf(RejectedExecutionException.class);

        hasNoThreads.set(false);
        CompletableFuture<Thread> next = send();
        clock.advance(Duration.ZERO);

        assertThat(next).isCompleted();
        assertThat(hasRun).isFalse();
    }

    @Test
    void closingEndsTheFirstThread() {
        send();
        clock.advance(Duration.ZERO);

        senders.close();

        clock.advance(Duration.ZERO);
        assertThat(running).hasValue(0);
        assertThatThrownBy(this::send).isInstanceOf(RejectedExecutionException.class);
    }

    @CanIgnoreReturnValue
    private CompletableFuture<Thread> send() {
        return CompletableFuture.supplyAsync(Thread::currentThread, senders);
    }

    private void sendWithReplyAfter(Duration time) {
        senders.execute(() -> threads.await(new CompletableFuture<>(), time));
    }

    /** The virtual clock, on which each task of a pool counts as the start of a thread. */
    private final class CountingClock implements LockClock, LockClock.Workers {

        private final Workers workers = clock.newWorkers("test");

        @Override
        public long nanoTime() {
            return clock.nanoTime();
        }

        @Override
        public long epochMicros() {
            return clock.epochMicros();
        }

        @Override
        public Pause newPause() {
            return clock.newPause();
        }

        @Override
        public Workers newWorkers(String name) {
            return this;
        }

        @Override
        public Scheduled after(Duration delay, Runnable task) {
            alarms.incrementAndGet();
            return workers.after(delay, () -> {
                alarms.decrementAndGet();
                task.run();
            });
        }

        @Override
        public Executor lane(String name, int size) {
            Executor lane = workers.lane(name, size);
            return task -> {
                if (hasNoThreads.get()) {
                    throw new OutOfMemoryError("unable to create native thread");
                }
                duringNextStart.getAndSet(() -> {}).run();
                started.incrementAndGet();
                running.incrementAndGet();
                lane.execute(() -> {
                    task.run();
                    running.decrementAndGet();
                });
            };
        }

        @Override
        public void close() {
            workers.close();
        }
    }
}
