// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import static org.springframework.transaction.support.TransactionSynchronization.STATUS_COMMITTED;
import static org.springframework.transaction.support.TransactionSynchronization.STATUS_ROLLED_BACK;
import static org.springframework.transaction.support.TransactionSynchronization.STATUS_UNKNOWN;

import org.jspecify.annotations.Nullable;
import org.springframework.transaction.ReactiveTransaction;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;

/** Passes the steps of all transactions to {@link OpenTransaction}, {@link ReactiveCommits} and {@link LostLockGuard}. */
public final class TransactionEvents implements TransactionExecutionListener {

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        if (transaction instanceof TransactionStatus && transaction.isNewTransaction()) {
            OpenTransaction.beforeBegin(transaction);
        }
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        if (failure != null) {
            ended(transaction, STATUS_UNKNOWN);
        } else if (transaction instanceof TransactionStatus) {
            OpenTransaction.of(transaction).ifPresent(OpenTransaction::begin);
        }
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        completing(transaction);
        LostLockGuard.beforeCommit(transaction);
    }

    @Override
    public void beforeRollback(TransactionExecution transaction) {
        completing(transaction);
    }

    private static void completing(TransactionExecution transaction) {
        if (transaction instanceof ReactiveTransaction) {
            ReactiveCommits.begun(transaction);
        }
    }

    @Override
    public void afterCommit(TransactionExecution transaction, @Nullable Throwable failure) {
        ended(transaction, failure == null ? STATUS_COMMITTED : STATUS_UNKNOWN);
    }

    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
        ended(transaction, failure == null ? STATUS_ROLLED_BACK : STATUS_UNKNOWN);
    }

    private static void ended(TransactionExecution transaction, int status) {
        if (transaction instanceof ReactiveTransaction) {
            ReactiveCommits.ended(transaction);
        } else {
            OpenTransaction.of(transaction).ifPresent(open -> open.end(status));
        }
    }
}
