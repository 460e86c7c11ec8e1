// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.queue.SingleRowStatements.Call;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Lets requests of one kind share a statement, and with it a round trip and a commit, when they would wait for a connection or no thread
 * waits for them. The shared statement decides only the ordinary cases. Each other request runs alone afterwards, so that a locked row or
 * an error fails no other request. A request that has waited for its {@linkplain SingleRowStatements turn} starts anew unless it is in
 * doubt. Thread-safe.
 *
 * @param <R> the result of a request
 */
public final class StatementQueue<R> {

    /** The owner token, the TTL and the framing of the values. */
    private static final int FIXED_BYTES = 96;

    /**
     * A statement for requests of one mode with different {@linkplain Decision#subject subjects}, whose timeouts are the time that they
     * have left. Returns its decisions by subject. A request without one is undecided.
     */
    public interface SharedStatement<R> {
        Map<String, Decision<R>> run(TimedConnection connection, List<LockRequest> requests) throws SQLException;

        /** Selects the statement by the mode of the requests. */
        static <R> SharedStatement<R> byMode(SharedStatement<R> ofWriters, SharedStatement<R> ofReaders) {
            return (connection, requests) ->
                    (requests.getFirst().isRead() ? ofReaders : ofWriters).run(connection, requests);
        }
    }

    private final RequestQueue<LockRequest, Decision<R>> queue;
    private final SingleRowStatements<R> singles;
    private final RowMarks marks;
    private final Queues queues;
    private final SharedStatement<R> statement;

    StatementQueue(Queues queues, int connections, SingleRowStatements<R> singles, SharedStatement<R> statement) {
        this.queues = queues;
        this.marks = queues.marks();
        this.singles = singles;
        this.statement = statement;

        this.queue = new RequestQueue<>(
                queues.pool(),
                connections,
                this::bytes,
                batch -> batch.stream()
                        .collect(Collectors.groupingBy(
                                request -> request.content().mode()))
                        .values()
                        .forEach(this::runBatch));
    }

    public R run(LockRequest request) {
        Call call = new Call(request, Deadline.in(request.answerWithin()));
        Decision<R> decision = marks.isOrdinary(call.name())
                ? queue.call(request, call.deadline(), first -> runIfRowIsFree(call, first))
                : new Decision.Undecided<>();
        while (true) {
            if (decision instanceof Decision.Answer<R> answer) {
                return answer.result();
            }
            try {
                Optional<R> result = singles.runOrWait(call);
                if (result.isPresent()) {
                    return conclusive(decision, result.get());
                }
            } catch (LockBackendException e) {
                throw failureAfter(decision, e);
            }
            if (mayShare(call, decision)) {
                decision = queue.call(request, call.deadline());
            }
        }
    }

    private void runIfRowIsFree(Call call, BatchedRequest<LockRequest, Decision<R>> request) {
        if (singles.rows().tryEnter(call.name())) {
            request.answered(Decision.of(singles.runEntered(call)));
        }
    }

    /** As {@link #run}, but never blocks. */
    public CompletableFuture<R> submit(LockRequest request) {
        if (queues.executor().threads().isClosed()) {
            return CompletableFuture.failedFuture(queues.errors().backendClosed());
        }
        return submit(new Call(request, Deadline.in(request.answerWithin())), new Decision.Undecided<>());
    }

    private CompletableFuture<R> submit(Call call, Decision<R> earlier) {
        return mayShare(call, earlier)
                ? queue.submit(call.request(), call.deadline()).thenCompose(decision -> submitAfter(call, decision))
                : submitAfter(call, earlier);
    }

    private CompletableFuture<R> submitAfter(Call call, Decision<R> decision) {
        if (decision instanceof Decision.Answer<R> answer) {
            return CompletableFuture.completedFuture(answer.result());
        }
        return singles.submitOrWait(call)
                .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(
                        Futures.withoutWrapper(thrown) instanceof LockBackendException failure
                                ? failureAfter(decision, failure)
                                : thrown))
                .thenCompose(result -> result.isPresent()
                        ? CompletableFuture.completedFuture(conclusive(decision, result.get()))
                        : submit(call, decision));
    }

    private boolean mayShare(Call call, Decision<R> earlier) {
        return earlier instanceof Decision.Undecided && marks.isOrdinary(call.name());
    }

    private void runBatch(List<BatchedRequest<LockRequest, Decision<R>>> batch) {
        try {
            Map<String, Decision<R>> decisions = runShared(batch);
            for (var request : batch) {
                Decision<R> decision =
                        decisions.getOrDefault(Decision.subject(request.content()), new Decision.Undecided<>());
                request.answered(request.isWritten() ? decision : forOther(decision, request.content()));
            }
        } catch (LockBackendException e) {
            boolean wasSent = batch.stream().anyMatch(BatchedRequest::isWritten);
            for (var request : batch) {
                if (wasSent && !(request.isWritten() && e.outcome() == Outcome.UNKNOWN)) {
                    request.answered(new Decision.Undecided<>());
                } else {
                    request.batchFailed(e);
                }
            }
        }
    }

    private Map<String, Decision<R>> runShared(List<BatchedRequest<LockRequest, Decision<R>>> batch) {
        // a statement changes each subject only once
        Map<String, BatchedRequest<LockRequest, Decision<R>>> first = new HashMap<>();
        batch.forEach(request -> first.putIfAbsent(Decision.subject(request.content()), request));
        Set<String> entered = singles.rows()
                .enterShared(batch.stream().map(StatementQueue::name).collect(Collectors.toSet()));
        if (entered.isEmpty()) {
            return Map.of();
        }
        return singles.runAndLeave(entered, BatchedRequest.latestDeadline(batch), connection -> {
            List<LockRequest> claimed = first.values().stream()
                    .filter(request -> entered.contains(name(request)) && request.claim())
                    .map(request -> request.content()
                            .withAnswerWithin(Duration.ofMillis(
                                    Math.max(1, request.deadline().remainingMillis()))))
                    .toList();
            return claimed.isEmpty() ? Map.of() : decide(connection, claimed);
        });
    }

    private Map<String, Decision<R>> decide(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        try {
            Map<String, Decision<R>> decisions = statement.run(connection, requests);
            requests.stream()
                    .filter(request -> !(decisions.get(Decision.subject(request)) instanceof Decision.Answer))
                    .forEach(this::suspect);
            return decisions;
        } catch (SQLException e) {
            if (queues.hasWaitedForRow(e)) {
                requests.forEach(this::suspect);
            }
            throw e;
        }
    }

    private void suspect(LockRequest request) {
        marks.mark(request.name().value(), RowMarks.State.SUSPECT);
    }

    private Decision<R> forOther(Decision<R> decision, LockRequest other) {
        Optional<R> result = decision instanceof Decision.Answer<R> answer
                ? answer.forOthers().apply(other)
                : Optional.empty();
        return result.map(Decision::of).orElseGet(Decision.Undecided::new);
    }

    private R conclusive(Decision<R> decision, R result) {
        if (decision instanceof Decision.InDoubt<R> doubt
                && !doubt.isConclusive().test(result)) {
            throw new LockBackendException(
                    Outcome.UNKNOWN,
                    queues.errors().server() + " gave no answer to a shared statement" + SqlErrors.IN_DOUBT);
        }
        return result;
    }

    /** A repetition that was not applied tells nothing about a statement in doubt. */
    private LockBackendException failureAfter(Decision<R> decision, LockBackendException failure) {
        return decision instanceof Decision.InDoubt && failure.outcome() != Outcome.UNKNOWN
                ? new LockBackendException(Outcome.UNKNOWN, failure.getMessage() + SqlErrors.IN_DOUBT, failure)
                : failure;
    }

    private static String name(BatchedRequest<LockRequest, ?> request) {
        return request.content().name().value();
    }

    /** A release sends the name twice. A request counts as at least its share of a full statement. */
    private int bytes(LockRequest request) {
        int bytes = FIXED_BYTES
                + 2 * request.name().value().getBytes(UTF_8).length
                + request.label().getBytes(UTF_8).length;
        return Math.max(bytes, RequestQueue.MOST_BYTES / queues.dialects().mostSharedRequests() + 1);
    }
}
