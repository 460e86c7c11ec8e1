// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.spi.ReleaseSignals.SignalListener;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A listener that records the signals of a subscription as texts, such as "one released" for a listener with the name "one". */
public final class RecordingSignalListener implements SignalListener {

    private final String name;
    private final List<String> signals;

    public RecordingSignalListener(String name) {
        this(name, new CopyOnWriteArrayList<>());
    }

    /** Creates a listener that records its signals in the same list as other listeners. */
    public RecordingSignalListener(String name, List<String> signals) {
        this.name = name;
        this.signals = signals;
    }

    public List<String> signals() {
        return signals;
    }

    @Override
    public void released() {
        signals.add(name + " released");
    }

    @Override
    public void gap() {
        signals.add(name + " gap");
    }
}
