// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.micrometer.PolylockMetrics;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/** Lists the name, type and tags of each meter that the events of one lock create. */
final class MeterSurface {

    private static final String LOCK = "orders/42";
    private static final Duration TIME = Duration.ofSeconds(1);

    private MeterSurface() {}

    static List<String> lines() {
        MeterRegistry registry = new SimpleMeterRegistry();
        LockListener metrics = new PolylockMetrics(registry);
        metrics.acquired(new LockEvent.Acquired(LOCK, TIME, LockEvent.WokenBy.FIRST_ASK, OptionalLong.empty()));
        metrics.timedOut(new LockEvent.TimedOut(LOCK, TIME));
        metrics.renewed(new LockEvent.Renewed(LOCK, TIME, TIME, 0));
        for (Outcome outcome : Outcome.values()) {
            metrics.failed(new LockEvent.Failed(LOCK, outcome, TIME));
        }
        for (LossCause cause : LossCause.values()) {
            metrics.lost(new LockEvent.Lost(LOCK, cause, TIME));
        }
        for (ReleaseOutcome outcome : ReleaseOutcome.values()) {
            metrics.released(new LockEvent.Released(LOCK, outcome, TIME));
        }
        return registry.getMeters().stream().map(meter -> line(meter.getId())).toList();
    }

    private static String line(Meter.Id meter) {
        return "meter " + meter.getName() + ": " + meter.getType()
                + meter.getTags().stream()
                        .map(tag -> " " + tag.getKey() + "=" + tag.getValue())
                        .collect(Collectors.joining());
    }
}
