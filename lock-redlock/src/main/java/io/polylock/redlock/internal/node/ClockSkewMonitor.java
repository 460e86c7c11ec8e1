// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Measures the skew between the clocks of the nodes from their votes, and reports a skew of more than 10 ms. A vote is taken as sent
 * halfway between the request and its answer, so the error is at most half of that time. Thread-safe.
 */
public final class ClockSkewMonitor {

    private static final Duration REPORTED_SKEW = Duration.ofMillis(10);

    private final LockClock clock;
    private final QuorumEvents events;
    private final Map<QuorumNode, Offset> offsets = new ConcurrentHashMap<>();

    /** The difference between the clock of a node and that of this machine. */
    private record Offset(long micros, long errorMicros) {}

    public ClockSkewMonitor(LockClock clock, QuorumEvents events) {
        this.clock = clock;
        this.events = events;
    }

    /** Records the clock of a node from a vote that has just arrived. */
    void record(QuorumNode node, long nodeMicros, long sentMicros) {
        long now = clock.epochMicros();
        long half = Math.max(0, now - sentMicros) / 2;
        offsets.put(node, new Offset(nodeMicros - (now - half), half));
        Duration skew = skew();
        if (skew.compareTo(REPORTED_SKEW) > 0) {
            events.clocksApart(skew);
        }
    }

    /** The least difference between the fastest and the slowest clock that explains all measurements. */
    private Duration skew() {
        long most = Long.MIN_VALUE;
        long least = Long.MAX_VALUE;
        for (Offset offset : offsets.values()) {
            most = Math.max(most, offset.micros - offset.errorMicros);
            least = Math.min(least, offset.micros + offset.errorMicros);
        }
        return Duration.of(most > least ? most - least : 0, ChronoUnit.MICROS);
    }
}
