// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.Futures;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.engine.internal.support.WarningLog;
import io.polylock.internal.DurationText;
import io.polylock.redlock.RedlockListener;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Reports events of the nodes to the log and to the listener. Uses a thread of its own, because a listener may block.
 * Thread-safe.
 */
public final class QuorumEvents {

    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

    private final RedlockListener listener;
    private final LockClock clock;
    private final LockClock.Workers workers;
    private final Executor executor;
    private final Map<String, WarningLog> outages = new ConcurrentHashMap<>();
    private final Map<String, AtomicLong> lastWarningNanos = new ConcurrentHashMap<>();

    public QuorumEvents(RedlockListener listener, LockClock clock, LockClock.Workers workers) {
        this.clock = clock;
        this.listener = listener;
        this.workers = workers;
        this.executor = workers.lane("events", 1);
    }

    void down(String node, String why) {
        String message = node + " is down, and is left out of its quorum until it answers again: " + why;
        publish(() -> outagesOf(node).failed(node, message), each -> each.down(node, why));
    }

    void up(String node) {
        publish(() -> outagesOf(node).answered(), each -> each.up(node));
    }

    private WarningLog outagesOf(String node) {
        return outages.computeIfAbsent(node, _ -> new WarningLog(node, clock, workers, executor));
    }

    void refuses(String node, String why) {
        warnOncePerMinute(node, node + " refuses to vote in its quorum: " + why, each -> each.refuses(node, why));
    }

    void clientsDisagree(String node, String difference) {
        warnOncePerMinute(
                "settings",
                "another client uses " + node + " in a quorum with other settings, so two owners can get one lock: "
                        + difference + "; give all clients the same nodes, maxTtl and maxSkew",
                each -> each.clientsDisagree(node, difference));
    }

    void quarantined(String node, Duration left) {
        warn(
                node + " is new or has lost its data: it does not count towards a majority for "
                        + DurationText.exact(Duration.ofSeconds(left.toSeconds() + 1)),
                each -> each.quarantined(node, left));
    }

    void clocksApart(Duration skew) {
        warnOncePerMinute(
                "clocks",
                "the clocks of the nodes of a quorum differ by " + DurationText.rounded(skew) + "; synchronise them",
                each -> each.clocksApart(skew));
    }

    /** Logs the summaries that are not due yet. */
    public void flush() {
        outages.values().forEach(WarningLog::flush);
    }

    /** For a lasting fault. Each subject has its own minute. */
    private void warnOncePerMinute(String subject, String message, Consumer<RedlockListener> event) {
        long now = clock.nanoTime();
        AtomicLong lastNanos = lastWarningNanos.computeIfAbsent(subject, _ -> new AtomicLong(now - MINUTE_NANOS));
        long last = lastNanos.get();
        if (now - last >= MINUTE_NANOS && lastNanos.compareAndSet(last, now)) {
            warn(message, event);
        }
    }

    private void warn(String message, Consumer<RedlockListener> event) {
        publish(() -> SafeLog.log(Level.WARNING, message), event);
    }

    /** Without a thread, the event is only logged. After the close it is dropped, because closing fails the requests under way. */
    private void publish(Runnable log, Consumer<RedlockListener> event) {
        Runnable report = () -> {
            log.run();
            BestEffort.isolate(Level.WARNING, "a listener of a quorum failed", () -> event.accept(listener));
        };
        var _ = Futures.started(() -> CompletableFuture.runAsync(report, executor))
                .whenComplete((_, refusal) -> {
                    if (refusal != null && !(refusal instanceof RejectedExecutionException)) {
                        log.run();
                    }
                });
    }
}
