// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import io.polylock.LockListener;
import java.util.List;
import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.EventType;
import jdk.jfr.FlightRecorder;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;
import jdk.jfr.Timespan;

/** The events in the JDK Flight Recorder. Thread-safe. */
final class JfrEvents {

    /* Waits and holds are fields, not durations of the events. A duration would need an event object from the start of
     * each wait and lease, and could not use the clock of the manager.
     *
     * This class can be loaded only if the JVM has the module jdk.jfr. The event classes are loaded only while a
     * recording exists, because loading them initializes the Flight Recorder, which takes time and memory. */

    static final LockListener WRITER = new JfrWriter();

    private JfrEvents() {}

    /** Unlike {@link FlightRecorder#isAvailable}, {@code isInitialized} loads no other part of the Flight Recorder. */
    static boolean areRecorded() {
        return FlightRecorder.isInitialized() && Types.anyEnabled();
    }

    /** Loaded when the first recording exists. */
    private static final class Types {

        private static final List<EventType> ALL = List.of(
                EventType.getEventType(Acquired.class),
                EventType.getEventType(Contended.class),
                EventType.getEventType(TimedOut.class),
                EventType.getEventType(Failed.class),
                EventType.getEventType(Renewed.class),
                EventType.getEventType(Lost.class),
                EventType.getEventType(Released.class),
                EventType.getEventType(Undo.class),
                EventType.getEventType(SignalGap.class));

        static boolean anyEnabled() {
            for (int i = 0; i < ALL.size(); i++) {
                if (ALL.get(i).isEnabled()) {
                    return true;
                }
            }
            return false;
        }
    }

    @Name("io.polylock.Acquired")
    @Label("Lock Acquired")
    @Description("A lease was granted")
    @Category("Polylock")
    @StackTrace(false)
    static final class Acquired extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Waited")
        @Description("From the start of the call to the grant")
        @Timespan
        long waited;

        @Label("Woken By")
        @Description("The reason of the request that was granted")
        String wokenBy = "";

        @Label("Fencing Token")
        @Description("The fencing token of the lease; 0 if the store has none")
        long fencingToken;

        @Label("Lease ID")
        @Description("Identifies the lease among the events of this JVM")
        long leaseId;
    }

    @Name("io.polylock.Contended")
    @Label("Lock Contended")
    @Description("A call found the lock held by another owner")
    @Category("Polylock")
    @StackTrace(false)
    static final class Contended extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Free In")
        @Description("The remaining TTL of the holder; N/A if the store did not report it")
        @Timespan
        long freeIn;
    }

    @Name("io.polylock.TimedOut")
    @Label("Lock Wait Timed Out")
    @Description("A wait ended without a lease")
    @Category("Polylock")
    @StackTrace(false)
    static final class TimedOut extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Waited")
        @Description("From the start of the call to its end")
        @Timespan
        long waited;
    }

    @Name("io.polylock.Failed")
    @Label("Lock Request Failed")
    @Description("A wait ended without a lease, because the store did not answer or refused the request")
    @Category("Polylock")
    @StackTrace(false)
    static final class Failed extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Outcome")
        @Description("What is known about the last request")
        String outcome = "";

        @Label("Waited")
        @Description("From the start of the call to its end")
        @Timespan
        long waited;
    }

    @Name("io.polylock.Renewed")
    @Label("Lease Renewed")
    @Description("The store confirmed a renewal")
    @Category("Polylock")
    @StackTrace(false)
    static final class Renewed extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Margin")
        @Description("The remaining validity just before the renewal")
        @Timespan
        long margin;

        @Label("TTL")
        @Description("The TTL of the lease")
        @Timespan
        long ttl;

        @Label("Lease ID")
        @Description("Identifies the lease among the events of this JVM")
        long leaseId;
    }

    @Name("io.polylock.Lost")
    @Label("Lease Lost")
    @Description("A lease ended before its holder released it")
    @Category("Polylock")
    @StackTrace(false)
    static final class Lost extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Cause")
        @Description("The reason of the loss")
        String cause = "";

        @Label("Held")
        @Description("From the request that was granted to the loss")
        @Timespan
        long held;

        @Label("Lease ID")
        @Description("Identifies the lease among the events of this JVM")
        long leaseId;
    }

    @Name("io.polylock.Released")
    @Label("Lease Released")
    @Description("A holder released its lease")
    @Category("Polylock")
    @StackTrace(false)
    static final class Released extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Outcome")
        @Description("The answer of the store")
        String outcome = "";

        @Label("Held")
        @Description("From the request that was granted to the release, or to the loss if that came first")
        @Timespan
        long held;

        @Label("Lease ID")
        @Description("Identifies the lease among the events of this JVM")
        long leaseId;
    }

    @Name("io.polylock.Undo")
    @Label("Undo")
    @Description("A step in the undo of a request with an unknown outcome")
    @Category("Polylock")
    @StackTrace(false)
    static final class Undo extends Event {

        @Label("Lock Name")
        String lockName = "";

        @Label("Step")
        @Description("The state of the undo")
        String step = "";
    }

    @Name("io.polylock.SignalGap")
    @Label("Signal Gap")
    @Description("Release signals of the store may have been missed")
    @Category("Polylock")
    @StackTrace(false)
    static final class SignalGap extends Event {

        @Label("Lock Name")
        String lockName = "";
    }
}
