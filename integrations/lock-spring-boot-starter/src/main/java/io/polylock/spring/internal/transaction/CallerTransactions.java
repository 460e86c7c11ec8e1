// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import io.polylock.spring.ReleaseAfter;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.call.Transactions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Decides which transaction of the caller keeps the locks of a blocking call: the outermost one in which the method can write. */
final class CallerTransactions implements Transactions.Caller {

    private static final String CAUSE = "it can write in a transaction of its caller whose end the starter cannot see";
    private static final String REMEDY =
            "declare each transaction manager as a bean, or put the same @Locked on the method that begins the transaction";

    private final LockedCall call;
    private final Set<Object> resources = SpringTransactions.synchronizedResources();
    private final boolean hadUnknownEndAtStart = SpringTransactions.hasAnything() && hasUnknownEnd();
    private final Optional<OpenTransaction> broker = OpenTransaction.onBroker();
    private final int transactionsAtStart = transactionsWithinBroker();

    // Volatile, because other advice may run the method on another thread.
    private volatile boolean suspendedByMethod;
    private volatile boolean methodHasTransaction;
    private volatile Runnable checkEntities = () -> {};

    CallerTransactions(LockedCall call) {
        this.call = call;
    }

    private static boolean hasUnknownEnd() {
        List<OpenTransaction> writable = OpenTransaction.writable();
        if (!writable.isEmpty() && writable.getFirst().isReported()) {
            return writable.getFirst().isWithinUnknownTransaction();
        }
        TransactionScope scope = SpringTransactions.scope();
        // Spring commits the writes of callbacks after the last one. Only a bean shows which connection that is.
        boolean hasLateWrites = scope.kind() == TransactionScope.Kind.TRANSACTION
                && scope.hasCallbacks()
                && SpringTransactions.jdbcConnections().findAny().isPresent();
        return hasLateWrites || (writable.stream().allMatch(OpenTransaction::isFinishing) && scope.hasOuterResources());
    }

    @Override
    public void beforeMethod() {
        Set<Object> ofMethod = SpringTransactions.synchronizedResources();
        suspendedByMethod = !resources.isEmpty() && Collections.disjoint(resources, ofMethod);
        methodHasTransaction = TransactionSynchronizationManager.isActualTransactionActive();
        if (call.method().releaseAfter() == ReleaseAfter.OWN_TRANSACTION) {
            TransactionScope.checkOwnTransaction(call, resources, ofMethod);
        } else if (hadUnknownEndAtStart && !suspendedByMethod) {
            call.reportEarlyRelease(CAUSE, REMEDY);
        }
        if (SpringTransactions.scopeKind() == TransactionScope.Kind.TRANSACTION
                && OpenTransaction.writable().isEmpty()) {
            OpenTransaction.ofCurrentScope(); // The method may have joined a transaction that Spring has not begun.
        }
        if (SpringTransactions.HAS_JPA) {
            checkEntities = EntityManagers.watchOutsideTransaction(call);
        }
    }

    @Override
    public void afterMethod() {
        checkEntities.run();
    }

    @Override
    public void share(HeldLocks locks) {
        OpenTransaction.writable().forEach(transaction -> transaction.share(locks));
    }

    @Override
    public boolean keep(HeldLocks locks) {
        if (call.method().releaseAfter() == ReleaseAfter.OWN_TRANSACTION
                || (broker.isEmpty() && !SpringTransactions.hasAnything())) {
            return false;
        }
        List<OpenTransaction> writable = new ArrayList<>(OpenTransaction.writable());
        // Only the innermost read-only transaction keeps locks, for the sake of its later queries.
        writable.subList(0, Math.max(0, writable.size() - 1)).removeIf(OpenTransaction::isReadOnly);
        writable.removeIf(CallerTransactions::tryToSettle);
        boolean hasScope = TransactionSynchronizationManager.isSynchronizationActive();
        if (writable.isEmpty() && broker.isPresent() && resources.isEmpty()) {
            // Without a transaction of its own, the messages of the method may be what the lock protects.
            writable = transactionsWithinBroker() == transactionsAtStart ? List.of(broker.get()) : List.of();
        } else if (writable.isEmpty() && hasScope && mayWriteAtTheEndOfScope()) {
            writable = List.of(OpenTransaction.ofCurrentScope());
        }
        if (writable.isEmpty()) {
            return false;
        }
        writable.getFirst().keep(locks);
        writable.forEach(transaction -> transaction.use(locks));
        if (!writable.getFirst().isReported() && !suspendedByMethod && hasUnknownEnd()) {
            call.warnOfEarlyRelease(CAUSE, REMEDY);
        }
        return true;
    }

    /** A finished transaction need not keep the locks of its listeners, unless a further callback completes another resource. */
    private static boolean tryToSettle(OpenTransaction transaction) {
        if (!transaction.isReported() || !transaction.isFinishing() || transaction.hasFurtherResources()) {
            return false;
        }
        transaction.commitLateWrites();
        return true;
    }

    private int transactionsWithinBroker() {
        return broker.map(OpenTransaction::innerTransactions).orElse(0);
    }

    private boolean mayWriteAtTheEndOfScope() {
        return TransactionSynchronizationManager.isActualTransactionActive()
                || (!methodHasTransaction && SpringTransactions.scope().hasCallbacks());
    }
}
