// SPDX-License-Identifier: Apache-2.0
package io.polylock.micrometer;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.LongTaskTimer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** The meters of the locks that share one value of the tag {@code lock}. Thread-safe. */
final class LockMeters {

    /** How a call that wanted the lock ended. */
    enum AcquireOutcome {
        ACQUIRED,
        TIMEOUT,
        FAILED
    }

    private static final String OLDEST = "polylock.hold.oldest";

    private final MeterRegistry registry;
    private final String lock;
    private final HeldLeases held;

    LockMeters(MeterRegistry registry, String lock) {
        this.registry = registry;
        this.lock = lock;
        LongTaskTimer active = LongTaskTimer.builder("polylock.hold.active")
                .description("Leases that are held now")
                .tag("lock", lock)
                .register(registry);
        // Another listener may share the registry, which warns of a gauge that is registered twice.
        if (registry.find(OLDEST).tag("lock", lock).timeGauge() == null) {
            TimeGauge.builder(OLDEST, active, TimeUnit.SECONDS, timer -> timer.max(TimeUnit.SECONDS))
                    .description("Age of the oldest lease that is held now")
                    .tag("lock", lock)
                    .register(registry);
        }
        this.held = new HeldLeases(active, registry.config().clock());
        // Registered before the first failure or loss, because Prometheus sees no increase in the first value of a
        // series.
        for (AcquireOutcome outcome : AcquireOutcome.values()) {
            acquire(outcome);
        }
        for (LossCause cause : LossCause.values()) {
            lost(cause);
        }
    }

    Timer acquire(AcquireOutcome outcome) {
        return Timer.builder("polylock.acquire")
                .description("Time that calls waited for a lock")
                .tags("lock", lock, "outcome", tagValue(outcome))
                .register(registry);
    }

    Timer hold(ReleaseOutcome outcome) {
        return Timer.builder("polylock.hold")
                .description("Time from the grant of a lease to its release or loss")
                .tags("lock", lock, "outcome", tagValue(outcome))
                .register(registry);
    }

    Timer renewalAge() {
        return Timer.builder("polylock.renewal.age")
                .description("Time between two confirmed renewals of a lease")
                .tag("lock", lock)
                .register(registry);
    }

    Counter lost(LossCause cause) {
        return Counter.builder("polylock.lost")
                .description("Leases that were lost before their release")
                .tags("lock", lock, "cause", tagValue(cause))
                .register(registry);
    }

    HeldLeases held() {
        return held;
    }

    private static String tagValue(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }
}
