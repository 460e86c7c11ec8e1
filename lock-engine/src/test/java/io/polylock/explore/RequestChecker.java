// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import io.polylock.ManagerOptions;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Checks the fencing tokens that the store grants, and that a manager sends the requests of one lease one after the other. */
final class RequestChecker {

    private static final long OVERDUE_NANOS =
            ManagerOptions.DEFAULTS.answerWithin().toNanos();

    private final Schedule schedule;
    private final Map<String, Long> lastTokens = new HashMap<>();
    private final Map<Long, OwnerToken> ownersByToken = new HashMap<>();
    private final List<Pending> pendingRequests = new ArrayList<>();

    private int requests;

    private record Pending(OwnerToken owner, String operation, long sentNanos, int number) {}

    RequestChecker(Schedule schedule) {
        this.schedule = schedule;
    }

    /** Checks the answer to an acquire or a hand-over. Must be called in the step in which the store grants the lock. */
    Acquisition checkGrant(LockRequest request, Acquisition acquisition) {
        if (acquisition instanceof Acquisition.Granted grant) {
            long token = grant.fencingToken().orElseThrow();
            long last = lastTokens.getOrDefault(request.name().value(), 0L);
            OwnerToken earlierOwner = ownersByToken.put(token, request.owner());
            if (token < last || (earlierOwner != null && !earlierOwner.equals(request.owner()))) {
                schedule.fail("fencing token " + token + " was granted after " + last);
            }
            lastTokens.put(request.name().value(), token);
        }
        return acquisition;
    }

    boolean wasGranted(long token) {
        return ownersByToken.containsKey(token);
    }

    /**
     * Sends a request, and fails the schedule if another request of the same lease is pending. Releases on request threads, which send
     * the undos, may overlap with it. So may two
     * renewals, or one that is overdue or overtaken.
     */
    <T> T sendAlone(String operation, LockRequest request, Supplier<T> sending) {
        if (operation.equals("release")
                && schedule.running()
                && schedule.current().name.contains(" request#")) {
            return sending.get();
        }
        Pending pending = new Pending(request.owner(), operation, schedule.now(), ++requests);
        for (Pending other : pendingRequests) {
            boolean mayOverlap = other.operation.equals("renew")
                    && (operation.equals("renew") || pending.sentNanos - other.sentNanos >= OVERDUE_NANOS);
            if (other.owner.equals(request.owner()) && !mayOverlap) {
                schedule.fail("two requests of one lease are pending: " + other.operation + " and " + operation);
            }
        }
        pendingRequests.add(pending);
        try {
            return sending.get();
        } finally {
            pendingRequests.remove(pending);
            pendingRequests.removeIf(other -> other.number < pending.number
                    && other.owner.equals(pending.owner)
                    && other.operation.equals("renew"));
        }
    }
}
