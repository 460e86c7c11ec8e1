// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock.Scheduled;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The order of the tasks of a subscriber, in virtual time. */
class SignalContextTest implements SignalSubscriber.Listener {

    private final VirtualClock clock = new VirtualClock();
    private final BackendThreads threads = new BackendThreads("test", clock);
    private final SignalContext context = new SignalContext(threads, "channel", SignalContext.Timeouts.DEFAULT, this);
    private final List<String> log = new CopyOnWriteArrayList<>();

    @BeforeEach
    void occupyTheThreadForASecond() {
        context.execute(() -> {
            threads.await(new CompletableFuture<>(), Duration.ofSeconds(1));
            log.add("slow");
            throw new IllegalStateException("a task may fail");
        });
    }

    @AfterEach
    void close() {
        threads.close();
    }

    @Test
    void anAcceptedTaskRunsAfterTheEarlierOneAlsoIfTheBackendIsClosed() {
        context.execute(() -> log.add("accepted"));
        threads.close();

        clock.advance(Duration.ofSeconds(2));

        assertThat(log).containsExactly("slow", "accepted");
    }

    @Test
    void aDueTaskCanBeCancelledWhileItWaitsForAnEarlierOne() {
        Scheduled due = context.after(Duration.ZERO, () -> log.add("cancelled"));
        clock.advance(Duration.ofMillis(500));

        due.cancel();

        clock.advance(Duration.ofSeconds(2));
        assertThat(log).containsExactly("slow");
    }

    @Override
    public void released(String lock) {}

    @Override
    public void gap(Predicate<String> locks) {}

    @Override
    public Set<String> waitedFor() {
        return Set.of();
    }
}
