// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The readers that share one lock, with times by the clock of the store. {@link MemoryRecords} guards it. */
final class ReaderGroup {

    /** No reader knows this token, so the operations of an exclusive lease treat each of them as another owner. */
    private final OwnerToken owner = OwnerToken.random();

    private final Map<OwnerToken, Long> endsMicros = new HashMap<>();
    private long heldBackUntilMicros;

    OwnerToken owner() {
        return owner;
    }

    boolean contains(OwnerToken reader, long nowMicros) {
        return endsMicros.getOrDefault(reader, 0L) > nowMicros;
    }

    /** Also forgets the readers whose TTL has ended. */
    int size(long nowMicros) {
        endsMicros.values().removeIf(end -> end <= nowMicros);
        return endsMicros.size();
    }

    long endMicros() {
        return Collections.max(endsMicros.values());
    }

    /** Adds a reader, or keeps the later end of its TTL. */
    void extend(OwnerToken reader, long endMicros) {
        endsMicros.merge(reader, endMicros, Math::max);
    }

    void remove(OwnerToken reader) {
        endsMicros.remove(reader);
    }

    void holdBackUntil(long micros) {
        heldBackUntilMicros = Math.max(heldBackUntilMicros, micros);
    }

    Optional<Duration> heldBackFor(long nowMicros) {
        return heldBackUntilMicros > nowMicros
                ? Optional.of(Duration.of(heldBackUntilMicros - nowMicros, ChronoUnit.MICROS))
                : Optional.empty();
    }
}
