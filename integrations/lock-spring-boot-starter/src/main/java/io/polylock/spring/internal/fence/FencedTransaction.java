// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.fence;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Claim;
import io.polylock.jdbc.Fence;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.transaction.OpenTransaction;
import io.polylock.spring.internal.transaction.Snapshots;
import io.polylock.spring.internal.transaction.SpringTransactions;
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
import java.util.function.Predicate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A JDBC or JPA transaction, and the rows of the fence that it holds. If an outer transaction of the thread holds a row, an inner one
 * would wait for it in vain. It borrows the claim instead, and checks before its commit that the outer one still has it.
 */
final class FencedTransaction implements OpenTransaction.Claims {

    private final FencedDatabase database;
    private final OpenTransaction open;

    /** Without auto-commit, an entity manager of open-in-view brings the snapshot of its earlier queries into the transaction. */
    private final boolean continuesSnapshot =
            SpringTransactions.jpaConnections().anyMatch(FencedTransaction::lacksAutoCommit);

    /** No rollback to a savepoint can undo the claims of these leases. Each call repeats the other ones. */
    private final Set<Lease> claimedAtBegin = new HashSet<>();

    private final Map<String, List<Claim>> claimsByName = new HashMap<>();
    private final Map<Claim, Lease> borrowed = new HashMap<>();
    private final Map<String, Lease> lent = new HashMap<>();
    private boolean hasLentLaterClaim;
    private Optional<RuntimeException> refusal = Optional.empty();

    /** Empty before the begin, after the commit or rollback, and if the dialect of JPA does not show its connection. */
    private Optional<ConnectionHolder> holder = Optional.empty();

    /** Runs before the begin. */
    FencedTransaction(FencedDatabase database, OpenTransaction open) {
        this.database = database;
        this.open = open;
    }

    static Optional<FencedTransaction> of(OpenTransaction open) {
        return open.claims().map(FencedTransaction.class::cast);
    }

    /** Returns the transactions in which code on this thread can write, the outermost first. */
    static List<FencedTransaction> writable() {
        return withConnection(OpenTransaction.writable());
    }

    /** Includes the suspended ones. */
    private List<FencedTransaction> outer() {
        return withConnection(
                OpenTransaction.all().stream().takeWhile(each -> each != open).toList());
    }

    private static List<FencedTransaction> withConnection(List<OpenTransaction> transactions) {
        return transactions.stream()
                .flatMap(each -> of(each).stream())
                .filter(each -> each.holder.isPresent())
                .toList();
    }

    void begin() {
        holder = Optional.ofNullable(
                (ConnectionHolder) TransactionSynchronizationManager.getResource(database.dataSource()));
        List<Lease> leases = FencedCall.leasesOfThread();
        if (leases.isEmpty() || holder.isEmpty()) {
            return;
        }
        if (!isReadOnly()) {
            FencedCall.beforeClaim();
            claim(leases, continuesSnapshot ? database.fence()::claim : database.fence()::claimFirst);
            claimedAtBegin.addAll(leases);
            if (canClaim()) {
                FencedCall.afterClaim(open);
            }
        } else if (outer().stream().allMatch(each -> each.claimsByName.isEmpty())) {
            FencedCall.readWithoutRows();
        }
    }

    /** Claims in a transaction that may have a snapshot. After a failure it cannot commit, even if the caller catches that. */
    void join(LockedCall call, List<Lease> leases) {
        List<Lease> missing =
                leases.stream().filter(lease -> !claimedAtBegin.contains(lease)).toList();
        if (missing.isEmpty() || isReadOnly()) {
            return;
        }
        try {
            claim(missing, database.fence()::claim);
        } catch (RuntimeException e) {
            refusal = Optional.of(e);
            throw e;
        }
        if (isLentByWritableCaller(missing) && Snapshots.isKeptBy(connection())) {
            call.reportStaleData(
                    "its caller has two transactions in one database, and the fence checks the snapshot of the outer one only",
                    "put all @Locked annotations on the method that begins the inner transaction");
        }
    }

    /** A suspended transaction does not count, because it has held its rows since before this one began. */
    private boolean isLentByWritableCaller(List<Lease> leases) {
        return writable().stream()
                .filter(each -> each != this)
                .anyMatch(each -> leases.stream().map(Lease::lockName).anyMatch(each.lent::containsKey));
    }

    private interface ClaimMethod {
        Claim make(Connection connection, Duration wait, List<Lease> leases);
    }

    private void claim(List<Lease> leases, ClaimMethod method) {
        if (!canClaim()) {
            FencedCall.warn(
                    "its database is not PostgreSQL, MySQL or MariaDB",
                    "compare the fencing token in each write there");
            return;
        }
        List<Lease> own = new ArrayList<>(leases);
        Map<Claim, Boolean> answers = new HashMap<>();
        Predicate<Claim> covers = claim -> answers.computeIfAbsent(claim, first -> claim.covers(connection()));
        outer().forEach(lender -> own.removeIf(lease -> tryToBorrow(lender, lease, covers)));
        Claim claim = method.make(connection(), FencedCall.remainingWait(), own);
        own.forEach(lease -> claimsByName
                .computeIfAbsent(lease.lockName(), first -> new ArrayList<>())
                .add(claim));
    }

    private boolean tryToBorrow(FencedTransaction lender, Lease lease, Predicate<Claim> covers) {
        Optional<Claim> found = lender.claimsByName.getOrDefault(lease.lockName(), List.of()).stream()
                .filter(covers)
                .findFirst();
        found.ifPresent(claim -> {
            borrowed.put(claim, lease);
            lender.lent.put(lease.lockName(), lease);
            lender.hasLentLaterClaim |= !lender.claimedAtBegin.contains(lease);
        });
        return found.isPresent();
    }

    boolean canClaim() {
        try {
            return !isReadOnly() && Fence.supports(connection());
        } catch (SQLException e) {
            return true; // The claim reports the failure.
        }
    }

    /** Throws if a claim was refused, or if the database has ended a transaction that held a row for this one. */
    void requireClaims() {
        if (refusal.isPresent()) {
            throw refusal.get();
        }
        borrowed.forEach((claim, lease) -> {
            if (!claim.covers(connection())) {
                // Spring would not roll back after a TransactionException.
                throw new LockBackendException(
                        Outcome.NOT_APPLIED,
                        "the transaction is rolled back, because the database has ended that of its"
                                + " caller, which held the row of lock '" + lease.lockName()
                                + "' in polylock_fence; retry the call");
            }
        });
    }

    /** The rows are free now. Callbacks can still write on the connection, but the fence does not cover that. */
    @Override
    public void completed() {
        holder = Optional.empty();
    }

    /** Repeats the claims under which inner transactions have committed, if a rollback may have undone them. */
    @Override
    public void ended(int status) {
        if (status != TransactionSynchronization.STATUS_COMMITTED || hasLentLaterClaim) {
            database.claimAndCommit(lent.values().stream().filter(Lease::isHeld).toList());
        }
    }

    static boolean lacksAutoCommit(Connection connection) {
        try {
            return !connection.getAutoCommit();
        } catch (SQLException e) {
            return false; // Nothing can write on this connection.
        }
    }

    boolean isReadOnly() {
        return open.isReadOnly();
    }

    boolean uses(Connection connection) {
        return connection().equals(connection);
    }

    private Connection connection() {
        return holder.orElseThrow().getConnection();
    }
}
