// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.request.Store;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;

/** Sends renewals to the store, in one request for several leases if the store can do that. Thread-safe. */
final class LeaseRenewer {

    /** A long timeout is at most this many times the usual one, because its request occupies a connection. */
    private static final int LONG_PER_USUAL = 15;

    private final EngineContext context;

    LeaseRenewer(EngineContext context) {
        this.context = context;
    }

    /** The timeouts of a renewal. */
    enum TimeLimit {
        /**
         * Covers most of the remaining validity, so that a slow store can still answer. A lease has at most one such renewal at a
         * time.
         */
        LONG,
        /** For further renewals while the long one is unanswered. They are sent because its connection may be dead. */
        USUAL
    }

    /**
     * The results of one call. A lease that is over is in neither list.
     *
     * @param renewed the leases that are still held
     * @param failed the leases for which the store gave no answer
     * @param failure the cause for the first of them
     */
    record Report(List<ActiveLease> renewed, List<ActiveLease> failed, Optional<LockBackendException> failure) {}

    private record Renewal(ActiveLease lease, LockRequest request, Validity validity, int share) {}

    /** The number of leases like this one that may share a request. */
    int maxBatch(ActiveLease lease) {
        return context.store().batchRenewal().isPresent()
                ? context.settings().renewal().maxBatch()
                : 1;
    }

    long intervalNanos(ActiveLease lease) {
        return lease.time().ttl().toNanos() / context.settings().renewal().perTtl();
    }

    /** The usual timeout of a renewal. It is a part of the TTL, so that there is time to repeat a lost request. */
    long timeLimitNanos(ActiveLease lease) {
        return Math.min(
                lease.time().remainingNanos(),
                Math.min(intervalNanos(lease), context.answerWithin().toNanos()));
    }

    /**
     * Returns the long timeout. It ends before the validity, because the request may block the backend's only connection, and another
     * attempt needs time after it.
     */
    long longTimeLimitNanos(ActiveLease lease) {
        long remaining = lease.time().remainingNanos();
        long usual = context.answerWithin().toNanos();
        return Math.min(remaining - Math.min(remaining / 4, 2 * usual), LONG_PER_USUAL * usual);
    }

    /** Renews leases within the shortest of their timeouts. Skips a lease that is being released or extended. */
    Report renew(List<ActiveLease> leases, TimeLimit timeLimit) {
        List<Renewal> renewals = new ArrayList<>(leases.size());
        try {
            leases.forEach(lease -> prepare(lease, timeLimit).ifPresent(renewals::add));
            return apply(renewals, send(renewals.stream().map(Renewal::request).toList()));
        } finally {
            renewals.forEach(renewal -> renewal.lease.requestPermit().endShare(renewal.share));
        }
    }

    /** Renews a lease while its caller waits, and repeats a failed request until the wait or the lease ends. */
    void renewNow(ActiveLease lease, Duration wait) throws InterruptedException {
        long start = context.nanoTime();
        while (true) {
            Optional<LockBackendException> failure = renewOnce(List.of(lease));
            if (failure.isEmpty() || lease.remaining().isZero()) {
                return;
            }
            Interrupts.checkAfter(failure.get(), lease.slot().lockName());
            Duration used = Duration.ofNanos(context.nanoTime() - start);
            if (used.compareTo(wait) >= 0 || failure.get().outcome() == Outcome.REFUSED) {
                throw failure.get();
            }
            Duration pause = Durations.min(
                    used.plus(context.settings().polling().first()),
                    context.settings().polling().max());
            context.clock().newPause().await(Durations.min(pause, wait.minus(used)));
        }
    }

    /** Renews leases once while their caller waits. Stops at the first failure, so that a silent store costs one timeout. */
    void renewTogether(List<ActiveLease> leases) {
        try {
            context.blockingRequests().run(leases.getFirst().slot(), () -> renewInBatches(leases));
        } catch (LockBackendException notSent) {
            SafeLog.log(Level.DEBUG, "the store was not asked to confirm a lock", notSent);
        }
    }

    private void renewInBatches(List<ActiveLease> leases) {
        Map<List<Object>, List<ActiveLease>> groups = leases.stream()
                .collect(Collectors.groupingBy(
                        lease -> List.of(
                                context.store().serverOf(lease.request().name()),
                                lease.slot().mode()),
                        LinkedHashMap::new,
                        Collectors.toList()));
        for (List<ActiveLease> group : groups.values()) {
            int size = maxBatch(group.getFirst());
            for (int from = 0; from < group.size(); from += size) {
                Optional<LockBackendException> failure =
                        renewOnce(group.subList(from, Math.min(group.size(), from + size)));
                if (failure.isPresent()) {
                    SafeLog.log(
                            Level.DEBUG,
                            "the store did not confirm lock '"
                                    + group.get(from).slot().lockName() + "'",
                            failure.get());
                    return;
                }
            }
        }
    }

    private Optional<LockBackendException> renewOnce(List<ActiveLease> leases) {
        try {
            return context.blockingRequests()
                    .get(
                            leases.getFirst().slot(),
                            () -> renew(leases, TimeLimit.USUAL).failure());
        } catch (LockBackendException notSent) {
            return Optional.of(notSent);
        }
    }

    /**
     * Builds the renewal of a lease, and takes a share of its {@link RequestPermit}. If the lease has ended meanwhile, the share is
     * returned at once, because the release waits for it.
     */
    private Optional<Renewal> prepare(ActiveLease lease, TimeLimit timeLimit) {
        long usual = timeLimitNanos(lease);
        OptionalInt share = usual > 0 && lease.state().phase() == LeaseState.Phase.HELD
                ? lease.requestPermit().tryShare(usual)
                : OptionalInt.empty();
        if (share.isEmpty()) {
            return Optional.empty();
        }
        Optional<Renewal> renewal = Optional.empty();
        try {
            if (lease.state().phase() == LeaseState.Phase.HELD) {
                long nanos = timeLimit == TimeLimit.LONG ? Math.max(usual, longTimeLimitNanos(lease)) : usual;
                LockRequest request = lease.renewalRequest(Duration.ofNanos(nanos));
                Validity validity = Validity.startingNow(context.clock(), request.ttl(), context.settings());
                lease.state().renewalSent();
                renewal = Optional.of(new Renewal(lease, request, validity, share.getAsInt()));
            }
            return renewal;
        } finally {
            if (renewal.isEmpty()) {
                lease.requestPermit().endShare(share.getAsInt());
            }
        }
    }

    private List<RenewResult> send(List<LockRequest> requests) {
        try {
            return context.store().renewAll(requests);
        } catch (RuntimeException | Error e) {
            return Collections.nCopies(
                    requests.size(), new RenewResult.Failed(Store.failureOf(e, Outcome.UNKNOWN, "a renewal")));
        }
    }

    private static Report apply(List<Renewal> renewals, List<RenewResult> results) {
        List<ActiveLease> renewed = new ArrayList<>(renewals.size());
        List<ActiveLease> failed = new ArrayList<>();
        Optional<LockBackendException> failure = Optional.empty();
        for (int i = 0; i < renewals.size(); i++) {
            Renewal renewal = renewals.get(i);
            RenewResult result = results.get(i);
            ActiveLease lease = renewal.lease;
            try {
                if (FullHeap.get(() -> isRenewed(renewal, result))) {
                    renewed.add(lease);
                }
            } catch (RuntimeException | Error e) {
                failed.add(lease);
                failure = failure.or(() -> Optional.of(Store.failureOf(e, Outcome.UNKNOWN, "a renewal")));
            }
        }
        return new Report(renewed, failed, failure);
    }

    private static boolean isRenewed(Renewal renewal, RenewResult result) {
        if (result instanceof RenewResult.Failed failed) {
            throw failed.failure();
        }
        Ownership found = ((RenewResult.Answered) result).ownership();
        if (found == Ownership.HELD) {
            return renewal.lease.renewed(renewal.validity);
        }
        renewal.lease.notFound(found);
        return false;
    }
}
