// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.integration.RenewableLease;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;

/** Makes every call of the API on a virtual thread. Returns the places at which a virtual thread has called {@link #locking}. */
public final class EveryCall implements Callable<Set<String>> {

    private static final Duration WAIT = Duration.ofMinutes(1);
    private static final Duration SHORT = Duration.ofMillis(20);
    private static final Set<String> PLACES = ConcurrentHashMap.newKeySet();

    private final LockManager locks = LockManager.of(
            MemoryLockBackend.of(MemoryStore.on(LockClock.system())),
            ManagerOptions.DEFAULTS
                    .withListener(new LockListener() {})
                    .withAnswerWithin(WAIT)
                    .withCloseGrace(SHORT));
    private final DistributedLock lock = locks.lock("a");

    public static void locking(String place) {
        if (Thread.currentThread().isVirtual()) {
            PLACES.add(place);
        }
    }

    @Override
    public Set<String> call() throws Exception {
        FullHeap.awaitRoom(); // Its class enters a monitor while it is initialized, when no other thread can use it.
        FutureTask<Boolean> calls = new FutureTask<>(() -> {
            try (locks) {
                blockingCalls();
                failingCalls();
                asynchronousCalls();
                threadLocks();
                losses();
                leaders();
                callbacksOnVirtualThreads();
            }
            return true;
        });
        Thread.startVirtualThread(calls);
        calls.get(5, TimeUnit.MINUTES);
        return PLACES;
    }

    private void blockingCalls() throws Exception {
        locks.ping(WAIT);
        try (Lease lease = lock.acquire(WAIT)) {
            lease.onLost(_ -> {});
            var _ = List.of(lease.isHeld(), lease.remaining(), lease.toString(), locks.holder("a"), lock.tryAcquire());
            lock.withTtl(WAIT).extend(lease);
            RenewableLease renewable = (RenewableLease) lease;
            renewable.renewNow(WAIT);
            var _ = renewable.renewTogether(List.of(renewable));
            renewable.reportFailure(LockTimeoutException.ofUsedUpWait("a", SHORT));
            renewable.reportFailure(new LeaseLostException("a", LossCause.TAKEN));
            var _ = locks.feature(Inspection.class).orElseThrow().inspect(new LockName("a"), WAIT);
        }
        lock.tryAcquire().orElseThrow().close();
        var _ = lock.tryCall(_ -> locks.describe());
        lock.withPermits(3).run(WAIT, _ -> {});
        lock.withMode(LockMode.READ).run(WAIT, _ -> {});
        locks.lock("minimum").withMinHold(SHORT).run(WAIT, _ -> {});
        locks.acquireAll(List.of("a", "b", "c"), WAIT).close();
    }

    private void failingCalls() throws Exception {
        try (Lease _ = locks.lock("b").acquire(WAIT)) {
            expect(LockTimeoutException.class, () -> locks.lock("b").acquire(SHORT));
            expect(LockTimeoutException.class, () -> locks.acquireAll(List.of("a", "b", "c"), SHORT.multipliedBy(10)));
            var _ = CompletableFuture.runAsync(
                    Thread.currentThread()::interrupt, CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS));
            expect(InterruptedException.class, () -> locks.lock("b").acquire(WAIT));
            locks.lock("b").acquireAsync(WAIT).cancel(true);
            locks.lock("b").callAsync(WAIT, CompletableFuture::completedFuture).cancel(true);
        }
    }

    private void asynchronousCalls() throws Exception {
        lock.acquireAsync(WAIT).get().releaseAsync().get();
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> work = new CompletableFuture<>();
        CompletableFuture<Boolean> result = lock.callAsync(WAIT, _ -> {
            started.complete(true);
            return work;
        });
        started.get();
        TimeUnit.MILLISECONDS.sleep(20); // The stage must complete on this thread.
        work.complete(true);
        result.get();
    }

    private void threadLocks() throws Exception {
        Lock outer =
                locks.threadLocks(each -> each.withTtl(WAIT).withoutRenewal()).lock("a");
        for (Duration ttl : List.of(WAIT.dividedBy(2), WAIT.multipliedBy(2))) {
            Lock inner = locks.threadLocks(each -> each.withTtl(ttl)).lock("a");
            outer.lock();
            try {
                if (inner.tryLock(1, TimeUnit.SECONDS)) {
                    inner.unlock();
                }
            } finally {
                outer.unlock();
            }
        }
    }

    private void losses() throws Exception {
        Lease lease = lock.acquire(WAIT);
        var _ = locks.revoke("a");
        expect(LeaseLostException.class, () -> {
            lock.extend(lease);
            return true;
        });
        var _ = ((RenewableLease) lease).loss();
        CompletableFuture<Boolean> told = new CompletableFuture<>();
        lease.onLost(_ -> told.complete(true));
        told.get();
        var _ = lease.release();
    }

    private void leaders() throws Exception {
        CountDownLatch elected = new CountDownLatch(1);
        try (Leadership leadership = lock.lead(_ -> {
            elected.countDown();
            TimeUnit.MINUTES.sleep(1);
        })) {
            elected.await();
            var _ = leadership.isLeader();
        }
    }

    /** There are more bodies than platform threads, and all must have started before the first ends. */
    private void callbacksOnVirtualThreads() throws Exception {
        CompletableFuture<Boolean> allStarted = new CompletableFuture<>();
        AtomicInteger missing = new AtomicInteger(30);
        CompletableFuture.allOf(IntStream.range(0, missing.get())
                        .mapToObj(i -> locks.lock("body/" + i).callAsync(WAIT, _ -> {
                            if (missing.decrementAndGet() == 0) {
                                allStarted.complete(true);
                            }
                            return CompletableFuture.completedFuture(allStarted.join());
                        }))
                        .toArray(CompletableFuture<?>[]::new))
                .get();
    }

    private static void expect(Class<? extends Exception> type, Callable<?> call) throws Exception {
        try {
            call.call();
        } catch (Exception e) {
            if (type.isInstance(e)) {
                return;
            }
            throw e;
        }
        throw new AssertionError("the call did not throw " + type);
    }
}
