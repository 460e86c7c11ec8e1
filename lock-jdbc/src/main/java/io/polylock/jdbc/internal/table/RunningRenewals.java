// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Notices a renewal that repeats one whose answer is overdue. The server may have been replaced, and the first renewal would tell that only
 * at the end of its long time limit. Thread-safe.
 */
public final class RunningRenewals {

    private static final long OVERDUE_NANOS = Duration.ofSeconds(1).toNanos();

    private final OperationExecutor executor;
    private final BiConsumer<List<LockRequest>, Deadline> beforeRepetition;
    private final Map<OwnerToken, Long> startNanos = new ConcurrentHashMap<>();

    /** @param beforeRepetition gets the repeated renewals, and throws if they must not be sent */
    public RunningRenewals(OperationExecutor executor, BiConsumer<List<LockRequest>, Deadline> beforeRepetition) {
        this.executor = executor;
        this.beforeRepetition = beforeRepetition;
    }

    public <T> T run(LockRequest request, Function<LockRequest, T> renewal) {
        return runAll(List.of(request), requests -> renewal.apply(requests.get(0)));
    }

    public <T> T runAll(List<LockRequest> requests, Function<List<LockRequest>, T> renewal) {
        long now = System.nanoTime();
        long firstStart = now;
        List<OwnerToken> first = new ArrayList<>();
        List<LockRequest> repeated = new ArrayList<>();
        for (LockRequest request : requests) {
            Optional<Long> earlier = Optional.ofNullable(startNanos.putIfAbsent(request.owner(), now));
            if (earlier.isEmpty()) {
                first.add(request.owner());
            } else if (now - earlier.get() >= OVERDUE_NANOS) {
                repeated.add(request);
                firstStart = earlier.get();
            }
        }
        try {
            if (repeated.isEmpty()) {
                return renewal.apply(requests);
            }
            Deadline deadline = Deadline.in(Renewals.timeLimit(requests));
            executor.reportOverdue(firstStart);
            beforeRepetition.accept(repeated, deadline);
            if (repeated.stream().noneMatch(request -> startNanos.containsKey(request.owner()))) {
                throw new LockBackendException(
                        Outcome.NOT_APPLIED, "the renewal was not repeated, because the first one has just ended");
            }
            return renewal.apply(Renewals.until(deadline, requests));
        } finally {
            first.forEach(startNanos::remove);
        }
    }
}
