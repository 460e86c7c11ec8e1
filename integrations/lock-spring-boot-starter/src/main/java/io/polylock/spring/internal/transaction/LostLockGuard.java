// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import io.polylock.spring.Locked;
import io.polylock.spring.internal.call.ThreadLeases;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;

/** Rolls a transaction back if its thread has lost the lock of a {@link Locked} method. */
final class LostLockGuard {

    private LostLockGuard() {}

    static void beforeCommit(TransactionExecution transaction) {
        requireHeld(transaction);
        // JPA writes its changes within the commit. That may take long, so it is done before the last check.
        if (ThreadLeases.holdsLocks()
                && SpringTransactions.HAS_JPA
                && transaction instanceof TransactionStatus status
                && !status.isReadOnly()
                && !status.isRollbackOnly()
                && OpenTransaction.of(transaction)
                        .map(OpenTransaction::ownResources)
                        .filter(EntityManagers::flushAtCommit)
                        .isPresent()) {
            EntityManagers.flushOnce(status::flush);
            requireHeld(transaction);
        }
    }

    private static void requireHeld(TransactionExecution transaction) {
        ThreadLeases.requireHeld();
        OpenTransaction.of(transaction).ifPresent(OpenTransaction::requireHeld);
    }
}
