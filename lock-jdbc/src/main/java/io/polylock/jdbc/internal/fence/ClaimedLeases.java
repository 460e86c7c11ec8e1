// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.Lease;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** What a fence remembers about each lease. It keeps no lease reachable, because the manager would go on renewing that. Thread-safe. */
public final class ClaimedLeases {

    /** The time after a loss in which a holder that does not hang rolls back by itself, and so keeps its connection. */
    private static final Duration GRACE = Duration.ofSeconds(1);

    private final BackendThreads threads;
    private final FenceMaintenance maintenance;
    private final Map<Lease, String> positions = Collections.synchronizedMap(new WeakHashMap<>());
    private final Map<Lease, Set<Abort>> aborts = Collections.synchronizedMap(new WeakHashMap<>());

    public ClaimedLeases(BackendThreads threads, FenceMaintenance maintenance) {
        this.maintenance = maintenance;
        this.threads = threads;
    }

    /** Returns {@link FenceTable.Stored#position} of the last claim. */
    public String positionOf(Lease lease) {
        return positions.getOrDefault(lease, "");
    }

    public void claimed(Lease lease, String position) {
        positions.put(lease, position);
    }

    /** Plans the end of a transaction for the loss of any of the leases. Returns the step that cancels it or waits for it, and tells whether it has run. */
    public BooleanSupplier abortOnLoss(
            List<Lease> leases, FenceTable.Holder holder, Consumer<Executor> endOfConnection) {
        Abort abort = new Abort(() -> {
            endOfConnection.accept(closing -> LentConnection.inBackground(threads, closing));
            maintenance.cancelStatementOf(holder);
        });
        List<Set<Abort>> planned = leases.stream()
                .map(lease -> aborts.computeIfAbsent(lease, this::watch))
                .toList();
        planned.forEach(ofLease -> ofLease.add(abort));
        return () -> {
            planned.forEach(ofLease -> ofLease.remove(abort));
            return abort.cancel();
        };
    }

    /** One action serves all transactions of a lease, because an action cannot be removed. */
    private Set<Abort> watch(Lease lease) {
        Set<Abort> planned = ConcurrentHashMap.newKeySet();
        lease.onLost(cause -> threads.after(GRACE, threads.pool("abort"), () -> planned.forEach(Abort::run)));
        return planned;
    }

    private static final class Abort {

        @GuardedBy("this")
        private Optional<Runnable> step;

        @GuardedBy("this")
        private boolean hasRun;

        Abort(Runnable step) {
            this.step = Optional.of(step);
        }

        synchronized void run() {
            hasRun |= step.isPresent();
            step.ifPresent(Runnable::run);
            step = Optional.empty();
        }

        /** Returns true at the first call after the abort has run. */
        synchronized boolean cancel() {
            boolean wasTooLate = hasRun;
            hasRun = false;
            step = Optional.empty();
            return wasTooLate;
        }
    }
}
