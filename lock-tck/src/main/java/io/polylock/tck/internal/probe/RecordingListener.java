// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.probe;

import io.polylock.LockEvent;
import io.polylock.LockListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A listener that records all events. Thread-safe. */
public final class RecordingListener implements LockListener {

    private final List<LockEvent> events = new CopyOnWriteArrayList<>();
    private final Consumer<LockEvent> beforeRecording;

    public RecordingListener() {
        this(event -> {});
    }

    public RecordingListener(Consumer<LockEvent> beforeRecording) {
        this.beforeRecording = beforeRecording;
    }

    public List<LockEvent> all() {
        return List.copyOf(events);
    }

    public <E extends LockEvent> List<E> all(Class<E> type) {
        return events.stream().filter(type::isInstance).map(type::cast).toList();
    }

    /** Returns the number of calls that found their lock contended. Those among them that wait are in the queue by then. */
    public int contended() {
        return all(LockEvent.Contended.class).size();
    }

    @Override
    public void acquired(LockEvent.Acquired event) {
        record(event);
    }

    @Override
    public void contended(LockEvent.Contended event) {
        record(event);
    }

    @Override
    public void timedOut(LockEvent.TimedOut event) {
        record(event);
    }

    @Override
    public void failed(LockEvent.Failed event) {
        record(event);
    }

    @Override
    public void renewed(LockEvent.Renewed event) {
        record(event);
    }

    @Override
    public void lost(LockEvent.Lost event) {
        record(event);
    }

    @Override
    public void released(LockEvent.Released event) {
        record(event);
    }

    @Override
    public void undo(LockEvent.Undo event) {
        record(event);
    }

    @Override
    public void signalGap(LockEvent.SignalGap event) {
        record(event);
    }

    public void record(LockEvent event) {
        beforeRecording.accept(event);
        events.add(event);
    }
}
