// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.concurrent.CallerLoader;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Code that a thread of the manager runs has the context class loader of the code that asked for it. */
@Timeout(60)
class CallerClassLoaderTest {

    private static final Duration WAIT = Duration.ofSeconds(30);

    private final ClassLoader application = new ClassLoader() {};
    private final LockManager manager = LockManager.of(
            MemoryLockBackend.of(MemoryStore.on(LockClock.system())),
            ManagerOptions.DEFAULTS.withCloseGrace(Duration.ZERO));
    private final DistributedLock lock = manager.lock("orders/42");

    @AfterEach
    void close() {
        manager.close();
    }

    @Test
    void aStageAfterAnAcquisition() throws Exception {
        Lease holder = lock.acquire(WAIT);
        CompletableFuture<Seen> stage =
                inApplication(() -> lock.acquireAsync(WAIT)).thenApply(_ -> new Seen());

        holder.close();

        assertThat(stage.get().loader).isSameAs(application);
    }

    @Test
    void aStageAfterTheWaitForAPermit() throws Exception {
        DistributedLock permits = lock.withPermits(2);
        List<Lease> holders = List.of(permits.acquire(WAIT), permits.acquire(WAIT));
        CompletableFuture<Seen> stage =
                inApplication(() -> permits.acquireAsync(WAIT)).thenApply(_ -> new Seen());

        holders.forEach(Lease::close);

        assertThat(stage.get().loader).isSameAs(application);
    }

    @Test
    void aStageAfterAFailure() throws Exception {
        Lease holder = lock.acquire(WAIT);
        CompletableFuture<Seen> stage =
                inApplication(() -> lock.acquireAsync(WAIT)).handle((_, _) -> new Seen());

        manager.close();

        assertThat(stage.get().loader).isSameAs(application);
        assertThat(holder.isHeld()).isFalse();
    }

    @Test
    void theBodyOfAnAsynchronousCallAndAStageAfterIt() throws Exception {
        CompletableFuture<Seen> body = new CompletableFuture<>();
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<Seen> stage = inApplication(() -> lock.callAsync(WAIT, _ -> {
                    body.complete(new Seen());
                    return work;
                }))
                .thenApply(_ -> new Seen());

        assertThat(body.get().loader).isSameAs(application);
        work.complete("done");
        assertThat(stage.get().loader).isSameAs(application);
    }

    @Test
    void aLossActionBeforeAndAfterTheLoss() throws Exception {
        Lease lease = lock.withTtl(Duration.ofMillis(200)).withoutRenewal().acquire(WAIT);

        for (int i = 0; i < 2; i++) {
            CompletableFuture<Seen> action = inApplication(() -> {
                CompletableFuture<Seen> seen = new CompletableFuture<>();
                lease.onLost(_ -> seen.complete(new Seen()));
                return seen;
            });

            assertThat(action.get().loader).isSameAs(application);
        }
    }

    @Test
    void aListenerHasThatOfTheCodeThatOpenedTheManager() throws Exception {
        CompletableFuture<Seen> event = new CompletableFuture<>();
        ManagerOptions options = ManagerOptions.DEFAULTS.withListener(new LockListener() {
            @Override
            public void acquired(LockEvent.Acquired acquired) {
                event.complete(new Seen());
            }
        });

        try (LockManager observed = inApplication(() -> LockManager.open("memory:caller-class-loader", options))) {
            observed.lock("a").acquire(WAIT).close();

            assertThat(event.get().loader).isSameAs(application);
        }
    }

    @Test
    void theThreadGetsItsOwnClassLoaderBack() throws Exception {
        ClassLoader own = Thread.currentThread().getContextClassLoader();
        Runnable action = inApplication(() -> {
            CallerLoader caller = new CallerLoader();
            return () -> caller.run(() -> {
                throw new IllegalStateException("the action fails");
            });
        });

        assertThatThrownBy(action::run).hasMessage("the action fails");

        assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(own);
    }

    private static final class Seen {
        private final ClassLoader loader = Thread.currentThread().getContextClassLoader();
    }

    private <T> T inApplication(Callable<T> code) throws Exception {
        FutureTask<T> task = new FutureTask<>(code);
        Thread thread = new Thread(task);
        thread.setContextClassLoader(application);
        thread.start();
        return task.get();
    }
}
