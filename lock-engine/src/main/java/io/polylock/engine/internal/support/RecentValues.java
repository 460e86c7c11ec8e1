// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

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

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private final LockClock clock;
    private final Duration keptFor;

    /**
     * By the fingerprint of the name, so that an idle table keeps no name. Two names with the same fingerprint share a value, which can
     * delay a request but never grants a lock. The oldest entry comes first.
     */
    @GuardedBy("this")
    private final Map<Long, Entry<T>> entries = new LinkedHashMap<>();

    /** Most tables are empty most of the time, and their readers then need no monitor. */
    private volatile boolean isEmpty = true;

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
    public void set(LockName name, Optional<T> value) {
        if (isEmpty && value.isEmpty()) {
            return;
        }
        long key = fingerprint(name);
        synchronized (this) {
            entries.remove(key);
            if (value.isPresent()) {
                entries.put(key, new Entry<>(value.get(), clock.nanoTime()));
            }
            dropOld();
        }
    }

    public Optional<T> get(LockName name) {
        if (isEmpty) {
            return Optional.empty();
        }
        long key = fingerprint(name);
        synchronized (this) {
            dropOld();
            return Optional.ofNullable(entries.get(key)).map(Entry::value);
        }
    }

    private synchronized void dropOld() {
        Iterator<Entry<T>> oldest = entries.values().iterator();
        while (oldest.hasNext() && clock.nanoTime() - oldest.next().setNanos() >= keptFor.toNanos()) {
            oldest.remove();
        }
        isEmpty = entries.isEmpty();
    }

    /** The 64-bit FNV-1a hash. {@link String#hashCode} would be equal for many similar names, such as "Aa" and "BB". */
    private static long fingerprint(LockName name) {
        String text = name.value();
        long hash = FNV_OFFSET;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return hash;
    }
}
