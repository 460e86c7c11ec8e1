// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.internal.Checks;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Releases locks at the end of their minimum hold. A closing manager cannot wait for that, and no request shortens a TTL. So it replaces
 * each of these owners by a new one, whose TTL is the rest of the minimum hold. Thread-safe.
 */
final class PostponedReleases {

    private final EngineContext context;

    private final LeaseFactory leaseFactory;
    private final Map<ActiveLease, Long> dueNanos = Collections.synchronizedMap(new LinkedHashMap<>());

    PostponedReleases(EngineContext context, LeaseFactory leaseFactory) {
        this.context = context;

        this.leaseFactory = leaseFactory;
    }

    void add(ActiveLease lease, Duration delay, Runnable afterRelease) {
        dueNanos.put(lease, context.nanoTime() + delay.toNanos());
        context.workers()
                .after(
                        delay,
                        () -> context.asyncLane()
                                .releaseLimiter()
                                .execute(lease.slot(), () -> release(lease).thenRun(afterRelease)));
    }

    /** Lets the store end the minimum holds. After a failure, or without {@link Handover}, a lock stays for its TTL. */
    List<CompletableFuture<Acquisition>> leaveToStore() {
        Map<Object, List<Map.Entry<ActiveLease, Long>>> byHolder = new LinkedHashMap<>();
        synchronized (dueNanos) {
            dueNanos.forEach((lease, due) -> byHolder.computeIfAbsent(
                            lease.slot().isRead() ? lease.request().name() : lease, _ -> new ArrayList<>())
                    .add(Map.entry(lease, due)));
        }
        return byHolder.values().stream().map(this::replaceAll).toList();
    }

    /** Of the readers of a lock, that with the latest hold stands for all. The others leave first, which makes room for its heir. */
    private CompletableFuture<Acquisition> replaceAll(List<Map.Entry<ActiveLease, Long>> holds) {
        var latest = Collections.max(holds, (one, other) -> Long.signum(one.getValue() - other.getValue()));
        CompletableFuture<?>[] others = holds.stream()
                .filter(hold -> !hold.equals(latest))
                .map(hold -> context.asyncLane()
                        .releaseLimiter()
                        .submit(
                                hold.getKey().slot(),
                                () -> release(hold.getKey()).thenApply(_ -> true)))
                .toArray(CompletableFuture<?>[]::new);
        return CompletableFuture.allOf(others)
                .thenCompose(_ -> context.asyncLane()
                        .releaseLimiter()
                        .submit(latest.getKey().slot(), () -> replace(latest.getKey(), latest.getValue())));
    }

    private CompletableFuture<?> release(ActiveLease lease) {
        dueNanos.remove(lease);
        return leaseFactory.releaseOrUndo(context.asyncLane().sender(), lease.slot(), lease.request());
    }

    private CompletableFuture<Acquisition> replace(ActiveLease lease, long endNanos) {
        Slot slot = lease.slot();
        RequestSender sender = context.asyncLane().sender();
        LockRequest old = lease.request();
        if (!slot.isRead()) {
            return sender.call(
                    slot,
                    () -> context.feature(Handover.class).orElseThrow().handOver(old.owner(), heir(old, endNanos)));
        }
        return sender.tryAcquire(slot, heir(old, endNanos))
                .thenCompose(answer -> answer instanceof Acquisition.Granted
                        ? release(lease).thenApply(_ -> answer)
                        : CompletableFuture.completedFuture(answer));
    }

    private LockRequest heir(LockRequest old, long endNanos) {
        Duration rest = Duration.ofNanos(Math.max(endNanos - context.nanoTime(), Checks.SMALLEST_TTL.toNanos()));
        return new LockRequest(old.name(), OwnerToken.random(), old.label(), rest, context.answerWithin())
                .withMode(old.mode());
    }
}
