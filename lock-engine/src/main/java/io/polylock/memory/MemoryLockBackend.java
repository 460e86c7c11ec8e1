// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.Inspection.Page;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * A backend that keeps locks in a {@link MemoryStore} of the JVM. It is meant for unit tests of applications, and
 * implements all features as an example for authors of backends. {@code LockManager.open("memory:name")} opens such a
 * backend. All open backends with the same name share a store. Thread-safe.
 *
 * <p>Each request first passes the {@linkplain MemoryStore.Network simulated network}, which may refuse it, lose it or lose its
 * answer. The store then applies it in one atomic step. If that frees a lock, the store signals a backend that waits for it.
 */
public final class MemoryLockBackend implements LockBackend {

    /** The time that another manager needs to ask for a lock after it was signalled. */
    private static final Duration TIME_TO_ASK = Duration.ofMillis(5);

    /** An owner hint is compared as a prefix, so the empty one matches each holder. */
    private static final String ANY_OWNER = "";

    private final MemoryStore store;
    private final Runnable whenClosed;
    private final BlockingFeatures features = new BlockingFeatures();
    private final ReadLeases readers = ReadLeases.of(this, this::holdBackReaders);
    private final AsyncFeatures async = new AsyncFeatures();
    private volatile boolean closed;

    MemoryLockBackend(MemoryStore store, Runnable whenClosed) {
        this.store = store;
        this.whenClosed = whenClosed;
    }

    /**
     * Creates a backend on a store.
     *
     * @param store the store
     */
    public static MemoryLockBackend of(MemoryStore store) {
        return new MemoryLockBackend(Objects.requireNonNull(store, "store"), () -> {});
    }

    /** Creates a backend on a new store that uses the system clock. */
    public static MemoryLockBackend create() {
        return of(MemoryStore.on(LockClock.system()));
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return overNetwork(() -> store.signals().ask(request.name().value(), this, () -> acquireInStore(request)));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return overNetwork(() -> store.records().renew(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        return overNetwork(() -> request.isRead()
                ? signalIfGroupChanges(request.name(), () -> store.records().release(request))
                : signalIfReleased(request.name(), store.records().release(request)));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(List.of(features, readers, async), type);
    }

    @Override
    public synchronized void close() {
        if (!closed) {
            closed = true;
            whenClosed.run();
        }
    }

    @Override
    public String toString() {
        return "memory";
    }

    private Acquisition acquireInStore(LockRequest request) {
        return request.isRead()
                ? signalIfGroupChanges(request.name(), () -> store.records().acquireRead(request))
                : store.records().acquire(request);
    }

    private void holdBackReaders(LockRequest request) {
        boolean _ = overNetwork(() -> store.records().holdBackReaders(request));
    }

    /** Applies an operation and returns its answer, as far as the simulated network lets them through. */
    private <T> T overNetwork(Supplier<T> operation) {
        if (closed) {
            throw new IllegalStateException("the memory backend is closed");
        }
        return switch (store.network()) {
            case UP -> operation.get();
            case REFUSES -> throw new LockBackendException(Outcome.NOT_APPLIED, "no connection to the memory store");
            case LOSES_REQUESTS -> throw noAnswer();
            case LOSES_REPLIES -> {
                var _ = operation.get();
                throw noAnswer();
            }
        };
    }

    private Ownership signalIfReleased(LockName name, Ownership ownership) {
        if (ownership == Ownership.HELD) {
            store.signals().released(name.value(), this);
        }
        return ownership;
    }

    /**
     * If the operation starts or ends a group of readers, all subscribers are signalled, because several of them may get the lock
     * now. The signal is sent outside the monitor of the records.
     */
    private <T> T signalIfGroupChanges(LockName name, Supplier<T> operation) {
        MemoryRecords records = store.records();
        T answer;
        boolean hasChanged;
        synchronized (records) {
            boolean hadReaders = records.hasReaders(name.value());
            answer = operation.get();
            hasChanged = hadReaders != records.hasReaders(name.value());
        }
        if (hasChanged) {
            store.signals().groupChanged(name.value());
        }
        return answer;
    }

    private static LockBackendException noAnswer() {
        return new LockBackendException(Outcome.UNKNOWN, "no answer from the memory store");
    }

    /** The requests that return a stage. The store never waits, so each runs at once, and its stage is already complete. */
    private final class AsyncFeatures implements AsyncRequests, AsyncQuorumMember {

        @Override
        public LockBackend backend() {
            return MemoryLockBackend.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            return Futures.of(() -> backend().tryAcquire(request));
        }

        @Override
        public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
            return Futures.of(() -> features.join(request, giver));
        }

        @Override
        public CompletionStage<Vote.Confirmation> confirm(
                LockRequest request, String incarnation, long token, Duration maxSkew) {
            return Futures.of(() -> features.confirm(request, incarnation, token, maxSkew));
        }

        @Override
        public CompletionStage<Ownership> renew(LockRequest request) {
            return Futures.of(() -> backend().renew(request));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return Futures.of(() -> backend().release(request));
        }

        @Override
        public CompletionStage<Optional<String>> exchangeSettings(
                String settings, Duration ttl, Duration answerWithin) {
            return Futures.of(() -> overNetwork(() -> store.records().exchangeSettings(settings, ttl)));
        }
    }

    /** The optional features whose methods return the answer itself. */
    private final class BlockingFeatures
            implements Fencing, Handover, BatchRenewal, ReleaseSignals, Inspection, QuorumMember {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return overNetwork(() -> store.records().handOver(giver, heir));
        }

        @Override
        public List<RenewResult> renewAll(List<LockRequest> requests) {
            return requests.stream().map(this::renewOne).toList();
        }

        private RenewResult renewOne(LockRequest request) {
            try {
                return new RenewResult.Answered(renew(request));
            } catch (LockBackendException e) {
                return new RenewResult.Failed(e);
            }
        }

        @Override
        public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
            return overNetwork(() -> subscribe(name, listener));
        }

        /** Creates no subscription if its confirmation would be lost, because the manager could not close it. */
        private Subscription subscribe(LockName name, SignalListener listener) {
            if (store.network() == MemoryStore.Network.LOSES_REPLIES) {
                throw noAnswer();
            }
            return store.signals().subscribe(name.value(), MemoryLockBackend.this, listener);
        }

        @Override
        public Optional<Duration> leftToOthers(LockName name) {
            return hasOtherSubscriber(name) ? Optional.of(TIME_TO_ASK) : Optional.empty();
        }

        /** If the signalled manager has not taken the lock, signals the next one. */
        @Override
        public boolean passOn(LockName name, Duration answerWithin) {
            return overNetwork(() -> {
                boolean isNeeded = hasOtherSubscriber(name)
                        && store.records().inspect(name.value()).isEmpty();
                if (isNeeded) {
                    store.signals().released(name.value(), MemoryLockBackend.this);
                }
                return isNeeded;
            });
        }

        private boolean hasOtherSubscriber(LockName name) {
            return store.signals().hasOtherThan(name.value(), MemoryLockBackend.this);
        }

        @Override
        public Optional<Holder> inspect(LockName name, Duration answerWithin) {
            return overNetwork(() -> store.records().inspect(name.value()));
        }

        @Override
        public Page list(Optional<String> after, int limit, Duration answerWithin) {
            return overNetwork(() -> store.records().list(after, limit));
        }

        @Override
        public Optional<Holder> revoke(LockName name, Duration answerWithin) {
            return revokeIfHeldBy(name, ANY_OWNER, answerWithin);
        }

        @Override
        public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
            return overNetwork(() -> {
                Optional<Holder> holder =
                        signalIfGroupChanges(name, () -> store.records().revoke(name.value(), ownerHint));
                holder.ifPresent(_ -> store.signals().released(name.value(), MemoryLockBackend.this));
                return holder;
            });
        }

        @Override
        public Vote.Join join(LockRequest request, Optional<OwnerToken> giver) {
            return overNetwork(() -> store.records().join(request, giver));
        }

        @Override
        public Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
            return overNetwork(() -> store.records().confirm(request, incarnation, token, maxSkew));
        }

        @Override
        public Memory memory(Duration answerWithin) {
            return overNetwork(() -> store.records().memory());
        }

        @Override
        public Memory vouch(Duration answerWithin) {
            return overNetwork(() -> store.records().vouch());
        }
    }
}
