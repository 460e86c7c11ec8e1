// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The release signals of one manager, which arrive over its {@link Link}. */
final class SimulatedSignals implements ReleaseSignals {

    private final Link link;
    private final StoreRequests requests;
    private final ReleaseSignals store;
    private final List<Subscriber> subscribers = new ArrayList<>();

    SimulatedSignals(Link link, StoreRequests requests) {
        this.link = link;
        this.requests = requests;
        this.store = requests.feature(ReleaseSignals.class);
    }

    int subscriptions() {
        return subscribers.size();
    }

    void closeAll() {
        List.copyOf(subscribers).forEach(Subscriber::close);
    }

    @Override
    public Subscription watch(LockName name, SignalListener listener, Duration limit) {
        Subscriber subscriber = new Subscriber(name, listener);
        subscribers.add(subscriber);
        try {
            link.send(requests.withoutOwner("subscribe to", name, limit, () -> subscriber.open(limit)));
            return subscriber;
        } catch (RuntimeException e) {
            subscriber.close();
            throw e;
        }
    }

    @Override
    public Optional<Duration> leftToOthers(LockName name) {
        return store.leftToOthers(name);
    }

    @Override
    public boolean passOn(LockName name, Duration limit) {
        return link.send(requests.withoutOwner("pass on", name, limit, () -> store.passOn(name, limit)));
    }

    private final class Subscriber implements SignalListener, Subscription {

        private final LockName name;
        private final SignalListener listener;
        private Optional<Subscription> inStore = Optional.empty();

        Subscriber(LockName name, SignalListener listener) {
            this.name = name;
            this.listener = listener;
        }

        /** Returns false if the request comes after the end of the subscription. */
        boolean open(Duration limit) {
            if (subscribers.contains(this)) {
                inStore = Optional.of(store.watch(name, this, limit));
            }
            return inStore.isPresent();
        }

        @Override
        public void released() {
            link.signal(name.value(), listener);
        }

        @Override
        public void gap() {
            listener.gap();
        }

        @Override
        public void close() {
            subscribers.remove(this);
            inStore.ifPresent(Subscription::close);
        }
    }
}
