// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.springframework.util.ReflectionUtils;

/** A backend that can close all its connections between two requests. The next request opens it again. Thread-safe. */
final class ReopeningBackend implements LockBackend {

    private enum State {
        OPEN,
        DISCONNECTED,
        CLOSED
    }

    private final Supplier<LockBackend> opener;
    private final Runnable closeClients;
    private final Map<Class<?>, Optional<Object>> features = new ConcurrentHashMap<>();
    private volatile BiFunction<LockBackend, Supplier<Object>, Object> sender = (backend, request) -> request.get();
    private volatile LockBackend current;

    @GuardedBy("this")
    private State state = State.OPEN;

    private final AtomicInteger uses = new AtomicInteger();

    /** Set before {@link #uses} is read. So a request is either counted in time, or enters the monitor. */
    private volatile boolean isDisconnecting;

    ReopeningBackend(Supplier<LockBackend> opener, Runnable closeClients) {
        this.opener = opener;
        this.closeClients = closeClients;
        this.current = opener.get();
    }

    /** Returns the backend of the store, and opens it if it was disconnected. */
    synchronized LockBackend opened() {
        if (state == State.DISCONNECTED) {
            current = opener.get();
            state = State.OPEN;
            isDisconnecting = false;
        }
        return current;
    }

    /** Waits for the end of all requests and subscriptions. Returns false, and stays connected, if one outlasts the deadline. */
    synchronized boolean disconnect(Deadline deadline) throws InterruptedException {
        for (isDisconnecting = true; uses.get() > 0; isDisconnecting = true) {
            if (deadline.hasPassed()) {
                isDisconnecting = state != State.OPEN;
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, deadline.remainingNanos());
        }
        if (state == State.OPEN) {
            state = State.DISCONNECTED;
            closeCurrent();
        }
        return true;
    }

    /** Leaves it to a function to run each request. */
    void sendWith(BiFunction<LockBackend, Supplier<Object>, Object> sender) {
        this.sender = sender;
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return (Acquisition) send(backend -> backend.tryAcquire(request));
    }

    @Override
    public void checkCaller(LockName name) {
        current.checkCaller(name);
    }

    @Override
    public void leftToExpire(LockRequest request) {
        current.leftToExpire(request);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return (Ownership) send(backend -> backend.renew(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        return (Ownership) send(backend -> backend.release(request));
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return features.computeIfAbsent(
                        type,
                        _ -> current.feature(type)
                                .filter(feature ->
                                        !(feature instanceof AsyncRequests async) || async.backend() == current)
                                .map(feature -> type.isInterface() ? forwarding(type) : feature))
                .map(type::cast);
    }

    @SuppressWarnings("ReferenceEquality")
    private Object forwarding(Class<? extends BackendFeature> type) {
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getDeclaringClass() == Object.class) {
                return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this);
            }
            if (method.getReturnType() == LockBackend.class) {
                return this;
            }
            return send(backend ->
                    ReflectionUtils.invokeMethod(method, backend.feature(type).orElseThrow(), arguments));
        };
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler);
    }

    private Object send(Function<LockBackend, Object> request) {
        LockBackend backend = beginUse();
        try {
            Object answer = sender.apply(backend, () -> request.apply(backend));
            if (answer instanceof CompletionStage<?> stage) {
                beginUse();
                var _ = stage.whenComplete((result, failure) -> endUse());
            }
            return answer instanceof Subscription subscription ? counted(subscription) : answer;
        } finally {
            endUse();
        }
    }

    private Subscription counted(Subscription subscription) {
        beginUse();
        AtomicBoolean closed = new AtomicBoolean();
        return () -> {
            try {
                subscription.close();
            } finally {
                if (!closed.getAndSet(true)) {
                    endUse();
                }
            }
        };
    }

    private LockBackend beginUse() {
        uses.incrementAndGet();
        if (!isDisconnecting) {
            return current;
        }
        synchronized (this) {
            endUse();
            LockBackend backend = opened();
            uses.incrementAndGet();
            return backend;
        }
    }

    private void endUse() {
        if (uses.decrementAndGet() == 0 && isDisconnecting) {
            synchronized (this) {
                notifyAll();
            }
        }
    }

    @Override
    public void close() {
        synchronized (this) {
            state = State.CLOSED;
        }
        closeCurrent();
    }

    private void closeCurrent() {
        try {
            current.close();
        } finally {
            closeClients.run();
        }
    }

    @Override
    public String toString() {
        return current.toString();
    }
}
