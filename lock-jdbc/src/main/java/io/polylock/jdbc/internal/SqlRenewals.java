// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.queue.Queues;
import io.polylock.jdbc.internal.queue.SingleRowStatements;
import io.polylock.jdbc.internal.table.BatchStatements;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Renews leases, and notices a renewal that repeats one whose answer is overdue. The server may have been replaced, and the first renewal
 * would tell that only at the end of its long timeout. Thread-safe.
 */
public final class SqlRenewals implements BatchRenewal {

    private static final long OVERDUE_NANOS = Duration.ofSeconds(1).toNanos();

    private final DatabaseSelection database;
    private final OperationExecutor executor;
    private final SingleRowStatements<Ownership> ofReaders;
    private final Map<OwnerToken, Long> startNanos = new ConcurrentHashMap<>();

    public SqlRenewals(DatabaseSelection database, Queues queues) {
        this.database = database;
        this.executor = database.executor();
        this.ofReaders = queues.renewalStatements(this::renewOn);
    }

    /** Readers take turns, because hundreds of them may renew in one row. The only holder of an exclusive lock waits for nothing. */
    public Ownership renew(LockRequest request) {
        Deadline deadline = Deadline.in(request.answerWithin());
        Supplier<Ownership> renewal = () -> request.isRead()
                ? ofReaders.run(request, deadline)
                : executor.runRenewal(deadline, connection -> renewOn(connection, request));
        return watching(List.of(request), deadline, renewal);
    }

    private Ownership renewOn(TimedConnection connection, LockRequest request) throws SQLException {
        return database.leasesOf(request).renew(connection, request);
    }

    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        return byMode(requests, this::renewBatch);
    }

    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests) {
        return byMode(requests, (batch, deadline) -> batches(deadline).probeAll(batch, deadline));
    }

    /** Gives the leases of each mode a batch of their own, one after the other, within the shortest timeout of all. */
    private static List<RenewResult> byMode(
            List<LockRequest> requests, BiFunction<List<LockRequest>, Deadline, List<RenewResult>> send) {
        Deadline deadline = Deadline.in(requests.stream()
                .map(LockRequest::answerWithin)
                .min(Comparator.naturalOrder())
                .orElse(Duration.ZERO));
        Map<LockMode, Iterator<RenewResult>> results = new EnumMap<>(LockMode.class);
        requests.stream()
                .collect(Collectors.groupingBy(LockRequest::mode))
                .forEach((mode, batch) ->
                        results.put(mode, send.apply(batch, deadline).iterator()));
        return requests.stream()
                .map(request ->
                        Objects.requireNonNull(results.get(request.mode())).next())
                .toList();
    }

    private List<RenewResult> renewBatch(List<LockRequest> batch, Deadline deadline) {
        try {
            return watching(batch, deadline, () -> batches(deadline).renewAll(batch, deadline));
        } catch (LockBackendException e) {
            return BatchStatements.allFailed(batch, e);
        }
    }

    private <T> T watching(List<LockRequest> requests, Deadline deadline, Supplier<T> renewal) {
        long now = executor.threads().clock().nanoTime();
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
            if (!repeated.isEmpty()) {
                executor.reportOverdue(firstStart);
                batches(deadline).beforeRepetition(repeated, deadline);
                if (repeated.stream().noneMatch(request -> startNanos.containsKey(request.owner()))) {
                    throw new LockBackendException(
                            Outcome.NOT_APPLIED, "the renewal was not repeated, because the first one has just ended");
                }
            }
            return renewal.get();
        } finally {
            first.forEach(startNanos::remove);
        }
    }

    private BatchStatements batches(Deadline deadline) {
        return database.await(deadline).batches();
    }
}
