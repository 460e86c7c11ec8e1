// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.fence;

import io.polylock.LeaseLostException;
import io.polylock.spring.internal.transaction.OpenTransaction;
import io.polylock.spring.internal.transaction.TransactionEvents;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;

/** Lets the transactions of one manager claim the rows of the locks that their thread holds. Runs after {@link TransactionEvents}. */
record FenceEvents(AbstractPlatformTransactionManager manager, FencedDatabase database)
        implements TransactionExecutionListener {

    /**
     * The lost lease of each aborted transaction. Spring swallows exceptions of the callback that finds it, so {@link #afterRollback}
     * throws it later.
     */
    private static final Map<TransactionExecution, LeaseLostException> ABORTED =
            Collections.synchronizedMap(new WeakHashMap<>());

    @Override
    public void beforeBegin(TransactionExecution transaction) {
        try {
            FencedCall.beforeBegin();
            if (!transaction.isReadOnly()) {
                FencedCall.refreshUnclaimedEntities(database);
            }
        } catch (RuntimeException | Error refusal) {
            OpenTransaction.of(transaction).ifPresent(open -> open.end(TransactionSynchronization.STATUS_ROLLED_BACK));
            throw refusal;
        }
        OpenTransaction.of(transaction).ifPresent(open -> {
            if (!open.isReadOnly()) {
                // This borrows a connection, so it runs before the transaction holds one.
                database.prepare();
            }
            open.setClaims(new FencedTransaction(database, open, lost -> ABORTED.put(transaction, lost)));
        });
    }

    @Override
    public void afterBegin(TransactionExecution transaction, @Nullable Throwable failure) {
        try {
            // If the begin has failed, there is no such transaction.
            fenced(transaction).ifPresent(FencedTransaction::begin);
        } catch (RuntimeException | Error refusal) {
            abort((DefaultTransactionStatus) transaction, refusal);
            throw refusal;
        }
    }

    /**
     * Rolls back a transaction whose first claim has failed, because Spring would leave it open. Spring does resume the suspended
     * outer transaction. To prevent a second resume, the rollback gets a copy of the status without it.
     */
    private void abort(DefaultTransactionStatus status, Throwable refusal) {
        try {
            manager.rollback(new DefaultTransactionStatus(
                    status.getTransactionName(),
                    status.getTransaction(),
                    /* newTransaction= */ true,
                    status.isNewSynchronization(),
                    status.isNested(),
                    status.isReadOnly(),
                    status.isDebug(),
                    /* suspendedResources= */ null));
        } catch (RuntimeException e) {
            refusal.addSuppressed(e);
        }
        OpenTransaction.of(status).ifPresent(open -> open.end(TransactionSynchronization.STATUS_ROLLED_BACK));
    }

    @Override
    public void beforeCommit(TransactionExecution transaction) {
        fenced(transaction).ifPresent(fenced -> {
            try {
                fenced.requireClaims();
            } finally {
                fenced.completed();
            }
        });
    }

    @Override
    public void beforeRollback(TransactionExecution transaction) {
        fenced(transaction).ifPresent(FencedTransaction::completed);
    }

    /** Reports the loss of the lock in place of the error of the aborted connection. */
    @Override
    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
        LeaseLostException lost = ABORTED.remove(transaction);
        if (lost != null) {
            Optional.ofNullable(failure).ifPresent(lost::addSuppressed);
            // Spring calls no further listener after an exception.
            manager.getTransactionExecutionListeners().stream()
                    .dropWhile(listener -> !equals(listener))
                    .skip(1)
                    .forEach(later -> later.afterRollback(transaction, failure));
            throw lost;
        }
    }

    private static Optional<FencedTransaction> fenced(TransactionExecution transaction) {
        return OpenTransaction.of(transaction).flatMap(FencedTransaction::of);
    }
}
