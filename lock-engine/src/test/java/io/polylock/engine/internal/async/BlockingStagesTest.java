// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.LogCapture;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Bodies of {@code callAsync} block the threads that complete futures. */
class BlockingStagesTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    @AutoClose
    private final EngineFixture fixture = new EngineFixture();

    private List<CompletableFuture<Integer>> block(int bodies) {
        return IntStream.range(0, bodies)
                .mapToObj(i -> fixture.manager.lock("blocks/" + i).callAsync(SECOND, _ -> {
                    fixture.blockFor(Duration.ofSeconds(5));
                    return CompletableFuture.completedFuture(1);
                }))
                .toList();
    }

    @Test
    void otherFuturesStillCompleteAndKeepTheirDeadlines() {
        var blocked = block(4);
        fixture.acquireByOtherClient(EngineFixture.TTL);
        var free = fixture.manager.lock("free").acquireAsync(SECOND);
        var taken = fixture.lock.acquireAsync(SECOND);

        fixture.clock.advance(Duration.ofMillis(400));
        assertThat(free).isCompleted();
        fixture.clock.advance(Duration.ofMillis(700));
        assertThat(taken).isCompletedExceptionally();
        assertThat(blocked).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void moreBodiesThanPlatformThreadsBlockAtTheSameTime() {
        try (LogCapture log = new LogCapture()) {
            var blocked = block(100);

            fixture.clock.advance(Duration.ofSeconds(7));

            assertThat(blocked).allMatch(CompletableFuture::isDone);
            assertThat(log.messages()).isEmpty();
        }
    }

    @Test
    void bodiesMayWaitForTheFuturesOfOtherLocks() {
        try (LockManager locks = LockManager.of(MemoryLockBackend.of(MemoryStore.on(LockClock.system())))) {
            Duration wait = Duration.ofMinutes(1);
            List<CompletableFuture<Boolean>> ranOnVirtualThread = new ArrayList<>();
            CountDownLatch allStarted = new CountDownLatch(100);
            for (int i = 0; i < 100; i++) {
                DistributedLock inner = locks.lock("invoices/" + i);
                ranOnVirtualThread.add(locks.lock("orders/" + i).callAsync(wait, _ -> {
                    allStarted.countDown();
                    assertThat(assertDoesNotThrow(() -> allStarted.await(1, TimeUnit.MINUTES)))
                            .isTrue();
                    inner.acquireAsync(wait).join().close();
                    return CompletableFuture.completedFuture(
                            Thread.currentThread().isVirtual());
                }));
            }

            assertThat(CompletableFuture.allOf(ranOnVirtualThread.toArray(CompletableFuture<?>[]::new)))
                    .succeedsWithin(wait);
            assertThat(ranOnVirtualThread).filteredOn(CompletableFuture::join).hasSize(100 - 18);
        }
    }

    @Test
    void moreLossActionsThanPlatformThreadsBlockAtTheSameTime() {
        AtomicInteger started = new AtomicInteger();
        Lease lease = fixture.acquire(fixture.lock.withoutRenewal());
        for (int i = 0; i < 300; i++) {
            lease.onLost(_ -> {
                started.incrementAndGet();
                fixture.blockFor(Duration.ofMinutes(1));
            });
        }

        fixture.clock.advance(lease.remaining().plusSeconds(2));

        assertThat(started).hasValue(300);
    }
}
