// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps a value for each lock for a moment, without a timer, such as the answer for
 * {@link io.polylock.spi.ReleaseSignals#leftToOthers}. Thread-safe.
 */
public final class RecentValues<T> {

    private static final Duration KEPT_FOR = Duration.ofMillis(500);

    /** By {@link Fingerprint}. The oldest entry comes first. */
    private final Map<Long, Entry<T>> entries = new LinkedHashMap<>();

    private record Entry<T>(T value, Deadline end) {}

    public RecentValues() {}

    /** Replaces the value of a lock, or removes it. */
    public synchronized void set(LockName name, Optional<T> value) {
        dropOld();
        long key = Fingerprint.of(name);
        entries.remove(key);
        value.ifPresent(present -> entries.put(key, new Entry<>(present, Deadline.in(KEPT_FOR))));
    }

    public synchronized Optional<T> get(LockName name) {
        dropOld();
        return Optional.ofNullable(entries.get(Fingerprint.of(name))).map(Entry::value);
    }

    private void dropOld() {
        if (entries.isEmpty()) {
            return;
        }
        Iterator<Entry<T>> oldest = entries.values().iterator();
        while (oldest.hasNext() && oldest.next().end().hasPassed()) {
            oldest.remove();
        }
    }
}
