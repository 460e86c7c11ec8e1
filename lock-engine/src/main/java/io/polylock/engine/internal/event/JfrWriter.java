// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.internal.Checks;

/** Writes the events of a manager to the JDK Flight Recorder. Thread-safe. */
final class JfrWriter implements LockListener {

    @Override
    public void acquired(LockEvent.Acquired event) {
        JfrEvents.Acquired written = new JfrEvents.Acquired();
        written.lockName = event.lockName();
        written.waited = Checks.saturatedNanos(event.waited());
        written.wokenBy = event.wokenBy().name();
        written.fencingToken = event.fencingToken().orElse(0);
        written.leaseId = event.leaseId();
        written.commit();
    }

    @Override
    public void contended(LockEvent.Contended event) {
        JfrEvents.Contended written = new JfrEvents.Contended();
        written.lockName = event.lockName();
        written.freeIn = event.freeIn().map(Checks::saturatedNanos).orElse(Long.MIN_VALUE);
        written.commit();
    }

    @Override
    public void timedOut(LockEvent.TimedOut event) {
        JfrEvents.TimedOut written = new JfrEvents.TimedOut();
        written.lockName = event.lockName();
        written.waited = Checks.saturatedNanos(event.waited());
        written.commit();
    }

    @Override
    public void failed(LockEvent.Failed event) {
        JfrEvents.Failed written = new JfrEvents.Failed();
        written.lockName = event.lockName();
        written.outcome = event.outcome().name();
        written.waited = Checks.saturatedNanos(event.waited());
        written.commit();
    }

    @Override
    public void renewed(LockEvent.Renewed event) {
        JfrEvents.Renewed written = new JfrEvents.Renewed();
        written.lockName = event.lockName();
        written.margin = Checks.saturatedNanos(event.margin());
        written.ttl = Checks.saturatedNanos(event.ttl());
        written.leaseId = event.leaseId();
        written.commit();
    }

    @Override
    public void lost(LockEvent.Lost event) {
        JfrEvents.Lost written = new JfrEvents.Lost();
        written.lockName = event.lockName();
        written.cause = event.cause().name();
        written.held = Checks.saturatedNanos(event.held());
        written.leaseId = event.leaseId();
        written.commit();
    }

    @Override
    public void released(LockEvent.Released event) {
        JfrEvents.Released written = new JfrEvents.Released();
        written.lockName = event.lockName();
        written.outcome = event.outcome().name();
        written.held = Checks.saturatedNanos(event.held());
        written.leaseId = event.leaseId();
        written.commit();
    }

    @Override
    public void undo(LockEvent.Undo event) {
        JfrEvents.Undo written = new JfrEvents.Undo();
        written.lockName = event.lockName();
        written.step = event.step().name();
        written.commit();
    }

    @Override
    public void signalGap(LockEvent.SignalGap event) {
        JfrEvents.SignalGap written = new JfrEvents.SignalGap();
        written.lockName = event.lockName();
        written.commit();
    }
}
