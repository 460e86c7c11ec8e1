// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.LockBackendException;
import io.polylock.LockMode;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;

/** What the batch renewals of all databases share. */
public final class Renewals {

    private Renewals() {}

    /** The shortest time limit of the requests. */
    public static Duration timeLimit(List<LockRequest> requests) {
        return requests.stream()
                .map(LockRequest::answerWithin)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    /** Renews the leases of each mode in a batch of their own, one after the other. */
    public static List<RenewResult> byMode(List<LockRequest> requests, BatchRenewal batches) {
        Map<LockMode, Iterator<RenewResult>> results = new EnumMap<>(LockMode.class);
        requests.stream()
                .collect(Collectors.groupingBy(LockRequest::mode))
                .forEach((mode, batch) ->
                        results.put(mode, batches.renewAll(batch).iterator()));
        return requests.stream()
                .map(request ->
                        Objects.requireNonNull(results.get(request.mode())).next())
                .toList();
    }

    /** The requests with the time that is left. */
    public static List<LockRequest> until(Deadline deadline, List<LockRequest> requests) {
        Duration left = timeLeft(deadline);
        return requests.stream().map(request -> request.withAnswerWithin(left)).toList();
    }

    /** The time limit of a request that ends at a deadline. It is positive. */
    public static Duration timeLeft(Deadline deadline) {
        return Duration.ofNanos(Math.max(1, deadline.remainingNanos()));
    }

    public static List<RenewResult> allFailed(List<LockRequest> requests, LockBackendException failure) {
        return Collections.nCopies(requests.size(), new RenewResult.Failed(failure));
    }
}
