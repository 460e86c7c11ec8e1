// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.event;

import io.polylock.LockEvent;
import io.polylock.LockListener;
import java.util.function.BiConsumer;

/** Writes events to the JDK Flight Recorder if the JVM has its module and a recording is running. Thread-safe. */
final class JfrGate {

    private static final boolean AVAILABLE = available();

    private JfrGate() {}

    /** Loads the event classes if a recording is running. */
    static boolean isRecording() {
        try {
            return AVAILABLE && JfrEvents.areRecorded();
        } catch (RuntimeException | Error broken) {
            return false;
        }
    }

    static <E extends LockEvent> void record(BiConsumer<LockListener, E> method, E event) {
        if (isRecording()) {
            method.accept(JfrEvents.WRITER, event);
        }
    }

    private static boolean available() {
        try {
            var _ = JfrEvents.areRecorded();
            return true;
        } catch (LinkageError noModule) {
            return false;
        }
    }
}
