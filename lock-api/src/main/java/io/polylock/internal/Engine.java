// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.Lease;
import io.polylock.LockAction;
import io.polylock.LockBackendException;
import io.polylock.LockException;
import io.polylock.LockHolder;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.internal.common.Checks;
import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.common.Slot;
import io.polylock.internal.concurrent.Uninterruptibles;
import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.leader.Candidate;
import io.polylock.internal.leader.Candidates;
import io.polylock.internal.lease.LeaseExtender;
import io.polylock.internal.lease.LeaseHandle;
import io.polylock.internal.lease.RequestSender;
import io.polylock.internal.permit.PermitContext;
import io.polylock.internal.permit.PermitQueues;
import io.polylock.internal.permit.SlotSearch;
import io.polylock.internal.permit.Slots;
import io.polylock.internal.queue.AcquireSteps;
import io.polylock.internal.queue.Recipient;
import io.polylock.internal.queue.WaitQueues;
import io.polylock.internal.queue.Waiter;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReadLeases;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Implements the operations of a lock manager on one backend. Thread-safe. */
public final class Engine {

    /** The lock that {@link #ping} asks for. It may be held, because the request changes nothing. */
    private static final LockName PING = new LockName("polylock/ping");

    private final EngineContext engineContext;
    private final LockBackend backend;
    private final LockClock clock;
    private final EngineSettings engineSettings;
    private final EventPublisher eventPublisher;
    private final ManagerLifecycle managerLifecycle;
    private final WaitQueues waitQueues;
    private final LeaseReleaser leaseReleaser;
    private final AcquireAttempt acquireAttempt;
    private final QueueSubscriber queueSubscriber;
    private final PermitContext permitContext;
    private final PermitQueues permitQueues;
    private final SeveralLocks severalLocks;
    private final Candidates candidates;
    private final StartPhase startPhase;
    private final Duration answerWithin;

    public Engine(LockBackend backend, ManagerOptions options) {
        this(backend, options, EngineSettings.DEFAULTS);
    }

    public Engine(LockBackend backend, ManagerOptions options, EngineSettings engineSettings) {
        this(
                backend,
                options,
                engineSettings,
                StartPhase.Source.of(
                        Objects.requireNonNull(options, "options").clock(),
                        Objects.requireNonNull(backend, "backend")));
    }

    Engine(LockBackend backend, ManagerOptions options, EngineSettings engineSettings, StartPhase.Source start) {
        this.backend = backend;
        this.clock = options.clock();
        this.engineSettings = engineSettings;
        this.eventPublisher = EventPublisher.of(options.listeners(), clock);
        this.answerWithin = options.answerWithin();
        this.engineContext = EngineContext.of(backend, clock, engineSettings, answerWithin, eventPublisher);
        this.managerLifecycle = new ManagerLifecycle(clock);
        this.startPhase = new StartPhase(clock, engineContext.workers(), answerWithin, start);
        this.waitQueues = new WaitQueues(clock, engineContext.leaseServices().sharedTimer(), engineSettings);
        LeaseFactory leaseFactory = new LeaseFactory(engineContext, managerLifecycle, waitQueues);
        this.leaseReleaser = new LeaseReleaser(engineContext, managerLifecycle, waitQueues, leaseFactory);
        this.acquireAttempt = new AcquireAttempt(engineContext, leaseFactory, leaseReleaser, options.label());
        this.queueSubscriber = new QueueSubscriber(engineContext, waitQueues);
        Slots slots = new EngineSlots(
                engineContext.forInnerWaits(),
                managerLifecycle,
                startPhase,
                waitQueues,
                acquireAttempt,
                queueSubscriber);
        this.permitContext = new PermitContext(slots, waitQueues, clock, eventPublisher, answerWithin);
        this.permitQueues = new PermitQueues(permitContext);
        this.severalLocks = new SeveralLocks(
                engineContext,
                new AcquireRound(engineContext, managerLifecycle, waitQueues, acquireAttempt),
                this::acquireOneOfSeveral);
        this.candidates = new Candidates(clock, engineContext.workers(), options.closeGrace());
    }

    /** Makes one attempt. Returns empty if other owners hold the lock or all its permits. */
    public Optional<Lease> tryAcquire(LockName name, LockOptions options) throws InterruptedException {
        options.checkTogether(engineSettings);
        RequestSender sender = engineContext.leaseServices().sender();
        Recipient recipient = Recipient.startedAt(clock.nanoTime());
        // Closing the manager need not end this call, because each of its requests has a time limit.
        return call(
                name,
                () -> {},
                eventPublisher,
                () -> startPhase.run(Duration.ZERO, noWait -> {
                    SlotSearch search =
                            new SlotSearch(permitContext, sender, name, options, recipient, answerWithin::toNanos);
                    return SingleAttempt.lease(name, search.run()).map(Lease.class::cast);
                }));
    }

    /** Waits for the lock on the calling thread. */
    public LeaseHandle acquire(LockName name, LockOptions options, Duration wait) throws InterruptedException {
        return acquire(name, options, wait, Duration.ZERO);
    }

    /** Waits on the calling thread. The first request has the full time limit, so that a short wait also gets a free lock. */
    public LeaseHandle acquireWithFullFirstAttempt(LockName name, LockOptions options, Duration wait)
            throws InterruptedException {
        return acquire(name, options, wait, answerWithin);
    }

    private LeaseHandle acquire(LockName name, LockOptions options, Duration wait, Duration leastFirstTimeLimit)
            throws InterruptedException {
        Checks.notNegative("a wait", wait);
        options.checkTogether(engineSettings);
        LockClock.Pause pause = clock.newPause();
        Waiter.Origin origin = origin(leastFirstTimeLimit, Duration.ZERO, Duration.ZERO);
        long startNanos = clock.nanoTime();
        StartPhase.Call<LeaseHandle> attempt =
                time -> await(name, options, time, origin.after(clock.nanoTime() - startNanos), pause);
        return call(name, pause::wake, eventPublisher, () -> startPhase.run(wait, attempt));
    }

    private LeaseHandle acquireOneOfSeveral(
            LockName name, LockOptions options, Duration wait, Duration timeBefore, Duration timeOfEarlierLocks)
            throws InterruptedException {
        LockClock.Pause pause = clock.newPause();
        Waiter.Origin origin = origin(Duration.ZERO, timeBefore, timeOfEarlierLocks);
        return call(name, pause::wake, eventPublisher, () -> await(name, options, wait, origin, pause));
    }

    private Waiter.Origin origin(Duration leastFirstTimeLimit, Duration timeBefore, Duration timeOfEarlierLocks) {
        return new Waiter.Origin(
                Recipient.startedAt(clock.nanoTime()),
                Optional.empty(),
                leastFirstTimeLimit,
                timeBefore,
                timeOfEarlierLocks,
                answerWithin);
    }

    private interface BlockingWork<T> {
        T run() throws InterruptedException;
    }

    /**
     * Runs a blocking call, for which a closing manager waits, and publishes its failure.
     *
     * @param timeouts receives the event about a timeout
     */
    private <T> T call(LockName name, Runnable onClose, EventPublisher timeouts, BlockingWork<T> work)
            throws InterruptedException {
        ManagerLifecycle.RunningCall runningCall = new ManagerLifecycle.RunningCall(onClose);
        managerLifecycle.callStarted(runningCall);
        long startNanos = clock.nanoTime();
        try {
            return work.run();
        } catch (LockException e) {
            EventPublisher publisher = e instanceof LockTimeoutException ? timeouts : eventPublisher;
            publisher.callEnded(name, e, clock.nanoTime() - startNanos);
            throw e;
        } finally {
            managerLifecycle.callEnded(runningCall);
        }
    }

    /** Runs the steps of a waiter on the calling thread. */
    private LeaseHandle await(
            LockName name, LockOptions options, Duration wait, Waiter.Origin origin, LockClock.Pause pause)
            throws InterruptedException {
        Waiter waiter = new Waiter(slot(name, options), options, clock.nanoTime(), timeOf(wait), pause::wake, origin);
        AcquireSteps steps =
                newSteps(waiter, wait, engineContext.leaseServices().sender());
        try {
            steps.join();
            Optional<LeaseHandle> lease = steps.runUntilPause();
            while (lease.isEmpty()) {
                pause.await(steps.pauseTime());
                lease = steps.runUntilPause();
            }
            return lease.get();
        } finally {
            steps.leave().ifPresent(LeaseHandle::releaseUnused);
        }
    }

    private static Slot slot(LockName name, LockOptions options) {
        return Slot.first(name).withMode(options.mode());
    }

    /** A wait of zero has the time limit of a request. */
    private Duration timeOf(Duration wait) {
        return wait.isZero() ? answerWithin : wait;
    }

    private AcquireSteps newSteps(Waiter waiter, Duration wait, RequestSender sender) {
        if (wait.isZero()) {
            return new SingleAttempt(engineContext, permitContext, sender, waiter);
        }
        return waiter.options().hasPermits()
                ? permitQueues.newCall(waiter, sender)
                : new AcquireLoop(
                        engineContext, sender, managerLifecycle, waitQueues, acquireAttempt, queueSubscriber, waiter);
    }

    /** Starts a candidate without a task. */
    public Candidate lead(LockName name, LockOptions options) {
        return lead(name, options, Candidate.idleTask(clock));
    }

    /** Starts a candidate. The timeouts of its waits are not published, because it is normal that another one leads. */
    public Candidate lead(LockName name, LockOptions options, LockAction task) {
        Objects.requireNonNull(task, "task");
        options.checkTogether(engineSettings);
        if (options.renewal() == LockOptions.Renewal.NONE) {
            throw new IllegalArgumentException(
                    "a leader needs renewal, but lock '" + name + "' has none; remove withoutRenewal()");
        }
        if (options.mode() == LockMode.READ) {
            throw new IllegalArgumentException("a leader cannot share lock '" + name + "'; remove withMode(READ)");
        }
        Candidate.Election election = wait -> {
            LockClock.Pause pause = clock.newPause();
            Waiter.Origin origin = Waiter.Origin.ofCall(clock.nanoTime());
            return call(name, pause::wake, EventPublisher.NONE, () -> await(name, options, wait, origin, pause));
        };
        return candidates.start(name, election, task).orElseThrow(ManagerLifecycle::closedException);
    }

    /** Waits for the lock without blocking a thread. */
    public CompletableFuture<Lease> acquireAsync(LockName name, LockOptions options, Duration wait) {
        AsyncAcquire asyncAcquire = newAsyncAcquire(name, options, wait);
        asyncAcquire.start();
        return asyncAcquire.future();
    }

    private AsyncAcquire newAsyncAcquire(LockName name, LockOptions options, Duration wait) {
        Checks.notNegative("a wait", wait);
        options.checkTogether(engineSettings);
        return new AsyncAcquire(
                engineContext,
                managerLifecycle,
                startPhase,
                wakeUp -> new Waiter(slot(name, options), options, clock.nanoTime(), timeOf(wait), wakeUp),
                waiter -> newSteps(waiter, wait, engineContext.asyncLane().sender()));
    }

    /** Runs a body when the lock is acquired, and releases the lock when its stage has completed. */
    public <T> CompletableFuture<T> callAsync(
            LockName name,
            LockOptions options,
            Duration wait,
            Function<? super Lease, ? extends CompletionStage<T>> body) {
        AsyncAcquire asyncAcquire = newAsyncAcquire(name, options, wait);
        CompletableFuture<T> result = new AsyncCall<>(engineContext, body).startAfter(asyncAcquire.future());
        asyncAcquire.start();
        return result;
    }

    /** Acquires all locks in their order, or none of them. */
    public List<LeaseHandle> acquireAll(SortedMap<String, LockOptions> locks, Duration wait)
            throws InterruptedException {
        Checks.notNegative("a wait", wait);
        locks.values().forEach(options -> options.checkTogether(engineSettings));
        List<AcquireRound.Lock> inOrder = locks.entrySet().stream()
                .map(lock -> new AcquireRound.Lock(new LockName(lock.getKey()), lock.getValue()))
                .toList();
        // A closing manager waits until the call has released the locks that it has so far.
        ManagerLifecycle.RunningCall runningCall = new ManagerLifecycle.RunningCall(() -> {});
        managerLifecycle.callStarted(runningCall);
        try {
            return startPhase.run(wait, time -> severalLocks.acquire(inOrder, time));
        } finally {
            managerLifecycle.callEnded(runningCall);
        }
    }

    /** Releases leases in their order. */
    public void releaseAll(List<LeaseHandle> leases) {
        severalLocks.release(leases);
    }

    /** Renews a lease now and gives it other options. */
    public void extend(Lease lease, LockName name, LockOptions options) {
        options.checkTogether(engineSettings);
        new LeaseExtender(engineSettings, engineContext.leaseServices(), engineContext.renewalScheduler())
                .extend(lease, name, options);
    }

    /** Sends a request that changes nothing. */
    public void ping(Duration timeLimit) {
        Checks.answerWithin(timeLimit);
        managerLifecycle.requireOpen();
        Optional<Inspection> inspection = backend.feature(Inspection.class);
        if (inspection.isPresent()) {
            inspection.get().inspect(PING, timeLimit);
        } else {
            backend.renew(new LockRequest(PING, OwnerToken.random(), "", Checks.SMALLEST_RENEWED_TTL, timeLimit));
        }
    }

    public Optional<LockHolder> holder(LockName name) {
        try {
            return startPhase
                    .run(Duration.ZERO, noWait -> inspection().inspect(name, answerWithin))
                    .map(holder -> lockHolder(name, holder));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockBackendException(
                    LockBackendException.Outcome.NOT_APPLIED,
                    "interrupted before the request for lock '" + name + "'",
                    e);
        }
    }

    public Optional<LockHolder> revoke(LockName name) {
        return inspection().revoke(name, answerWithin).map(holder -> lockHolder(name, holder));
    }

    private Inspection inspection() {
        managerLifecycle.requireOpen();
        return backend.feature(Inspection.class)
                .orElseThrow(() -> new UnsupportedOperationException(
                        "this backend cannot show or revoke locks, because it does not have the feature Inspection"));
    }

    private static LockHolder lockHolder(LockName name, Holder holder) {
        return new LockHolder(name.value(), holder.label(), holder.remaining(), holder.fencingToken());
    }

    public boolean hasReadLeases() {
        return backend.feature(ReadLeases.class).isPresent();
    }

    /** Returns a feature of the backend whose operations check their arguments. */
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return backend.feature(type).map(feature -> CheckedFeatures.of(type, feature));
    }

    /** Stops the candidates, waits for open leases and running calls, and then ends all threads and the backend. */
    public void close() {
        candidates.close(this::closeWithin);
    }

    private void closeWithin(Duration grace) {
        long startNanos = clock.nanoTime();
        managerLifecycle.startClosing();
        boolean interrupted = false;
        try {
            managerLifecycle.awaitNoLeases(grace);
            managerLifecycle.awaitNoRequests(answerWithin);
            // Comes first, because a release during the last requests would postpone a request that nothing sends.
            loseOpenLeases();
            leaseReleaser.startLastRequests();
            boolean goesOn = true;
            while (goesOn) {
                goesOn = managerLifecycle.awaitTrackedRequests(answerWithin)
                        && clock.nanoTime() - startNanos < Checks.saturatedNanos(grace);
            }
        } catch (InterruptedException e) {
            interrupted = true;
        }
        try {
            Uninterruptibles.call(this::endAll);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void loseOpenLeases() {
        managerLifecycle.leases().forEach(lease -> lease.lose(LossCause.CLOSED));
    }

    private boolean endAll() {
        try {
            loseOpenLeases();
            leaseReleaser.close();
            engineContext.workers().close();
            engineContext.finisher().close();
            engineContext.undoQueue().close();
            engineContext.leaseServices().warnings().flush();
            eventPublisher.close();
        } finally {
            closeBackend();
        }
        return true;
    }

    private void closeBackend() {
        try {
            backend.close();
        } catch (RuntimeException e) {
            SafeLog.logFailure(Level.WARNING, () -> "closing the backend failed", e);
        }
    }
}
