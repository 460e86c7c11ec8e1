// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.spi.LockClock;
import io.polylock.tck.internal.fixture.TckEnvironment;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.time.WorkerThreads;
import io.polylock.tck.internal.variant.CallKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.opentest4j.AssertionFailedError;

/** Many callers that acquire and release one lock again and again, until this object is closed. Thread-safe. */
final class BusyLock implements AutoCloseable {

    /** Four times the readers that a group admits. */
    static final int FUTURES = 1_024;

    /** More threads than a client has connections. */
    private static final int THREADS = 24;

    private final DistributedLock lock;
    private final TestTime time;
    private final WorkerThreads threads;
    private final LockClock.Workers timer;

    /** A request takes no virtual time, so only the holds limit the number of grants on a virtual clock. */
    private final Duration hold;

    private final List<WorkerThread<Boolean>> blockingCallers = new ArrayList<>();

    /** The last call of each asynchronous caller, by its number. */
    private final Map<Integer, CompletableFuture<?>> futures = new ConcurrentHashMap<>();

    private final AtomicInteger grants = new AtomicInteger();
    private volatile Optional<Throwable> failure = Optional.empty();
    private volatile boolean closed;

    private BusyLock(DistributedLock lock, TckEnvironment environment) {
        this.lock = lock;
        this.time = environment.time();
        this.threads = environment.threads();
        this.timer = time.clock().newWorkers("tck");
        this.hold = Duration.ofMillis(time.isVirtual() ? 400 : 1);
    }

    static BusyLock start(DistributedLock lock, CallKind kind, TckEnvironment environment) {
        BusyLock busy = new BusyLock(lock, environment);
        Runnable callers = switch (kind) {
            case BLOCKING -> busy::startThreads;
            case ASYNCHRONOUS -> busy::startFutures;
        };
        callers.run();
        return busy;
    }

    private void startThreads() {
        for (int i = 0; i < THREADS; i++) {
            blockingCallers.add(threads.start(this::repeatBlocking));
        }
    }

    private boolean repeatBlocking() throws InterruptedException {
        while (!closed) {
            Lease lease = lock.acquire(WaitingRuleGroup.LONG_WAIT);
            grants.incrementAndGet();
            time.elapse(hold);
            lease.close();
        }
        return true;
    }

    private void startFutures() {
        for (int i = 0; i < FUTURES; i++) {
            repeatAsynchronously(i);
        }
    }

    private void repeatAsynchronously(int caller) {
        CompletableFuture<Boolean> call = lock.callAsync(WaitingRuleGroup.LONG_WAIT, lease -> {
            grants.incrementAndGet();
            CompletableFuture<Boolean> work = new CompletableFuture<>();
            timer.after(hold, () -> work.complete(true));
            return work;
        });
        futures.put(caller, call);
        Future<Boolean> _ = call.whenComplete((result, thrown) -> {
            if (closed) {
                return;
            }
            if (thrown == null) {
                repeatAsynchronously(caller);
            } else {
                failure = Optional.of(thrown);
            }
        });
        if (closed) {
            call.cancel(false);
        }
    }

    /** The number of leases that the callers have had. */
    int grants() {
        return grants.get();
    }

    /** Ends all callers. Fails if one of their calls has failed. */
    @Override
    public void close() {
        closed = true;
        futures.values().forEach(call -> call.cancel(false));
        timer.close();
        blockingCallers.forEach(caller -> threads.join(caller, TestTime.TIMEOUT));
        failure.ifPresent(thrown -> {
            time.requireNoPause();
            throw new AssertionFailedError("a call for the busy lock failed", thrown);
        });
    }
}
