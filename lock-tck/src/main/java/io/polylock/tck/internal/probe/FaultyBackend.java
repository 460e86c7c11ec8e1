// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.probe;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.spi.RenewResult;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThreads;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.opentest4j.AssertionFailedError;

/** A client that counts its requests and can fail them, to test how the manager reacts. Thread-safe. */
public final class FaultyBackend implements LockBackend {

    /** A fault that applies to all requests of one kind. */
    public interface Fault {

        /** No fault. */
        Fault NONE = new Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                return request.get();
            }
        };

        /** The store processes the request, but the answer is lost. */
        Fault LOSE_REPLY = new Fault() {
            @Override
            public <T> T around(Supplier<T> request) {
                T answer = request.get();
                throw new LockBackendException(Outcome.UNKNOWN, "the test kit dropped the answer " + answer);
            }
        };

        /** The request is lost on its way. */
        Fault LOSE_REQUEST = failing(Outcome.UNKNOWN);

        /** The client has no connection. */
        Fault UNREACHABLE = failing(Outcome.NOT_APPLIED);

        /** The store refuses the request. */
        Fault REFUSE = failing(Outcome.REFUSED);

        <T> T around(Supplier<T> request);

        private static Fault failing(Outcome outcome) {
            return new Fault() {
                @Override
                public <T> T around(Supplier<T> request) {
                    throw new LockBackendException(outcome, "the test kit fails this request: " + outcome);
                }
            };
        }
    }

    // the number of requests of each kind, for reading and for writing
    public final AtomicInteger acquires = new AtomicInteger();
    public final AtomicInteger renews = new AtomicInteger();
    public final AtomicInteger releases = new AtomicInteger();
    public final AtomicInteger answeredReleases = new AtomicInteger();
    public final AtomicInteger handovers = new AtomicInteger();
    public final AtomicInteger answeredHoldBacks = new AtomicInteger();

    /** The number of requests for renewals. Unlike {@link #renews}, it counts a batch once. */
    public final AtomicInteger renewalRequests = new AtomicInteger();

    /** The number of release signals from the store. It may signal a held lock too, and each signal allows one more request. */
    public final AtomicInteger signals = new AtomicInteger();

    /** Whether an inspection has used up its timeout. */
    public volatile boolean inspectionTimedOut;

    /** The number of acquire requests before the last subscription was confirmed. */
    public volatile int acquiresBeforeSubscription;

    // the fault of each kind of request; a rule may change it at any time
    public volatile Fault onAcquire = Fault.NONE;
    public volatile Fault onRenew = Fault.NONE;
    public volatile Fault onRelease = Fault.NONE;
    public volatile Fault onHandOver = Fault.NONE;
    public volatile Fault onSubscribe = Fault.NONE;

    /** The faults of the single renewals of some locks, by name. */
    public volatile Map<String, Fault> onRenewOf = Map.of();

    /** Receives each release signal of the store. Running it delivers the signal to the manager. */
    public volatile Consumer<Runnable> onSignal = Runnable::run;

    private final LockBackend backend;
    private final TestTime time;
    private final Set<Class<? extends BackendFeature>> hidden;
    private final Set<ReleaseSignals.Subscription> subscriptions = ConcurrentHashMap.newKeySet();
    private final List<ReleaseSignals.SignalListener> allListeners = new CopyOnWriteArrayList<>();

    private final AtomicLong longestRoundTripNanos = new AtomicLong();
    private volatile Optional<LockRequest> lastAnswered = Optional.empty();
    private volatile boolean timedOut;
    private volatile boolean answeredSinceTimeout = true;
    private volatile Optional<LockBackendException> promptFailure = Optional.empty();

    /** Wraps a client, and hides some of its features. */
    public FaultyBackend(LockBackend backend, Set<Class<? extends BackendFeature>> hidden, TestTime time) {
        this.backend = backend;
        this.time = time;
        this.hidden = hidden;
    }

    /** Returns the number of subscriptions that the manager has not ended. */
    public int subscriptions() {
        return subscriptions.size();
    }

    /** Returns the number of requests that can grant a lock: acquire requests and hand-overs. */
    public int acquireRequests() {
        return acquires.get() + handovers.get();
    }

    /** Sends a signal without a release to all subscriptions, including those that have ended. */
    public void sendFalseSignals() {
        allListeners.forEach(ReleaseSignals.SignalListener::released);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        acquires.incrementAndGet();
        return onAcquire.around(() -> recordingFailure(request, backend::tryAcquire));
    }

    private <T> T recordingFailure(LockRequest request, Function<LockRequest, T> operation) {
        long sent = time.nanos();
        try {
            T answer = operation.apply(request);
            recordAnswer(request, sent);
            return answer;
        } catch (LockBackendException failure) {
            recordFailure(request, sent, failure);
            throw failure;
        }
    }

    private void recordAnswer(LockRequest request, long sent) {
        lastAnswered = Optional.of(request);
        longestRoundTripNanos.accumulateAndGet(time.nanos() - sent, Math::max);
        answeredSinceTimeout = true;
    }

    private void recordFailure(LockRequest request, long sent, LockBackendException failure) {
        // a client may subtract a round trip from the timeout that it gives the server
        if (time.isTimeout(failure, sent, request.answerWithin().minus(longestRoundTrip()))) {
            timedOut = true;
            answeredSinceTimeout = false;
        } else if (answeredSinceTimeout || failure.outcome() == Outcome.REFUSED) {
            // other failures may come from a connection that a timeout has broken
            promptFailure = Optional.of(failure);
        }
    }

    /** Returns the last acquire request that the store has answered. For a permit, it has the name of a slot. */
    public LockRequest lastAnswered() {
        return lastAnswered.orElseThrow();
    }

    /** Returns the duration of the slowest acquire request that was answered. */
    public Duration longestRoundTrip() {
        return Duration.ofNanos(longestRoundTripNanos.get());
    }

    /** Checks that the backend itself has failed acquire requests only for lack of time. */
    public void assertNoPromptFailure() {
        promptFailure.ifPresent(failure -> {
            throw new AssertionFailedError(
                    "an acquire request to a working store failed long before its timeout", failure);
        });
    }

    /** Returns true if a wait ended during an acquire request or before the first one. Fails as {@link #assertNoPromptFailure} does. */
    public boolean ranOutOfTime() {
        assertNoPromptFailure();
        return timedOut || acquires.get() == 0;
    }

    @Override
    public Ownership renew(LockRequest request) {
        return onRenewOf
                .getOrDefault(request.name().value(), Fault.NONE)
                .around(() -> renewing(() -> backend.renew(request)));
    }

    private Ownership renewing(Supplier<Ownership> request) {
        renews.incrementAndGet();
        renewalRequests.incrementAndGet();
        return onRenew.around(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        releases.incrementAndGet();
        Ownership answer = onRelease.around(() -> backend.release(request));
        answeredReleases.incrementAndGet();
        return answer;
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        if (hidden.contains(type) || type == AsyncQuorumMember.class) { // its requests would bypass the faults
            return Optional.empty();
        }
        if (type == AsyncRequests.class) {
            return backend.feature(AsyncRequests.class)
                    .filter(feature -> feature.backend() == backend) // the wrapped backend may be a wrapper too
                    .map(feature -> type.cast(new FaultyAsyncRequests(feature)));
        }
        return backend.feature(type).map(feature -> type.cast(withFaults(feature, type)));
    }

    private BackendFeature withFaults(BackendFeature feature, Class<?> type) {
        if (type == Handover.class) {
            return withFaults((Handover) feature);
        }
        if (type == Inspection.class) {
            return recordingTimeouts((Inspection) feature);
        }
        if (type == BatchRenewal.class) {
            return withFaults((BatchRenewal) feature);
        }
        if (type == ReadLeases.class) {
            return ReadLeases.of(this, request -> holdingBack((ReadLeases) feature, request));
        }
        return type == ReleaseSignals.class ? withFaults((ReleaseSignals) feature) : feature;
    }

    private Handover withFaults(Handover feature) {
        return new Handover() {
            @Override
            public Acquisition handOver(OwnerToken giver, LockRequest heir) {
                handovers.incrementAndGet();
                return onHandOver.around(() -> feature.handOver(giver, heir));
            }
        };
    }

    /** Holding back readers is a part of acquiring, and has its fault. */
    private void holdingBack(ReadLeases feature, LockRequest request) {
        onAcquire.around(() -> recordingFailure(request, sent -> {
            feature.holdBackReaders(sent);
            return sent;
        }));
        answeredHoldBacks.incrementAndGet();
    }

    private Inspection recordingTimeouts(Inspection feature) {
        return new Inspection() {
            @Override
            public Optional<Holder> inspect(LockName name, Duration answerWithin) {
                long sent = time.nanos();
                try {
                    return feature.inspect(name, answerWithin);
                } catch (LockBackendException failure) {
                    inspectionTimedOut = time.isTimeout(failure, sent, answerWithin);
                    throw failure;
                }
            }

            @Override
            public Inspection.Page list(Optional<String> after, int limit, Duration answerWithin) {
                return feature.list(after, limit, answerWithin);
            }

            @Override
            public Optional<Holder> revoke(LockName name, Duration answerWithin) {
                return feature.revoke(name, answerWithin);
            }

            @Override
            public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
                return feature.revokeIfHeldBy(name, ownerHint, answerWithin);
            }
        };
    }

    /** Counts each renewal of a batch. */
    private BatchRenewal withFaults(BatchRenewal feature) {
        return new BatchRenewal() {
            @Override
            public List<RenewResult> renewAll(List<LockRequest> requests) {
                renews.addAndGet(requests.size());
                renewalRequests.incrementAndGet();
                return onRenew.around(() -> feature.renewAll(requests));
            }
        };
    }

    private ReleaseSignals withFaults(ReleaseSignals feature) {
        return new ReleaseSignals() {
            @Override
            public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
                allListeners.add(listener);
                Subscription real = onSubscribe.around(() -> feature.watch(name, withFaults(listener), answerWithin));
                Subscription counted = new Subscription() {
                    @Override
                    public void close() {
                        subscriptions.remove(this);
                        real.close();
                    }
                };
                acquiresBeforeSubscription = acquires.get();
                subscriptions.add(counted);
                return counted;
            }
        };
    }

    private ReleaseSignals.SignalListener withFaults(ReleaseSignals.SignalListener listener) {
        return new ReleaseSignals.SignalListener() {
            @Override
            public void released() {
                signals.incrementAndGet();
                onSignal.accept(listener::released);
            }

            @Override
            public void gap() {
                listener.gap();
            }
        };
    }

    @Override
    public void close() {
        backend.close();
    }

    /** Counts and fails requests as the blocking operations do. */
    private final class FaultyAsyncRequests implements AsyncRequests {

        private final AsyncRequests feature;

        FaultyAsyncRequests(AsyncRequests feature) {
            this.feature = feature;
        }

        @Override
        public LockBackend backend() {
            return FaultyBackend.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            acquires.incrementAndGet();
            return around(onAcquire, () -> {
                long sent = time.nanos();
                return feature.tryAcquire(request).whenComplete((answer, failure) -> {
                    if (failure == null) {
                        recordAnswer(request, sent);
                    } else if (unwrap(failure) instanceof LockBackendException ofStore) {
                        recordFailure(request, sent, ofStore);
                    }
                });
            });
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            releases.incrementAndGet();
            return around(onRelease, () -> feature.release(request)).thenApply(answer -> {
                answeredReleases.incrementAndGet();
                return answer;
            });
        }

        /** A fault may block, so it gets its own thread. A request without a fault needs none. */
        private <T> CompletionStage<T> around(Fault fault, Supplier<CompletionStage<T>> request) {
            if (fault == Fault.NONE) {
                return request.get();
            }
            return new WorkerThreads(time)
                    .start(() -> fault.around(() -> await(request.get())))
                    .result();
        }

        /** Waits in a pause, because a virtual clock moves on only then. */
        private <T> T await(CompletionStage<T> stage) {
            CompletableFuture<T> answer = stage.toCompletableFuture();
            LockClock.Pause pause = time.clock().newPause();
            Future<T> _ = answer.whenComplete((result, failure) -> pause.wake());
            try {
                pause.await(TestTime.LONG_TTL);
                if (!answer.isDone()) {
                    throw new AssertionFailedError("the stage of a request did not complete");
                }
                return answer.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new LockBackendException(Outcome.UNKNOWN, "the test kit was interrupted", e);
            } catch (CompletionException e) {
                throw unwrap(e) instanceof RuntimeException failure ? failure : e;
            }
        }

        private static Throwable unwrap(Throwable failure) {
            return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        }
    }
}
