// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.common;

import java.time.Duration;

/** The times, limits and numbers of threads of the engine. */
public record EngineSettings(
        Drift drift, Renewal renewal, Polling polling, Handovers handovers, Undo undo, Threads threads) {

    /**
     * The allowance for clocks that run at different rates.
     *
     * @param permille thousandths of the TTL
     * @param fixed the time that is added to them
     */
    public record Drift(int permille, Duration fixed) {}

    /**
     * The times of renewals.
     *
     * @param perTtl the number of renewals in a TTL
     * @param jitter the part of the interval by which a renewal may be early, so that it shares a request with others
     * @param retriesPerTtl the number of attempts in a TTL after a failure
     * @param maxRetryDelay the longest time between these attempts
     * @param maxBatch the number of leases that may share a request
     */
    public record Renewal(int perTtl, double jitter, int retriesPerTtl, Duration maxRetryDelay, int maxBatch) {}

    /**
     * The intervals between the acquire requests of a queue.
     *
     * @param first the first interval, which doubles with each request
     * @param max the longest interval without release signals
     * @param safety the interval if a release signal, or a release by the same manager, is expected to end it early
     * @param jitter the part by which an interval may be longer or shorter
     */
    public record Polling(Duration first, Duration max, Duration safety, double jitter) {}

    /**
     * The limits of a series of hand-overs within one manager, and the pauses after it.
     *
     * @param max the number of hand-overs in a series
     * @param maxTime the time between the first and the last one
     * @param pause the time for which the manager then leaves the lock to others, unless the store reports that one waits
     * @param pauseForNotifiedManager the same if the store has notified another manager, and the longest pause without
     *     release signals
     * @param shortPausePeriod the time without long pauses after a notified manager did not ask for the lock
     */
    public record Handovers(
            int max, Duration maxTime, Duration pause, Duration pauseForNotifiedManager, Duration shortPausePeriod) {}

    /**
     * The undos of requests with an unknown outcome.
     *
     * @param firstRetryDelay the time until a release without an answer is repeated, which doubles with each attempt
     * @param maxRetryDelay the longest time between these attempts
     * @param budget the number of undos for a server that asynchronous requests in flight may add up to
     * @param capacity the number of undos for a server that may run at the same time. It is far above the budget, because each blocking
     *     caller and each holder can add one. The calls of virtual threads have half of it as their budget
     */
    public record Undo(Duration firstRetryDelay, Duration maxRetryDelay, int budget, int capacity) {}

    /**
     * The numbers of threads, which start when they are needed.
     *
     * @param callbacks for loss actions, and as many again to complete futures
     * @param asyncRequests for the blocking acquire requests of asynchronous calls, and as many again for their releases, on each server
     * @param virtualRequests the same for the calls of virtual threads, whose threads exist only while so many requests are in flight. Their other requests, such as extensions, have twice as many
     * @param asyncSteps for the steps of asynchronous calls and undos, which never block
     * @param renewals for each server, kind of renewal, and magnitude of its timeout
     * @param subscriptions for subscriptions to release signals
     */
    public record Threads(
            int callbacks, int asyncRequests, int virtualRequests, int asyncSteps, int renewals, int subscriptions) {}

    public static final EngineSettings DEFAULTS = new EngineSettings(
            new Drift(10, Duration.ofMillis(2)),
            new Renewal(3, 0.1, 10, Duration.ofSeconds(1), 256),
            new Polling(Duration.ofMillis(10), Duration.ofSeconds(1), Duration.ofSeconds(5), 0.2),
            new Handovers(
                    16, Duration.ofMillis(50), Duration.ofMillis(5), Duration.ofMillis(500), Duration.ofSeconds(15)),
            new Undo(Duration.ofMillis(50), Duration.ofSeconds(2), 1_024, 16_384),
            new Threads(2, 8, 256, 2, 4, 4));

    /** The drift for a TTL in nanoseconds, rounded up. */
    public long driftNanos(Duration ttl) {
        return Math.ceilDiv(ttl.toNanos() * drift.permille, 1_000) + drift.fixed.toNanos();
    }
}
