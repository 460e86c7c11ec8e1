// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.internal.support.SignalSubscriptions.SignalMark;
import io.polylock.jdbc.internal.connection.ConnectionSource;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.connection.StatementQueue;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.RunningRenewals;
import io.polylock.jdbc.internal.table.TableBackend;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/** Keeps locks in a table of PostgreSQL. Thread-safe. */
public final class PostgresBackend implements TableBackend {

    private final LockTable table;
    private final PostgresErrors errors;
    private final OperationExecutor executor;
    private final LeaseOperations leases;
    private final StatementQueue<Acquisition> acquireQueue;
    private final StatementQueue<ReleaseResult> releaseQueue;
    private final PostgresReleaseSignals signals;
    private final IdleRowCleanup cleanup;
    private final RunningRenewals renewals;
    private final Runnable closeConnections;
    private final String description;
    private final List<BackendFeature> features = new ArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Uses the connections of a source.
     *
     * @param server the description of the server in messages
     */
    public PostgresBackend(ConnectionSource connections, TableSettings settings, String server) {
        this.table = settings.table();
        this.errors = new PostgresErrors(table, server);
        ServerCapabilities capabilities = new ServerCapabilities(table, errors);
        LockSql sql = new LockSql(table);
        this.executor = new OperationExecutor(connections, new PostgresDialect(errors, capabilities, table));
        this.signals = new PostgresReleaseSignals(connections, sql, capabilities, executor, errors);
        this.leases = new LeaseOperations(sql, capabilities, errors);
        this.acquireQueue = executor.acquireQueue((Shared<Acquisition>) leases::acquireAll);
        this.releaseQueue = executor.releaseQueue((Shared<ReleaseResult>) (connection, requests, deadline) ->
                leases.releaseAll(connection, requests, signals.ownWaiterId(), deadline));
        this.cleanup = new IdleRowCleanup(new IdleRowDeletion(sql), executor, settings.retention());
        this.renewals = new RunningRenewals(executor, (repeated, deadline) -> {});
        this.closeConnections = connections.onClose();
        this.description = server + ", table " + table;
        features.add(new FencedHandover());
        features.add(new PostgresReadLeases(
                new ReadSql(table), executor, capabilities, errors.general(), signals, cleanup, renewals));
        BatchRenewal batches = new PostgresBatchRenewal(sql, executor, capabilities, errors);
        features.add((BatchRenewal) requests -> renewals.runAll(requests, batches::renewAll));
        features.add(new PostgresInspection(sql, executor, capabilities, signals::ownWaiterId));
        if (connections.canListen()) {
            features.add(signals);
        }
    }

    @Override
    public void createTable() {
        new TableCreation(table, executor, errors).run();
    }

    @Override
    public long deleteIdleRows(Duration retention) {
        return cleanup.run(retention);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        Optional<SignalMark> before = signals.position(request.name());
        return answered(request, before, acquireQueue.run(request, acquireAlone(request)));
    }

    @Override
    public CompletionStage<Acquisition> tryAcquireAsync(LockRequest request) {
        Optional<SignalMark> before = signals.position(request.name());
        return acquireQueue
                .submit(request, acquireAlone(request))
                .thenApply(answer -> answered(request, before, answer));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return renewals.run(
                request,
                sent -> executor.run(
                        Deadline.in(sent.answerWithin()),
                        (connection, deadline) -> leases.renew(connection, sent, deadline)));
    }

    @Override
    public Ownership release(LockRequest request) {
        return released(request, releaseQueue.run(request, releaseAlone(request)));
    }

    @Override
    public CompletionStage<Ownership> releaseAsync(LockRequest request) {
        return releaseQueue.submit(request, releaseAlone(request)).thenApply(result -> released(request, result));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            signals.close();
            cleanup.runAtClose();
            executor.close();
            closeConnections.run();
        }
    }

    @Override
    public String toString() {
        return description;
    }

    private OperationExecutor.Operation<Acquisition> acquireAlone(LockRequest request) {
        return (connection, deadline) -> leases.acquire(connection, request, deadline);
    }

    private Acquisition answered(LockRequest request, Optional<SignalMark> before, Acquisition answer) {
        before.ifPresent(signalMark -> signals.answered(request.name(), signalMark, answer));
        cleanup.startIfDue(request.name());
        return answer;
    }

    private OperationExecutor.Operation<ReleaseResult> releaseAlone(LockRequest request) {
        return (connection, deadline) -> leases.release(connection, request, signals.ownWaiterId(), deadline);
    }

    private Ownership released(LockRequest request, ReleaseResult result) {
        signals.released(request.name(), result);
        return result.ownership();
    }

    private interface Shared<R> extends StatementQueue.SharedStatement<R> {

        @Override
        default boolean hasWaitedForRow(SQLException failure) {
            return PostgresErrors.isRowLocked(failure);
        }
    }

    private final class FencedHandover implements Fencing, Handover {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return executor.run(
                    Deadline.in(heir.answerWithin()),
                    (connection, deadline) -> leases.handOver(connection, giver, heir, deadline));
        }
    }
}
