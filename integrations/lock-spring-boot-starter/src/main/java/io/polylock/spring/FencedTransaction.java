// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.Lease;
import io.polylock.jdbc.Fence;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.commons.logging.LogFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A JDBC or JPA transaction, and the rows of the fence that it holds. If an outer transaction of the thread holds a row, an inner one
 * would wait for it in vain. It borrows the claim instead: the outer one claims again, at the begin and at the commit of the inner one.
 */
final class FencedTransaction {

    private final FencedDatabase database;
    private final OpenTransaction open;

    /** Without auto-commit, an entity manager of open-in-view brings the snapshot of its earlier queries into the transaction. */
    private final boolean continuesSnapshot =
            SpringTransactions.jpaConnections().anyMatch(FencedTransaction::lacksAutoCommit);

    /** A rollback to a savepoint may undo the later claims, so each call repeats those. */
    private final Set<Lease> claimedAtBegin = new HashSet<>();

    private final Set<String> rows = new HashSet<>();
    private final Map<FencedTransaction, Set<Lease>> borrowed = new HashMap<>();
    private final Map<String, Lease> lent = new HashMap<>();
    private Optional<RuntimeException> refusal = Optional.empty();

    /** Empty before the begin, and if the dialect of JPA does not show its connection. */
    private Optional<ConnectionHolder> holder = Optional.empty();

    /** Runs before the begin. */
    FencedTransaction(FencedDatabase database, OpenTransaction open) {
        this.database = database;
        this.open = open;
    }

    /** Returns the transactions in which code on this thread can write, the outermost first. */
    static List<FencedTransaction> writable() {
        return among(OpenTransaction.writable());
    }

    /** Leaves out a finished transaction of JPA, whose connection has auto-commit again. */
    private static List<FencedTransaction> among(List<OpenTransaction> transactions) {
        return transactions.stream()
                .flatMap(each -> each.fenced().stream())
                .filter(each ->
                        each.holder.isPresent() && (each.open.isReadOnly() || lacksAutoCommit(each.connection())))
                .toList();
    }

    /** Includes the suspended ones. */
    private List<FencedTransaction> outer() {
        return among(
                OpenTransaction.all().stream().takeWhile(each -> each != open).toList());
    }

    void begin() {
        holder = Optional.ofNullable(
                (ConnectionHolder) TransactionSynchronizationManager.getResource(database.dataSource()));
        List<Lease> leases = FencedCall.leasesOfThread();
        if (leases.isEmpty() || holder.isEmpty()) {
            return;
        }
        if (!open.isReadOnly()) {
            FencedCall.beforeClaim();
            claim(leases, continuesSnapshot ? database.fence()::claim : database.fence()::claimFirst);
            claimedAtBegin.addAll(leases);
        } else if (outer().stream().allMatch(each -> each.rows.isEmpty())) {
            FencedCall.readWithoutRows();
        }
    }

    /** Claims in a transaction that may have a snapshot. After a failure it cannot commit, even if the caller catches that. */
    void join(LockedCall call, List<Lease> leases) {
        List<Lease> missing =
                leases.stream().filter(lease -> !claimedAtBegin.contains(lease)).toList();
        if (missing.isEmpty() || open.isReadOnly()) {
            return;
        }
        try {
            claim(missing, database.fence()::claim);
        } catch (RuntimeException e) {
            refusal = Optional.of(e);
            throw e;
        }
        if (missing.stream().anyMatch(lease -> !rows.contains(lease.lockName()))
                && isSupported()
                && Snapshots.isKeptBy(connection())) {
            call.reportStaleData(
                    "its caller has two transactions in one database, and the fence checks the snapshot of the outer one only",
                    "put all @Locked annotations on the method that begins the inner transaction");
        }
    }

    private interface Claim {
        void make(Connection connection, Duration wait, List<Lease> leases);
    }

    private void claim(List<Lease> leases, Claim claim) {
        if (!isSupported()) {
            FencedCall.warn(
                    "its database is not PostgreSQL, MySQL or MariaDB",
                    "compare the fencing token in each write there");
            return;
        }
        List<Lease> own = withoutBorrowed(leases);
        claim.make(connection(), FencedCall.remainingWait(), own);
        own.forEach(lease -> rows.add(lease.lockName()));
    }

    boolean canClaim() {
        return !open.isReadOnly() && isSupported();
    }

    private boolean isSupported() {
        try {
            return Fence.supports(connection());
        } catch (SQLException e) {
            return true; // The claim reports the failure.
        }
    }

    private List<Lease> withoutBorrowed(List<Lease> leases) {
        List<Lease> own = new ArrayList<>(leases);
        for (FencedTransaction outer : outer()) {
            Set<Lease> held = own.stream()
                    .filter(lease -> outer.rows.contains(lease.lockName()))
                    .collect(Collectors.toSet());
            if (!held.isEmpty() && outer.isAliveBeside(this)) {
                outer.lend(held);
                borrowed.computeIfAbsent(outer, first -> new HashSet<>()).addAll(held);
                own.removeAll(held);
            }
        }
        return own;
    }

    private boolean isAliveBeside(FencedTransaction inner) {
        try {
            return Fence.isShared(connection(), inner.connection());
        } catch (SQLException e) {
            return false; // PostgreSQL frees the rows of a transaction in which a statement has failed.
        }
    }

    private void lend(Set<Lease> leases) {
        database.fence().claimFirst(connection(), FencedCall.remainingWait(), leases);
        leases.forEach(lease -> lent.put(lease.lockName(), lease));
    }

    /** Throws if a claim was refused, or if the database has ended a transaction that held a row for this one. */
    void requireClaims() {
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        borrowed.forEach(FencedTransaction::lend);
    }

    /** The rows are free from now on. A callback that writes on the connection begins another transaction in the database. */
    void completing() {
        claimedAtBegin.clear();
        rows.clear();
        borrowed.clear();
    }

    /** The rollback has undone the claims under which inner transactions have committed, so that an old snapshot would pass. */
    void rolledBack() {
        List<Lease> leases = lent.values().stream().filter(Lease::isHeld).toList();
        if (leases.isEmpty()) {
            return;
        }
        try (Connection connection = database.dataSource().getConnection()) {
            boolean autoCommit = connection.getAutoCommit();
            connection.setAutoCommit(false);
            try {
                database.fence().claimFirst(connection, Duration.ZERO, leases);
                connection.commit();
            } finally {
                connection.rollback();
                connection.setAutoCommit(autoCommit);
            }
        } catch (SQLException | RuntimeException e) {
            LogFactory.getLog(Locked.class)
                    .warn("The fence has not recorded a REQUIRES_NEW transaction whose caller rolled back", e);
        }
    }

    static boolean lacksAutoCommit(Connection connection) {
        try {
            return !connection.getAutoCommit();
        } catch (SQLException e) {
            return false; // Nothing can write on this connection.
        }
    }

    boolean uses(Connection connection) {
        return connection().equals(connection);
    }

    private Connection connection() {
        return holder.orElseThrow().getConnection();
    }
}
