// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.RenewResult;
import io.polylock.spi.ResendingClient;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A backend on the in-memory store that records all requests. A test can set a script for each kind of request: the script gets the
 * request as a {@link Supplier}, and decides when the store executes it and what the manager gets as the answer.
 */
public final class ScriptedBackend implements LockBackend {

    /** One request and when it was sent. */
    public record Call(LockRequest request, long atNanos) {}

    public final List<Call> acquires = new CopyOnWriteArrayList<>();
    public final List<Call> renewals = new CopyOnWriteArrayList<>();
    public final List<List<LockRequest>> batches = new CopyOnWriteArrayList<>();
    public final List<Call> releases = new CopyOnWriteArrayList<>();
    public final List<Call> handOvers = new CopyOnWriteArrayList<>();
    public final List<Call> reads = new CopyOnWriteArrayList<>();
    public final List<Call> holdBacks = new CopyOnWriteArrayList<>();
    public final AtomicInteger inspections = new AtomicInteger();
    public final AtomicInteger closeCalls = new AtomicInteger();

    /** The requests that a script is called for, also while other threads send requests. */
    @SuppressWarnings("ThreadLocalUsage") // one for each backend, so that tests share nothing
    public final ThreadLocal<List<LockRequest>> requestsOfThread = ThreadLocal.withInitial(List::of);

    private final MemoryLockBackend store;
    private final LockClock clock;
    private final Set<Class<? extends BackendFeature>> missing;
    private volatile Function<Supplier<Acquisition>, Acquisition> acquireScript = Supplier::get;
    private volatile Function<Supplier<Ownership>, Ownership> renewScript = Supplier::get;
    private volatile Function<Supplier<Ownership>, Ownership> releaseScript = Supplier::get;
    private volatile Function<Supplier<Acquisition>, Acquisition> handOverScript = Supplier::get;
    private volatile Function<Supplier<List<RenewResult>>, List<RenewResult>> renewAllScript = Supplier::get;
    private volatile Runnable closeScript = () -> {};
    private volatile Runnable inspectScript = () -> {};
    private volatile Consumer<SignalListener> watchScript = _ -> {};
    private volatile boolean resendingClient;

    public ScriptedBackend(MemoryLockBackend store, LockClock clock) {
        this(store, clock, Set.of());
    }

    public ScriptedBackend(MemoryLockBackend store, LockClock clock, Set<Class<? extends BackendFeature>> missing) {
        this.store = store;
        this.clock = clock;
        this.missing = missing;
    }

    /** Returns the last element, such as the request that a script is called for. */
    public static <T> T last(List<T> list) {
        return list.getLast();
    }

    /** Returns the exception of a request with an unknown outcome. */
    public static LockBackendException noAnswer() {
        return new LockBackendException(Outcome.UNKNOWN, "no answer");
    }

    public void onAcquire(Function<Supplier<Acquisition>, Acquisition> script) {
        acquireScript = script;
    }

    public void onRenew(Function<Supplier<Ownership>, Ownership> script) {
        renewScript = script;
    }

    public void onRenewAll(Function<Supplier<List<RenewResult>>, List<RenewResult>> script) {
        renewAllScript = script;
    }

    public void onRelease(Function<Supplier<Ownership>, Ownership> script) {
        releaseScript = script;
    }

    public void onHandOver(Function<Supplier<Acquisition>, Acquisition> script) {
        handOverScript = script;
    }

    public void onClose(Runnable script) {
        closeScript = script;
    }

    public void onInspect(Runnable script) {
        inspectScript = script;
    }

    /** Sets a script that gets the listener of each new subscription. */
    public void onWatch(Consumer<SignalListener> script) {
        watchScript = script;
    }

    /** Declares that the client can send a request twice, see {@link ResendingClient}. */
    public void declareResendingClient() {
        resendingClient = true;
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        (request.isRead() ? reads : acquires).add(new Call(request, clock.nanoTime()));
        requestsOfThread.set(List.of(request));
        return acquireScript.apply(() -> store.tryAcquire(request));
    }

    @Override
    public Ownership renew(LockRequest request) {
        renewals.add(new Call(request, clock.nanoTime()));
        requestsOfThread.set(List.of(request));
        return renewScript.apply(() -> store.renew(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        releases.add(new Call(request, clock.nanoTime()));
        requestsOfThread.set(List.of(request));
        return releaseScript.apply(() -> store.release(request));
    }

    private List<RenewResult> renewAll(List<LockRequest> requests) {
        batches.add(requests);
        requestsOfThread.set(requests);
        return renewAllScript.apply(
                () -> store.feature(BatchRenewal.class).orElseThrow().renewAll(requests));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        if (type == Inspection.class) {
            inspections.incrementAndGet();
            inspectScript.run();
        }
        if (type == ResendingClient.class && resendingClient) {
            return Optional.of(type.cast(new ResendingClient() {}));
        }
        if (missing.contains(type)) {
            return Optional.empty();
        }
        if (type == BatchRenewal.class) {
            BatchRenewal batch = this::renewAll;
            return Optional.of(type.cast(batch));
        }
        if (type == ReleaseSignals.class) {
            return store.feature(ReleaseSignals.class)
                    .map(this::withWatchScript)
                    .map(type::cast);
        }
        if (type == ReadLeases.class) {
            return store.feature(ReadLeases.class)
                    .map(this::withRecordedHoldBacks)
                    .map(type::cast);
        }
        return type == Handover.class
                ? store.feature(Handover.class).map(this::withHandOverScript).map(type::cast)
                : store.feature(type);
    }

    private ReleaseSignals withWatchScript(ReleaseSignals real) {
        return (name, listener, answerWithin) -> {
            watchScript.accept(listener);
            return real.watch(name, listener, answerWithin);
        };
    }

    private ReadLeases withRecordedHoldBacks(ReadLeases real) {
        return request -> {
            holdBacks.add(new Call(request, clock.nanoTime()));
            real.holdBackReaders(request);
        };
    }

    private Handover withHandOverScript(Handover real) {
        return (giver, heir) -> {
            handOvers.add(new Call(heir, clock.nanoTime()));
            return handOverScript.apply(() -> real.handOver(giver, heir));
        };
    }

    @Override
    public void close() {
        closeCalls.incrementAndGet();
        closeScript.run();
        store.close();
    }
}
