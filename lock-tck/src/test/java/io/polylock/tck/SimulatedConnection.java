// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.LockBackend;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * The connections of one client to a {@link SimulatedStore}, with their faults: reusable connections for requests, and one for release
 * signals. Thread-safe.
 */
final class SimulatedConnection {

    /** A connection that was idle for this time is checked before its next request. */
    private static final Duration CHECK_AFTER = Duration.ofSeconds(1);

    private enum Fault {
        NONE,
        CUT_REPLY,
        LOSE_REPLY,
        HOLD_REQUEST,
        HOLD_REPLY
    }

    private final SimulatedStore store;
    private final Set<SimulatedRequest<?>> inFlight = ConcurrentHashMap.newKeySet();
    private final Set<ActiveSubscription> subscriptions = ConcurrentHashMap.newKeySet();

    // guarded by this
    private final List<Runnable> heldDeliveries = new ArrayList<>();
    private Fault next = Fault.NONE;
    private Optional<SimulatedHold> messageHold = Optional.empty();
    private boolean closed;
    private boolean exhausted;
    private boolean idleBroken;
    private long cutNanos;
    private boolean checksIdleConnections = true;
    private int idle;
    private int leaked;

    SimulatedConnection(SimulatedStore store) {
        this.store = store;
    }

    /** Sends a request and waits for its answer. */
    <T> T send(Duration bound, Supplier<T> step) {
        long end = store.clock.nanoTime() + bound.toNanos();
        takeConnection(end);
        SimulatedRequest<T> request = new SimulatedRequest<>(step);
        inFlight.add(request);
        try {
            store.step();
            send(request);
            store.step();
            T answer = request.await(store, end);
            giveBack();
            return answer;
        } finally {
            inFlight.remove(request);
        }
    }

    /** Sends a request for which no thread waits. It fails at once if no connection is free. */
    <T> CompletableFuture<T> submit(Duration bound, Supplier<T> step) {
        long end = store.clock.nanoTime() + bound.toNanos();
        try {
            takeConnection(store.clock.nanoTime());
        } catch (LockBackendException noConnection) {
            return CompletableFuture.failedFuture(noConnection);
        }
        SimulatedRequest<T> request = new SimulatedRequest<>(step);
        inFlight.add(request);
        send(request);
        CompletableFuture<T> result = new CompletableFuture<>();
        completeWhenAnswered(request, end, result);
        return result;
    }

    private <T> void completeWhenAnswered(SimulatedRequest<T> request, long end, CompletableFuture<T> result) {
        if (!request.isAnswered() && store.clock.nanoTime() < end) {
            store.timer.after(SimulatedRequest.STEP, () -> completeWhenAnswered(request, end, result));
            return;
        }
        try {
            result.complete(finish(request, end));
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
    }

    private <T> T finish(SimulatedRequest<T> request, long end) {
        try {
            T answer = request.await(store, end);
            giveBack();
            return answer;
        } finally {
            inFlight.remove(request);
        }
    }

    private void takeConnection(long end) {
        while (isExhausted()) {
            if (Thread.currentThread().isInterrupted() || store.clock.nanoTime() - end >= 0) {
                throw new LockBackendException(Outcome.NOT_APPLIED, "no free connection to the store");
            }
            store.pass(SimulatedRequest.STEP);
        }
        synchronized (this) {
            boolean isChecked = checksIdleConnections && store.clock.nanoTime() - cutNanos > CHECK_AFTER.toNanos();
            boolean broken = idleBroken && !isChecked;
            idleBroken = false;
            if (broken || closed || !store.isUp()) {
                throw new LockBackendException(Outcome.NOT_APPLIED, "no connection to the store");
            }
            idle = Math.max(0, idle - 1);
        }
    }

    private void send(SimulatedRequest<?> request) {
        switch (takeFault(request)) {
            case NONE -> {
                request.deliverAnswer();
                store.receive(request);
            }
            case CUT_REPLY -> {
                store.receive(request);
                request.breakConnection();
            }
            case LOSE_REPLY -> store.receive(request);
            case HOLD_REQUEST ->
                hold(() -> {
                    request.deliverAnswer();
                    store.receive(request);
                });
            case HOLD_REPLY -> {
                store.receive(request);
                hold(request::deliverAnswer);
            }
        }
    }

    private synchronized void hold(Runnable rest) {
        heldDeliveries.add(rest);
    }

    private synchronized Fault takeFault(SimulatedRequest<?> request) {
        if (messageHold.filter(hold -> hold.selects(request)).isPresent()) {
            return Fault.HOLD_REQUEST;
        }
        Fault fault = next;
        next = Fault.NONE;
        return fault;
    }

    private synchronized void setFault(Fault fault) {
        next = fault;
    }

    private FaultInjector.HeldMessage holdMessage(int number) {
        SimulatedHold hold = new SimulatedHold(number);
        List<Runnable> earlier;
        synchronized (this) {
            earlier = List.copyOf(heldDeliveries);
            heldDeliveries.clear();
            messageHold = Optional.of(hold);
        }
        earlier.forEach(Runnable::run);
        return hold;
    }

    private synchronized void dropHeldMessage() {
        if (messageHold.isPresent()) {
            heldDeliveries.clear();
        }
    }

    private synchronized void refuseConnections() {
        closed = true;
    }

    private synchronized void giveBack() {
        idle++;
    }

    /** Opens a connection that is never closed. */
    synchronized void leak() {
        leaked++;
    }

    synchronized void skipIdleChecks() {
        checksIdleConnections = false;
    }

    private synchronized boolean isExhausted() {
        return exhausted;
    }

    private synchronized void setExhausted(boolean full) {
        exhausted = full;
    }

    private synchronized int connections() {
        return idle + leaked + inFlight.size() + (subscriptions.isEmpty() ? 0 : 1);
    }

    /** Adds a subscription. It is renewed each time that the connection broke, and the listener then receives a signal gap. */
    Subscription subscribe(Supplier<Subscription> watch, SignalListener listener, Subscription first) {
        ActiveSubscription one = new ActiveSubscription(watch, listener, first);
        subscriptions.add(one);
        return () -> {
            subscriptions.remove(one);
            one.end();
        };
    }

    void cut() {
        synchronized (this) {
            idleBroken = idle > 0;
            cutNanos = store.clock.nanoTime();
            idle = 0;
        }
        inFlight.forEach(SimulatedRequest::breakConnection);
        subscriptions.forEach(ActiveSubscription::end);
    }

    /** Renews all subscriptions after the connection broke. */
    void reconnect() {
        subscriptions.forEach(ActiveSubscription::renew);
    }

    private void letGo() {
        List<Runnable> rest;
        synchronized (this) {
            rest = List.copyOf(heldDeliveries);
            heldDeliveries.clear();
            next = Fault.NONE;
            messageHold = Optional.empty();
        }
        rest.forEach(Runnable::run);
    }

    /** Treats each request of the client as one message. */
    private static final class SimulatedHold implements FaultInjector.HeldMessage {

        private final AtomicInteger left;
        private volatile Optional<SimulatedRequest<?>> held = Optional.empty();

        SimulatedHold(int number) {
            this.left = new AtomicInteger(number);
        }

        boolean selects(SimulatedRequest<?> request) {
            if (left.decrementAndGet() != 0) {
                return false;
            }
            held = Optional.of(request);
            return true;
        }

        @Override
        public boolean isSent() {
            return held.isPresent();
        }

        @Override
        public Optional<String> command() {
            return Optional.empty();
        }

        @Override
        public void disconnectClient() {
            held.ifPresent(SimulatedRequest::breakConnection);
        }
    }

    /** A subscription of the client, which continues on a new connection. */
    private static final class ActiveSubscription {

        private final Supplier<Subscription> watch;
        private final SignalListener listener;
        private Subscription current;
        private boolean ended;

        ActiveSubscription(Supplier<Subscription> watch, SignalListener listener, Subscription first) {
            this.watch = watch;
            this.listener = listener;
            this.current = first;
        }

        synchronized void end() {
            ended = true;
            current.close();
        }

        void renew() {
            synchronized (this) {
                if (!ended) {
                    return;
                }
                ended = false;
                current = watch.get();
            }
            listener.gap();
        }
    }

    /** Returns the hooks by which the rules break the connections of this client. */
    FaultInjector.Way asFaultyConnection(LockBackend client) {
        return new FaultInjector.Way() {
            @Override
            public LockBackend backend() {
                return client;
            }

            @Override
            public void cut() {
                dropHeldMessage();
                SimulatedConnection.this.cut();
                store.reconnectIfOpen(SimulatedConnection.this);
            }

            @Override
            public void cutNextReply() {
                setFault(Fault.CUT_REPLY);
            }

            @Override
            public void loseNextReply() {
                setFault(Fault.LOSE_REPLY);
            }

            @Override
            public void holdNextRequest() {
                setFault(Fault.HOLD_REQUEST);
            }

            @Override
            public FaultInjector.HeldMessage holdMessage(int number) {
                return SimulatedConnection.this.holdMessage(number);
            }

            @Override
            public void holdNextReply() {
                setFault(Fault.HOLD_REPLY);
            }

            @Override
            public void letGo() {
                SimulatedConnection.this.letGo();
            }

            @Override
            public int connections() {
                return SimulatedConnection.this.connections();
            }

            @Override
            public void close() {
                refuseConnections();
                dropHeldMessage();
                letGo();
            }
        };
    }

    /** Takes all connections of this client, and returns the hook that gives them back. */
    FaultInjector.Pool asExhaustedPool(LockBackend client) {
        setExhausted(true);
        return new FaultInjector.Pool() {
            @Override
            public LockBackend backend() {
                return client;
            }

            @Override
            public void giveBack() {
                setExhausted(false);
            }

            @Override
            public void close() {
                giveBack();
            }
        };
    }
}
