// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.internal.support.SignalSubscriptions.SignalMark;
import io.polylock.jdbc.internal.connection.ConnectionErrors;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.connection.RowQueues;
import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
import io.polylock.jdbc.internal.table.RowMapper;
import io.polylock.jdbc.internal.table.RunningRenewals;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Acquires, renews and releases readers, each in one statement. If clients wait at the start or the end of a group, a second statement
 * notifies all of them in the background. Thread-safe.
 */
final class PostgresReadLeases implements ReadLeases {

    private static final Duration NOTIFICATION_TIME_LIMIT = Duration.ofSeconds(2);

    /** The TTL that removes a reader. */
    private static final long NO_TTL = 0;

    private final OperationExecutor executor;
    private final ServerCapabilities capabilities;
    private final ConnectionErrors errors;
    private final PostgresReleaseSignals signals;
    private final IdleRowCleanup cleanup;
    private final RunningRenewals renewals;
    private final RowQueues acquires;
    private final RowQueues changes;
    private final NamedStatement acquire;
    private final NamedStatement change;
    private final NamedStatement holdBack;
    private final NamedStatement notifyEach;
    private final Set<LockName> queuedNotifications = ConcurrentHashMap.newKeySet();

    /** The answer of a statement, and whether waiting clients must be signalled after its commit. */
    private record Answer<T>(T value, boolean signals) {}

    PostgresReadLeases(
            ReadSql sql,
            OperationExecutor executor,
            ServerCapabilities capabilities,
            ConnectionErrors errors,
            PostgresReleaseSignals signals,
            IdleRowCleanup cleanup,
            RunningRenewals renewals) {
        this.renewals = renewals;
        this.executor = executor;
        this.capabilities = capabilities;
        this.errors = errors;
        this.signals = signals;
        this.cleanup = cleanup;
        this.acquires = executor.acquireRowQueues(PostgresErrors::isRowLocked);
        this.changes = executor.releaseRowQueues(PostgresErrors::isRowLocked);
        this.acquire = NamedStatement.of(sql.acquire());
        this.change = NamedStatement.of(sql.change());
        this.holdBack = NamedStatement.of(sql.holdBack());
        this.notifyEach = NamedStatement.of(sql.notifyEach());
    }

    @Override
    public Acquisition tryAcquireRead(LockRequest request) {
        Optional<SignalMark> before = signals.position(request.name());
        Optional<Answer<Optional<Acquisition>>> answer = acquires.run(request, (connection, deadline) -> {
            capabilities.checkForReaders(connection);
            return acquire.execute(
                    connection, parameters(request, request.ttlMicros(), deadline), answer(RowReader::acquisition));
        });
        before.ifPresent(signalMark -> signals.answered(request.name(), signalMark));
        cleanup.startIfDue(request.name());
        return signalled(request.name(), answer)
                .orElse(Optional.of(GroupFormat.ASK_AGAIN))
                .orElseThrow(() -> errors.tokensExhausted(request.name().value()));
    }

    @Override
    public Ownership renewRead(LockRequest request) {
        return renewals.run(request, sent -> change(sent, sent.ttlMicros()));
    }

    @Override
    public Ownership releaseRead(LockRequest request) {
        Ownership ownership = change(request, NO_TTL);
        if (ownership == Ownership.ABSENT) { // an earlier release whose answer was lost may have ended the group
            startNotification(request.name());
        }
        return ownership;
    }

    @Override
    public void holdBackReaders(LockRequest request) {
        acquires.run(request, (connection, deadline) -> {
            capabilities.check(connection);
            return holdBack.execute(connection, parameters(request, request.ttlMicros(), deadline), row -> true);
        });
    }

    private Ownership change(LockRequest request, long ttl) {
        Optional<Answer<Ownership>> answer = changes.run(request, (connection, deadline) -> {
            capabilities.check(connection);
            return change.execute(connection, parameters(request, ttl, deadline), answer(RowReader::ownership));
        });
        return signalled(request.name(), answer).orElse(Ownership.ABSENT);
    }

    private <T> Optional<T> signalled(LockName lock, Optional<Answer<T>> answer) {
        if (answer.filter(Answer::signals).isPresent()) {
            startNotification(lock);
        }
        return answer.map(Answer::value);
    }

    /** A notification that has not begun yet serves for several groups, so that they do not pile up. */
    private void startNotification(LockName lock) {
        if (queuedNotifications.add(lock) && !executor.runInBackground(() -> notifyEach(lock))) {
            queuedNotifications.remove(lock);
        }
    }

    private void notifyEach(LockName lock) {
        queuedNotifications.remove(lock);
        executor.run(
                Deadline.in(NOTIFICATION_TIME_LIMIT),
                (connection, deadline) -> capabilities.canNotify()
                        && notifyEach
                                .execute(
                                        connection,
                                        Map.of("name", lock.value(), "lockTimeout", LockSql.lockTimeout(deadline)),
                                        row -> true)
                                .isPresent());
    }

    private static <T> RowMapper<Answer<T>> answer(RowMapper<T> value) {
        return row -> new Answer<>(value.read(row), row.getBoolean("signals"));
    }

    private static Map<String, Object> parameters(LockRequest request, long ttl, Deadline deadline) {
        return Map.of(
                "name", request.name().value(),
                "owner", request.owner().value(),
                "ttl", ttl,
                "lockTimeout", LockSql.lockTimeout(deadline));
    }
}
