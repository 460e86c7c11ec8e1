// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import io.polylock.LockBackendException;
import io.polylock.LockEvent;
import io.polylock.LockEvent.UndoStep;
import io.polylock.LockEvent.WokenBy;
import io.polylock.LockListener;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.concurrent.CallerLoader;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * Publishes the events of a manager to the JDK Flight Recorder and to the listeners. Its methods do not block or throw.
 * They create no event object if there is no listener and no recording. Must not be called inside a monitor.
 * Thread-safe.
 */
public final class EventPublisher {

    /** Publishes nothing. For inner steps of a call, which the application did not ask for. */
    public static final EventPublisher NONE = new EventPublisher(List.of(), () -> {});

    /** Linked now, because the first loss may meet a full heap. */
    private static final BiConsumer<LockListener, LockEvent.Lost> LOST = LockListener::lost;

    private final List<ListenerDispatcher> dispatchers;
    private final Runnable closeThreads;

    private EventPublisher(List<ListenerDispatcher> dispatchers, Runnable closeThreads) {
        this.dispatchers = dispatchers;
        this.closeThreads = closeThreads;
    }

    public static EventPublisher of(List<LockListener> listeners, LockClock clock) {
        JfrGate.isRecording(); // so that the first lease does not wait for the event classes
        if (listeners.isEmpty()) {
            return new EventPublisher(List.of(), () -> {});
        }
        // Listeners have their own threads, which end last, so that they receive the events of a closing manager.
        LockClock.Workers workers = clock.newWorkers("polylock");
        CallerLoader opener = new CallerLoader();
        List<ListenerDispatcher> dispatchers = IntStream.range(0, listeners.size())
                .mapToObj(i -> new ListenerDispatcher(listeners.get(i), opener.on(workers.lane("listener-" + i, 1))))
                .toList();
        return new EventPublisher(dispatchers, workers::close);
    }

    public void acquired(LockName name, long waitedNanos, WokenBy wokenBy, OptionalLong fencingToken, long leaseId) {
        if (isObserved()) {
            Duration waited = Duration.ofNanos(waitedNanos);
            publish(
                    LockListener::acquired,
                    new LockEvent.Acquired(name.value(), waited, wokenBy, fencingToken, leaseId));
        }
    }

    public void contended(LockName name, Optional<Duration> freeIn) {
        if (isObserved()) {
            publish(LockListener::contended, new LockEvent.Contended(name.value(), freeIn));
        }
    }

    public void timedOut(LockName name, long waitedNanos) {
        if (isObserved()) {
            publish(LockListener::timedOut, new LockEvent.TimedOut(name.value(), Duration.ofNanos(waitedNanos)));
        }
    }

    public void failed(LockName name, LockBackendException.Outcome outcome, long waitedNanos) {
        if (isObserved()) {
            publish(LockListener::failed, new LockEvent.Failed(name.value(), outcome, Duration.ofNanos(waitedNanos)));
        }
    }

    /** Publishes that a call ended without a lease, if the reason is a timeout or a failure of the store. */
    public void callEnded(LockName name, Throwable reason, long waitedNanos) {
        if (reason instanceof LockTimeoutException) {
            timedOut(name, waitedNanos);
        } else if (reason instanceof LockBackendException failure) {
            failed(name, failure.outcome(), waitedNanos);
        }
    }

    public void renewed(LockName name, long marginNanos, Duration ttl, long leaseId) {
        if (isObserved()) {
            Duration margin = Duration.ofNanos(marginNanos);
            publish(LockListener::renewed, new LockEvent.Renewed(name.value(), margin, ttl, leaseId));
        }
    }

    public void lost(LockName name, LossCause cause, long heldNanos, long leaseId) {
        if (isObserved()) {
            Duration held = Duration.ofNanos(heldNanos);
            publish(LOST, new LockEvent.Lost(name.value(), cause, held, leaseId));
        }
    }

    public void released(LockName name, ReleaseOutcome outcome, long heldNanos, long leaseId) {
        if (isObserved()) {
            Duration held = Duration.ofNanos(heldNanos);
            publish(LockListener::released, new LockEvent.Released(name.value(), outcome, held, leaseId));
        }
    }

    public void undo(LockName name, UndoStep step) {
        if (isObserved()) {
            publish(LockListener::undo, new LockEvent.Undo(name.value(), step));
        }
    }

    public void signalGap(LockName name) {
        if (isObserved()) {
            publish(LockListener::signalGap, new LockEvent.SignalGap(name.value()));
        }
    }

    /**
     * Gives the listeners one second for the events that wait, and drops the others. Later events go to the Flight
     * Recorder only.
     */
    public void close() {
        closeThreads.run();
        dispatchers.forEach(ListenerDispatcher::close);
    }

    /** Returns whether an event would reach a listener or a recording. */
    public boolean isObserved() {
        return !dispatchers.isEmpty() || (JfrGate.isRecording() && this != NONE);
    }

    private <E extends LockEvent> void publish(BiConsumer<LockListener, E> method, E event) {
        BestEffort.isolate(Level.DEBUG, "publishing an event failed", () -> {
            JfrGate.record(method, event);
            for (ListenerDispatcher dispatcher : dispatchers) {
                dispatcher.dispatch(listener -> method.accept(listener, event));
            }
        });
    }
}
