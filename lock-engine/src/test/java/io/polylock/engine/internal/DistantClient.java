// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * A client of the memory store whose requests and signals take virtual time. A signal takes longer than a request, as on PostgreSQL, so
 * a manager that asks right after its release overtakes the signalled one.
 */
public final class DistantClient extends DelegatingBackend {

    public static final Duration ONE_WAY = Duration.ofNanos(100_000);
    private static final Duration SIGNAL = Duration.ofMillis(1);

    public final AtomicInteger requests = new AtomicInteger();
    public final AtomicInteger subscriptions = new AtomicInteger();

    private final VirtualClock clock;
    private final LockClock.Workers network;
    private final ReleaseSignals signals;
    private final Features features = new Features();

    public DistantClient(MemoryStore store, VirtualClock clock) {
        super(MemoryLockBackend.of(store));
        this.clock = clock;
        this.network = clock.newWorkers("network");
        this.signals = delegate.feature(ReleaseSignals.class).orElseThrow();
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return send(() -> delegate.tryAcquire(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        return send(() -> delegate.release(request));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(List.of(features), type);
    }

    @Override
    public void close() {
        network.close();
        super.close();
    }

    private <T> T send(Supplier<T> request) {
        requests.incrementAndGet();
        try {
            clock.pass(ONE_WAY);
            T answer = request.get();
            clock.pass(ONE_WAY);
            return answer;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw ScriptedBackend.noAnswer();
        }
    }

    private final class Features implements Handover, ReleaseSignals {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return send(() -> delegate.feature(Handover.class).orElseThrow().handOver(giver, heir));
        }

        @Override
        public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
            SignalListener delayed = new SignalListener() {
                @Override
                public void released() {
                    network.after(SIGNAL, listener::released);
                }

                @Override
                public void gap() {
                    listener.gap();
                }
            };
            Subscription subscription = send(() -> signals.watch(name, delayed, answerWithin));
            subscriptions.incrementAndGet();
            if (delegate.feature(Inspection.class)
                    .orElseThrow()
                    .inspect(name, answerWithin)
                    .isEmpty()) {
                listener.released(); // as on Redis and PostgreSQL
            }
            return () -> {
                subscriptions.decrementAndGet();
                subscription.close();
            };
        }

        @Override
        public Optional<Duration> leftToOthers(LockName name) {
            return signals.leftToOthers(name);
        }

        @Override
        public boolean passOn(LockName name, Duration answerWithin) {
            return send(() -> signals.passOn(name, answerWithin));
        }
    }
}
