// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.BatchedRequest;
import io.polylock.internal.support.Deadline;
import io.polylock.internal.support.RequestQueue;
import io.polylock.spi.LockRequest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Lets requests of one kind share a statement, and with it a round trip and a commit, when they would wait for a connection. The shared
 * statement decides only the ordinary cases. A request that it has neither decided nor changed anything for runs alone afterwards, so
 * that a locked row or an error fails no other request. Thread-safe.
 *
 * @param <R> the result of a request
 */
public final class StatementQueue<R> {

    /** The owner token, the TTL and the framing of the values. */
    private static final int FIXED_BYTES = 96;

    /** A statement for requests with different names. Returns the results that it has decided, by name. */
    public interface SharedStatement<R> {
        Map<String, R> run(Connection connection, Collection<LockRequest> requests, Deadline deadline)
                throws SQLException;
    }

    /** {@link OperationExecutor#run} or {@link OperationExecutor#runOnUnreservedConnection}. */
    interface Runner {
        <T> T run(Deadline deadline, OperationExecutor.Operation<T> operation);
    }

    private final RequestQueue<LockRequest, Optional<R>> queue;
    private final Runner runner;
    private final SharedStatement<R> statement;

    StatementQueue(int connections, RequestQueue.Shared shared, Runner runner, SharedStatement<R> statement) {
        this.runner = runner;
        this.statement = statement;
        this.queue = new RequestQueue<>(connections, shared, StatementQueue::bytes, this::runBatch);
    }

    public R run(LockRequest request, OperationExecutor.Operation<R> alone) {
        Deadline deadline = Deadline.in(request.answerWithin());
        if (!queue.tryEnter()) {
            return queue.add(request, deadline).reply().orElseGet(() -> runner.run(deadline, alone));
        }
        try {
            return runner.run(deadline, alone);
        } finally {
            queue.leave();
        }
    }

    private void runBatch(List<BatchedRequest<LockRequest, Optional<R>>> batch) {
        Map<String, BatchedRequest<LockRequest, Optional<R>>> byName = new HashMap<>();
        for (var request : batch) {
            if (byName.putIfAbsent(request.content().name().value(), request) != null) {
                request.answered(Optional.empty()); // a statement can change a row only once
            }
        }
        try {
            Map<String, R> results = runner.run(
                    BatchedRequest.latestDeadline(batch),
                    (connection, deadline) -> statement.run(connection, claim(byName.values()), deadline));
            byName.forEach((name, request) -> request.answered(Optional.ofNullable(results.get(name))));
        } catch (LockBackendException e) {
            for (var request : byName.values()) {
                if (request.isWritten() && e.outcome() != Outcome.UNKNOWN) {
                    request.answered(Optional.empty());
                } else {
                    request.batchFailed(e);
                }
            }
        }
    }

    private List<LockRequest> claim(Collection<BatchedRequest<LockRequest, Optional<R>>> requests) {
        return requests.stream()
                .filter(BatchedRequest::claim)
                .map(BatchedRequest::content)
                .toList();
    }

    /** A release sends the name twice. */
    private static int bytes(LockRequest request) {
        return FIXED_BYTES
                + 2 * request.name().value().getBytes(UTF_8).length
                + request.label().getBytes(UTF_8).length;
    }
}
