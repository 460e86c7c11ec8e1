// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.connection.ConnectionSource;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.connection.StatementQueue;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/** Keeps locks in a table of MySQL or MariaDB. Thread-safe. */
public final class MySqlBackend implements TableBackend {

    private static final Duration CREATION_TIME_LIMIT = Duration.ofSeconds(10);

    private final MySqlTable table;
    private final OperationExecutor executor;
    private final MySqlLeases leases;
    private final StatementQueue<Acquisition> acquireQueue;
    private final StatementQueue<MySqlLeases.Result> releaseQueue;
    private final PolledSignals signals;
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
    public MySqlBackend(ConnectionSource connections, TableSettings settings, String server) {
        MySqlErrors errors = new MySqlErrors(settings.table(), server);
        TimedStatements timed = new TimedStatements(errors.general());
        this.table = new MySqlTable(settings.table(), timed, errors);
        this.executor = new OperationExecutor(connections, new MySqlDialect(errors, table));
        this.leases = new MySqlLeases(table, timed, errors);
        this.signals = new PolledSignals(table, executor, settings.pollInterval());
        SharedWrites shared = new SharedWrites(
                table, timed, signals::interestIn, settings.retention().duration());
        this.acquireQueue = executor.acquireQueue(shared.acquire());
        this.releaseQueue = executor.releaseQueue(shared.release());
        this.cleanup = new IdleRowCleanup(new MySqlRowDeletion(table, timed), executor, settings.retention());
        MySqlBatchRenewal batches = new MySqlBatchRenewal(table, timed, executor, errors.general(), connections.pool());
        this.renewals = new RunningRenewals(executor, batches::requireUnlocked);
        this.closeConnections = connections.onClose();
        this.description = server + ", table " + MySqlTable.shown(settings.table());
        features.add(new FencedHandover());
        features.add(new MySqlReadLeases(leases, executor, signals, cleanup, renewals));
        features.add((BatchRenewal) requests -> renewals.runAll(requests, batches::renewAll));
        features.add(new MySqlInspection(table, timed, executor));
        if (connections.canListen()) {
            features.add(signals);
        }
    }

    @Override
    public void createTable() {
        executor.run(Deadline.in(CREATION_TIME_LIMIT), table::create);
    }

    @Override
    public long deleteIdleRows(Duration retention) {
        return cleanup.run(retention);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return answered(request, acquireQueue.run(request, acquireAlone(request)));
    }

    @Override
    public CompletionStage<Acquisition> tryAcquireAsync(LockRequest request) {
        return acquireQueue.submit(request, acquireAlone(request)).thenApply(answer -> answered(request, answer));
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
        return (connection, deadline) ->
                leases.acquire(connection, request, signals.interestIn(request.name()), deadline);
    }

    private Acquisition answered(LockRequest request, Acquisition answer) {
        signals.answered(request.name(), answer);
        cleanup.startIfDue(request.name());
        return answer;
    }

    private OperationExecutor.Operation<MySqlLeases.Result> releaseAlone(LockRequest request) {
        return (connection, deadline) -> leases.release(connection, request, deadline);
    }

    private Ownership released(LockRequest request, MySqlLeases.Result result) {
        if (result.ownership() == Ownership.HELD) {
            signals.released(request.name(), result.ofOthers());
        }
        return result.ownership();
    }

    private final class FencedHandover implements Fencing, Handover {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            Acquisition answer = executor.run(
                    Deadline.in(heir.answerWithin()),
                    (connection, deadline) -> leases.handOver(connection, giver, heir, deadline));
            signals.answered(heir.name(), answer);
            return answer;
        }
    }
}
