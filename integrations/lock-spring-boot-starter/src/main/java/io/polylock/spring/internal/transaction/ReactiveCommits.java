// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.springframework.transaction.TransactionExecution;

/** The reactive commits and rollbacks of the process. Spring does not tell to which subscriber they belong. Thread-safe. */
public final class ReactiveCommits {

    /** Weak, because Spring does not report the end after a callback has failed. */
    @GuardedBy("ReactiveCommits.class")
    private static final Set<TransactionExecution> RUNNING = Collections.newSetFromMap(new WeakHashMap<>());

    private ReactiveCommits() {}

    static synchronized void begun(TransactionExecution transaction) {
        RUNNING.add(transaction);
    }

    static synchronized void ended(TransactionExecution transaction) {
        RUNNING.remove(transaction);
    }

    public static synchronized boolean areRunning() {
        return RUNNING.stream().anyMatch(transaction -> !transaction.isCompleted());
    }
}
