// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Overtime;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.SafeTimer;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.Grant;
import io.polylock.engine.internal.lease.HandoverSeries;
import io.polylock.engine.internal.lease.RenewalScheduler;
import io.polylock.engine.internal.lease.Validity;
import io.polylock.engine.internal.lifecycle.LeaseFactory;
import io.polylock.engine.internal.lifecycle.LeaseReleaser;
import io.polylock.engine.internal.lifecycle.ManagerLifecycle;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Sharding;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * A lock manager on an in-memory store, with a virtual clock that moves only when the test says so. A test can make requests fail
 * or take time with {@link #backend}, and can use the store as another client with {@link #otherClient}.
 */
public final class EngineFixture implements AutoCloseable {

    public static final String NAME = "orders/42";
    public static final Duration TTL = Duration.ofSeconds(30);

    /** How long a lease with this TTL is valid: the TTL minus the drift of 1 % and 2 ms. */
    public static final Duration VALIDITY = Duration.ofMillis(29_698);

    /** The timeout of a request. */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    public static final Duration CLOSE_GRACE = Duration.ofSeconds(10);

    public final VirtualClock clock = new VirtualClock();
    public final MemoryStore store = MemoryStore.on(clock);
    public final MemoryLockBackend otherClient = MemoryLockBackend.of(store);
    public final ScriptedBackend backend;
    public final LockManager manager;
    public final DistributedLock lock;

    /** References to all leases, because the manager does not renew a lease that was garbage-collected. */
    private final List<Lease> acquired = new ArrayList<>();

    public EngineFixture(LockListener... listeners) {
        this(clock -> clock, listeners);
    }

    /** Creates a manager on a store that does not have these features. */
    public EngineFixture(Set<Class<? extends BackendFeature>> missing) {
        this(clock -> clock, missing, backend -> backend, EngineSettings.DEFAULTS);
    }

    /** Creates a manager on a store with several servers. */
    public EngineFixture(Set<Class<? extends BackendFeature>> missing, Sharding sharding) {
        this(
                clock -> clock,
                missing,
                backend -> DelegatingBackend.withFeature(backend, Sharding.class, sharding),
                EngineSettings.DEFAULTS);
    }

    public static EngineFixture withoutFeature(Class<? extends BackendFeature> missing) {
        return new EngineFixture(Set.of(missing));
    }

    /** Creates a manager whose undo queue is full after few requests. */
    public static EngineFixture withUndoCapacity(int capacity, LockListener... listeners) {
        EngineSettings usual = EngineSettings.DEFAULTS;
        EngineSettings.Undo undo = new EngineSettings.Undo(
                usual.undo().firstRetryDelay(), usual.undo().maxRetryDelay(), capacity, capacity);
        EngineSettings settings = new EngineSettings(
                usual.drift(), usual.renewal(), usual.polling(), usual.handovers(), undo, usual.threads());
        return new EngineFixture(clock -> clock, Set.of(), backend -> backend, settings, listeners);
    }

    /** Creates a manager that uses a wrapper of the virtual clock. */
    public EngineFixture(Function<VirtualClock, LockClock> engineClock, LockListener... listeners) {
        this(engineClock, Set.of(), backend -> backend, EngineSettings.DEFAULTS, listeners);
    }

    private EngineFixture(
            Function<VirtualClock, LockClock> engineClock,
            Set<Class<? extends BackendFeature>> missing,
            UnaryOperator<LockBackend> wrapper,
            EngineSettings engineSettings,
            LockListener... listeners) {
        backend = new ScriptedBackend(MemoryLockBackend.of(store), clock, missing);
        manager = new DefaultLockManager(new Engine(
                wrapper.apply(backend),
                new ManagerOptions(
                        "me",
                        TIMEOUT,
                        CLOSE_GRACE,
                        engineClock.apply(clock),
                        List.of(listeners),
                        Duration.ZERO,
                        ManagerOptions.DEFAULTS.maxWaitingCalls()),
                engineSettings));
        lock = manager.lock(NAME);
    }

    public static EngineContext newEngineContext(LockBackend backend, LockClock clock) {
        return EngineContext.of(
                backend, ManagerOptions.DEFAULTS.withClock(clock).withAnswerWithin(TIMEOUT), EngineSettings.DEFAULTS);
    }

    /** Returns queues that do not belong to the manager. */
    public WaitQueues newWaitQueues() {
        return new WaitQueues(
                clock, new SafeTimer(clock.newWorkers("queues")), EngineSettings.DEFAULTS, Overtime.of(TIMEOUT));
    }

    /** Returns a lease that the store does not know, in an engine that has no other leases. */
    public static ActiveLease lease(EngineContext engineContext) {
        ManagerLifecycle managerLifecycle = new ManagerLifecycle(engineContext.clock(), Integer.MAX_VALUE);
        Stripes<WaitQueues> waitQueues = new Stripes<>(() -> new WaitQueues(
                engineContext.clock(), engineContext.timer(), EngineSettings.DEFAULTS, Overtime.of(TIMEOUT)));
        RenewalScheduler renewals = new RenewalScheduler(engineContext);
        LeaseFactory leaseFactory = new LeaseFactory(engineContext, managerLifecycle, waitQueues, renewals);
        return new ActiveLease(
                engineContext,
                new Grant(
                        Slot.first(new LockName(NAME)),
                        requestOfOtherClient(TTL),
                        OptionalLong.empty(),
                        Validity.startingNow(engineContext.clock(), TTL, EngineSettings.DEFAULTS)),
                LockOptions.DEFAULTS,
                HandoverSeries.NONE,
                new LeaseReleaser(engineContext, managerLifecycle, waitQueues, leaseFactory),
                renewals);
    }

    /** Returns a request of another client for the lock. */
    private static LockRequest requestOfOtherClient(Duration ttl) {
        return new LockRequest(new LockName(NAME), OwnerToken.random(), "other client", ttl, TIMEOUT);
    }

    /** Acquires the lock as another client. */
    public LockRequest acquireByOtherClient(Duration ttl) {
        LockRequest request = requestOfOtherClient(ttl);
        if (otherClient.tryAcquire(request) instanceof Acquisition.Contended) {
            throw new IllegalStateException("the lock is held");
        }
        return request;
    }

    /** Reads the holder of the lock from the store. */
    public Optional<Holder> holder() {
        return otherClient.feature(Inspection.class).orElseThrow().inspect(new LockName(NAME), TIMEOUT);
    }

    /** Reads the names of the taken locks and permits from the store, up to one page. */
    public List<String> takenLocks() {
        Inspection.Page page = otherClient
                .feature(Inspection.class)
                .orElseThrow()
                .list(Optional.empty(), Inspection.LARGEST_PAGE, TIMEOUT);
        return page.holders().stream().map(Holder::name).toList();
    }

    /** Acquires the free lock on the thread of the test. */
    public Lease acquire() {
        return acquire(lock);
    }

    public Lease acquire(DistributedLock which) {
        try {
            Lease lease = which.tryAcquire().orElseThrow();
            acquired.add(lease);
            return lease;
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Runs code on a thread that can wait for the virtual clock, and moves the clock until the code has ended. */
    public <T> T run(Callable<T> work) throws ExecutionException, TimeoutException {
        return clock.join(clock.fork(work), Duration.ofDays(30));
    }

    /** Runs code like {@link #run}, and returns the exception that it throws. */
    public Throwable failureOf(Callable<?> work) throws TimeoutException {
        try {
            run(work);
        } catch (ExecutionException e) {
            return Objects.requireNonNull(e.getCause());
        }
        throw new AssertionError("no exception was thrown");
    }

    /** Starts a call of {@code acquire} that waits for the lock. */
    public CompletableFuture<Lease> startWaiter(Duration wait) {
        CompletableFuture<Lease> waiter = clock.fork(() -> lock.acquire(wait));
        clock.advance(Duration.ZERO); // the call is in the queue before the next one starts
        return waiter;
    }

    /** Starts code on a thread that the test can interrupt. */
    public <T> InterruptibleCall<T> startInterruptible(Callable<T> code) {
        CompletableFuture<Thread> thread = new CompletableFuture<>();
        CompletableFuture<T> result = clock.fork(() -> {
            thread.complete(Thread.currentThread());
            return code.call();
        });
        return new InterruptibleCall<>(clock, thread, result);
    }

    /** Code that runs on a thread of the virtual clock. */
    public record InterruptibleCall<T>(
            VirtualClock clock, CompletableFuture<Thread> thread, CompletableFuture<T> result) {

        public void interrupt() {
            clock.interrupt(thread.join());
        }
    }

    /** Blocks the current request in virtual time. An interrupt ends it without an answer, as in a real client. */
    public void blockFor(Duration howLong) {
        try {
            clock.newPause().await(howLong);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ScriptedBackend.noAnswer();
        }
    }

    @Override
    public void close() {
        try {
            run(() -> {
                manager.close();
                return true;
            });
        } catch (ExecutionException | TimeoutException e) {
            throw new IllegalStateException(e);
        }
    }
}
