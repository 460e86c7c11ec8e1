// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.internal.support.Retention;
import io.polylock.jdbc.internal.connection.ConnectionSource;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.connection.RowTurns;
import io.polylock.jdbc.internal.connection.StatementQueue;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** Keeps locks in a table of a known database. The mode of a request selects its statement. Thread-safe. */
public final class SqlBackend implements TableBackend {

    private final DatabaseParts database;
    private final ConnectionSource connections;
    private final OperationExecutor executor;
    private final StatementQueue<Acquisition> acquires;
    private final StatementQueue<ReleaseResult> releases;
    private final RowTurns<Ownership> readRenewals;
    private final RowTurns<Boolean> holdBacks;
    private final IdleRowCleanup cleanup;
    private final RunningRenewals renewals;
    private final List<BackendFeature> features = new ArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /** Sends nothing yet. */
    public SqlBackend(DatabaseParts database, ConnectionSource connections, Retention retention) {
        this.database = database;
        this.connections = connections;
        this.executor = database.executor();
        this.acquires = executor.acquireQueue((connection, requests, deadline) ->
                database.leasesOf(requests.get(0)).acquireAll(connection, requests, deadline));
        this.releases = executor.releaseQueue((connection, requests, deadline) ->
                database.leasesOf(requests.get(0)).releaseAll(connection, requests, deadline));
        this.readRenewals = executor.renewalTurns();
        this.holdBacks = executor.unreservedTurns();
        this.cleanup = new IdleRowCleanup(database.deletion(), executor, retention);
        this.renewals = new RunningRenewals(executor, database.beforeRepetition());
        Collections.addAll(features, new Features(), database.inspection());
        if (connections.canListen()) {
            features.add(database.signals());
        }
    }

    @Override
    public void createTable() {
        database.tableCreation().run();
    }

    @Override
    public long deleteIdleRows(Duration retention) {
        return cleanup.run(retention);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        Consumer<Acquisition> signals = database.signals().acquiring(request);
        return answered(request, signals, acquires.run(request, acquireAlone(request)));
    }

    @Override
    public CompletionStage<Acquisition> tryAcquireAsync(LockRequest request) {
        Consumer<Acquisition> signals = database.signals().acquiring(request);
        return acquires.submit(request, acquireAlone(request)).thenApply(answer -> answered(request, signals, answer));
    }

    /** Readers take turns, because hundreds of them may renew in one row. The only holder of an exclusive lock waits for nothing. */
    @Override
    public Ownership renew(LockRequest request) {
        return renewals.run(request, sent -> {
            OperationExecutor.Operation<Ownership> renewal =
                    (connection, deadline) -> database.leasesOf(sent).renew(connection, sent, deadline);
            return sent.isRead()
                    ? readRenewals.run(sent, renewal)
                    : executor.run(Deadline.in(sent.answerWithin()), renewal);
        });
    }

    @Override
    public Ownership release(LockRequest request) {
        return released(request, releases.run(request, releaseAlone(request)));
    }

    @Override
    public CompletionStage<Ownership> releaseAsync(LockRequest request) {
        return releases.submit(request, releaseAlone(request)).thenApply(result -> released(request, result));
    }

    /** Has turns of its own, because the readers of a busy lock would keep it waiting. */
    @Override
    public void holdBackReaders(LockRequest request) {
        holdBacks.run(request, (connection, deadline) -> {
            database.readers().holdBack(connection, request, deadline);
            return true;
        });
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            database.signals().close();
            cleanup.runAtClose();
            executor.close();
            connections.onClose().run();
        }
    }

    @Override
    public String toString() {
        return database.description();
    }

    private OperationExecutor.Operation<Acquisition> acquireAlone(LockRequest request) {
        return (connection, deadline) -> database.leasesOf(request).acquire(connection, request, deadline);
    }

    private Acquisition answered(LockRequest request, Consumer<Acquisition> signals, Acquisition answer) {
        signals.accept(answer);
        cleanup.startIfDue(request.name());
        return answer;
    }

    private OperationExecutor.Operation<ReleaseResult> releaseAlone(LockRequest request) {
        return (connection, deadline) -> database.leasesOf(request).release(connection, request, deadline);
    }

    private Ownership released(LockRequest request, ReleaseResult result) {
        database.signals().released(request, result);
        return result.ownership();
    }

    private final class Features implements Fencing, Handover, BatchRenewal {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return executor.run(Deadline.in(heir.answerWithin()), (connection, deadline) -> database.writers()
                    .handOver(connection, giver, heir, deadline));
        }

        @Override
        public List<RenewResult> renewAll(List<LockRequest> requests) {
            return renewals.runAll(requests, sent -> Renewals.byMode(sent, database.batches()));
        }
    }
}
