// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.internal.common.Checks;
import io.polylock.internal.common.Slot;
import io.polylock.internal.lease.ActiveLease;
import io.polylock.internal.lease.AsyncReleases;
import io.polylock.internal.lease.RequestSender;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Releases locks at the end of their minimum hold. A closing manager cannot wait for that, and no request shortens a TTL. So it replaces
 * each of these owners by a new one, whose TTL is the rest of the minimum hold. Thread-safe.
 */
final class PostponedReleases {

    private final EngineContext context;
    private final AsyncReleases releases;
    private final LeaseFactory leaseFactory;
    private final Map<ActiveLease, Long> dueNanos = Collections.synchronizedMap(new LinkedHashMap<>());

    PostponedReleases(EngineContext context, LeaseFactory leaseFactory) {
        this.context = context;
        this.releases = context.leaseServices().asyncReleases();
        this.leaseFactory = leaseFactory;
    }

    void add(ActiveLease lease, Duration delay, Runnable afterRelease) {
        dueNanos.put(lease, context.clock().nanoTime() + delay.toNanos());
        Supplier<CompletableFuture<?>> release = () -> {
            dueNanos.remove(lease);
            return leaseFactory
                    .releaseOrUndo(releases.sender(), lease.slot(), lease.request())
                    .thenRun(afterRelease);
        };
        context.workers().after(delay, () -> releases.limiter().execute(lease.slot(), release));
    }

    /** Lets the store end the minimum holds. After a failure, or without {@link Handover}, a lock stays for its TTL. */
    List<CompletableFuture<Acquisition>> leaveToStore() {
        Map<ActiveLease, Long> all;
        synchronized (dueNanos) {
            all = new LinkedHashMap<>(dueNanos);
        }
        return all.entrySet().stream()
                .map(due -> releases.limiter().submit(due.getKey().slot(), () -> replace(due.getKey(), due.getValue())))
                .toList();
    }

    private CompletableFuture<Acquisition> replace(ActiveLease lease, long endNanos) {
        Slot slot = lease.slot();
        RequestSender sender = releases.sender();
        LockRequest old = lease.request().withAnswerWithin(context.answerWithin());
        Duration rest =
                Duration.ofNanos(Math.max(endNanos - context.clock().nanoTime(), Checks.SMALLEST_TTL.toNanos()));
        LockRequest heir = new LockRequest(old.name(), OwnerToken.random(), old.label(), rest, old.answerWithin())
                .withMode(slot.mode());
        if (!slot.isRead()) {
            return sender.call(slot, () -> context.backend()
                    .feature(Handover.class)
                    .orElseThrow()
                    .handOver(old.owner(), heir));
        }
        return sender.tryAcquire(slot, heir)
                .thenCompose(answer -> answer instanceof Acquisition.Granted
                        ? sender.release(slot, old).thenApply(found -> answer)
                        : CompletableFuture.completedFuture(answer));
    }
}
