// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A correct backend that signals a subscription once, and then not before the client has asked again. The first contended request of
 * each subscription causes a false signal.
 */
final class OneSignalPerRequest extends DelegatingBackend implements ReleaseSignals {

    private final List<Listener> listeners = new CopyOnWriteArrayList<>();

    OneSignalPerRequest(LockBackend correct) {
        super(correct);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        List<Listener> ofLock = listeners.stream()
                .filter(listener -> listener.name.equals(request.name()))
                .toList();
        ofLock.forEach(listener -> listener.silent.set(false));
        Acquisition answer = super.tryAcquire(request);
        if (answer instanceof Acquisition.Contended) {
            ofLock.stream().filter(listener -> !listener.misled.getAndSet(true)).forEach(Listener::released);
        }
        return answer;
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return type == ReleaseSignals.class ? Optional.of(type.cast(this)) : super.feature(type);
    }

    @Override
    public Subscription watch(LockName name, SignalListener receiver, Duration answerWithin) {
        Listener listener = new Listener(name, receiver, new AtomicBoolean(), new AtomicBoolean());
        Subscription real = correct.feature(ReleaseSignals.class).orElseThrow().watch(name, listener, answerWithin);
        listeners.add(listener);
        return () -> {
            listeners.remove(listener);
            real.close();
        };
    }

    private record Listener(LockName name, SignalListener receiver, AtomicBoolean silent, AtomicBoolean misled)
            implements SignalListener {

        @Override
        public void released() {
            if (!silent.getAndSet(true)) {
                receiver.released();
            }
        }

        @Override
        public void gap() {
            receiver.gap();
        }
    }
}
