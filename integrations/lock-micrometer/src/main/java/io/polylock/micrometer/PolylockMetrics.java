// SPDX-License-Identifier: Apache-2.0
package io.polylock.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.micrometer.LockMeters.AcquireOutcome;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Reports the events of lock managers to a Micrometer registry, as seven meters: {@code polylock.acquire},
 * {@code polylock.hold}, {@code polylock.hold.active}, {@code polylock.hold.oldest},
 * {@code polylock.lost}, {@code polylock.renewal.age} and
 * {@code polylock.errors}.
 *
 * <pre>{@code
 * LockListener metrics = new PolylockMetrics(registry);
 * LockManager locks = LockManager.open("redis://localhost:6379", ManagerOptions.DEFAULTS.withListener(metrics));
 * }</pre>
 *
 * <p>The tag {@code lock} is the part of the lock name before the first slash: {@code orders} for {@code orders/42}. A name without
 * a slash ends before the first part after a colon that has a digit: {@code stock} for {@code stock:42}. The tag
 * has at most 100 values; the locks after that share the value {@code other}. Thread-safe.
 */
public final class PolylockMetrics implements LockListener {

    private static final int MOST_GROUPS = 100;
    private static final String OTHER = "other";
    private static final Pattern ID_AFTER_COLON = Pattern.compile("(?<=.):[^:0-9]*[0-9].*");

    private final MeterRegistry registry;
    private final Counter failedCalls;
    private final Counter lostLeases;
    private final Map<String, LockMeters> metersByGroup = new HashMap<>();

    /**
     * Creates a listener.
     *
     * @param registry receives the meters
     */
    public PolylockMetrics(MeterRegistry registry) {
        this.registry = Objects.requireNonNull(registry, "registry");
        this.failedCalls = errors(registry, "failed");
        this.lostLeases = errors(registry, "lost");
    }

    /** Has no tag for the lock, so that it exists before the first error: an alert sees no increase in a new series. */
    private static Counter errors(MeterRegistry registry, String type) {
        return Counter.builder("polylock.errors")
                .description("Failed calls and lost leases of all locks")
                .tag("type", type)
                .register(registry);
    }

    @Override
    public void acquired(LockEvent.Acquired event) {
        LockMeters meters = metersOf(event);
        meters.acquire(AcquireOutcome.ACQUIRED).record(event.waited());
        meters.held().start(event.leaseId());
    }

    @Override
    public void timedOut(LockEvent.TimedOut event) {
        if (!event.waited().isZero()) { // like tryAcquire, a call with a wait of zero did not give up
            metersOf(event).acquire(AcquireOutcome.TIMEOUT).record(event.waited());
        }
    }

    @Override
    public void failed(LockEvent.Failed event) {
        failedCalls.increment();
        metersOf(event).acquire(AcquireOutcome.FAILED).record(event.waited());
    }

    @Override
    public void renewed(LockEvent.Renewed event) {
        LockMeters meters = metersOf(event);
        meters.renewalAge().record(event.ttl().minus(event.margin()));
        meters.held().confirm(event.leaseId());
    }

    @Override
    public void lost(LockEvent.Lost event) {
        LockMeters meters = metersOf(event);
        lostLeases.increment();
        meters.lost(event.cause()).increment();
        meters.held().end(event.leaseId());
    }

    @Override
    public void released(LockEvent.Released event) {
        LockMeters meters = metersOf(event);
        meters.hold(event.outcome()).record(event.held());
        meters.held().end(event.leaseId());
    }

    private synchronized LockMeters metersOf(LockEvent event) {
        String name = event.lockName();
        int slash = name.indexOf('/', 1); // a slash at the start would leave an empty group
        String group = slash < 0 ? ID_AFTER_COLON.matcher(name).replaceFirst("") : name.substring(0, slash);
        boolean hasOwnMeters = metersByGroup.containsKey(group) || metersByGroup.size() < MOST_GROUPS;
        return metersByGroup.computeIfAbsent(hasOwnMeters ? group : OTHER, tag -> new LockMeters(registry, tag));
    }
}
