// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.queue.Queues;
import io.polylock.jdbc.internal.queue.RowTurns;
import io.polylock.jdbc.internal.queue.StatementQueue;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** Keeps locks in a table of any supported database. The mode of a request selects its statement. Thread-safe. */
public final class SqlBackend implements LockBackend {

    private static final Duration DETECTION_TIME_LIMIT = Duration.ofSeconds(10);

    private final LockBackend front;
    private final Runnable closeConnections;
    private final DatabaseSelection database;
    private final OperationExecutor executor;
    private final StatementQueue<Acquisition> acquires;
    private final StatementQueue<ReleaseResult> releases;

    private final IdleRowCleanup cleanup;
    private final SqlRenewals renewals;
    private final List<BackendFeature> features = new ArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Sends nothing yet.
     *
     * @param front the public backend that passes its requests to this one
     */
    public SqlBackend(LockBackend front, Target target, TableSettings settings) {
        this.front = front;
        this.closeConnections = target.connections().onClose();
        this.database = new DatabaseSelection(target, settings);
        this.executor = database.executor();
        Queues queues = Queues.of(executor, database);
        this.acquires = queues.acquires(
                (connection, request) -> database.leasesOf(request).acquire(connection, request),
                (connection, batch) -> database.leasesOf(batch.get(0)).acquireAll(connection, batch));
        this.releases = queues.releases(
                (connection, request) -> database.leasesOf(request).release(connection, request),
                (connection, batch) -> database.leasesOf(batch.get(0)).releaseAll(connection, batch));
        // has turns of its own, because the readers of a busy lock would keep it waiting
        RowTurns<Boolean> holdBacks = queues.unreservedTurns((connection, request) -> {
            database.get().readers().holdBack(connection, request);
            return true;
        });
        this.cleanup = new IdleRowCleanup(() -> database.get().deletion(), executor, settings.retention());
        this.renewals = new SqlRenewals(database, queues);
        features.add(renewals);
        features.add(new Features());
        features.add(ReadLeases.of(front, request -> holdBacks.run(request, Deadline.in(request.answerWithin()))));
        features.add(new SqlInspection(executor, () -> database.get().holders()));
        if (target.connections().canListen()) {
            features.add(new SqlSignals(database));
        }
    }

    /** Creates the table if there is none. */
    public void createTable() {
        database.await(Deadline.in(DETECTION_TIME_LIMIT)).tableCreation().run();
    }

    /** Deletes the rows of locks that were unused for this time, and returns their number. */
    public long deleteIdleRows(Duration retention) {
        return cleanup.run(retention);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        UnaryOperator<Acquisition> answered = acquiring(request);
        return answered.apply(acquires.run(request));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return renewals.renew(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        return released(request, releases.run(request));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            database.close();
            cleanup.runAtClose();
            executor.close();
            closeConnections.run();
        }
    }

    @Override
    public String toString() {
        return database.toString();
    }

    /** To be called before an acquire request is sent. The result takes its answer. */
    private UnaryOperator<Acquisition> acquiring(LockRequest request) {
        Optional<Consumer<Acquisition>> signals =
                database.parts().map(parts -> parts.signals().acquiring(request));
        return answer -> {
            signals.ifPresent(waiting -> waiting.accept(answer));
            cleanup.startIfDue(request.name());
            return answer;
        };
    }

    private Ownership released(LockRequest request, ReleaseResult result) {
        database.get().signals().released(request, result);
        return result.ownership();
    }

    private final class Features implements Fencing, Handover, AsyncRequests {

        @Override
        public LockBackend backend() {
            return front;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            UnaryOperator<Acquisition> answered = acquiring(request);
            return acquires.submit(request).thenApply(answered);
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return releases.submit(request).thenApply(result -> released(request, result));
        }

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return executor.run(
                    Deadline.in(heir.answerWithin()),
                    connection -> database.get().writers().handOver(connection, giver, heir));
        }
    }
}
