// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.LockClock;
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

    private final LockClock clock;
    private final Duration keptFor;

    /** By {@link Fingerprint}. The oldest entry comes first. */
    @GuardedBy("this")
    private final Map<Long, Entry<T>> entries = new LinkedHashMap<>();

    private record Entry<T>(T value, long setNanos) {}

    /** Keeps each value for 500 ms of real time. */
    public RecentValues() {
        this(LockClock.system(), Duration.ofMillis(500));
    }

    public RecentValues(LockClock clock, Duration keptFor) {
        this.clock = clock;
        this.keptFor = keptFor;
    }

    /** Replaces the value of a lock, or removes it. */
    public synchronized void set(LockName name, Optional<T> value) {
        dropOld();
        long key = Fingerprint.of(name);
        entries.remove(key);
        value.ifPresent(present -> entries.put(key, new Entry<>(present, clock.nanoTime())));
    }

    public synchronized Optional<T> get(LockName name) {
        dropOld();
        return Optional.ofNullable(entries.get(Fingerprint.of(name))).map(Entry::value);
    }

    private synchronized void dropOld() {
        if (entries.isEmpty()) {
            return;
        }
        Iterator<Entry<T>> oldest = entries.values().iterator();
        while (oldest.hasNext() && clock.nanoTime() - oldest.next().setNanos() >= keptFor.toNanos()) {
            oldest.remove();
        }
    }
}
