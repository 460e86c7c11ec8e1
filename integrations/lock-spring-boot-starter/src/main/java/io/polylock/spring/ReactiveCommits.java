// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import org.springframework.transaction.TransactionExecution;

/**
 * The open reactive transactions of the process that may write. Their commit continues after a cancellation, and Spring does not tell
 * to which subscriber they belong. Thread-safe.
 */
final class ReactiveCommits {

    enum Phase {
        RUNNING,
        COMPLETING
    }

    private record Open(long number, Phase phase) {}

    /** Weak, because Spring does not report the end after a callback has failed. */
    private static final Map<Object, Open> OPEN = new WeakHashMap<>();

    private static long begun;

    private ReactiveCommits() {}

    static synchronized void begun(Object transaction) {
        OPEN.put(transaction, new Open(begun++, Phase.RUNNING));
    }

    static synchronized void completing(Object transaction) {
        OPEN.computeIfPresent(transaction, (same, open) -> new Open(open.number(), Phase.COMPLETING));
    }

    static synchronized void ended(Object transaction) {
        OPEN.remove(transaction);
    }

    /** Returns the number of the next transaction. */
    static synchronized long next() {
        return begun;
    }

    /** Returns the phases of the open transactions with a number in this range. */
    static synchronized List<Phase> phasesOf(long first, long end) {
        return OPEN.entrySet().stream()
                .filter(each ->
                        each.getValue().number() >= first && each.getValue().number() < end)
                .filter(each -> !((TransactionExecution) each.getKey()).isCompleted())
                .map(each -> each.getValue().phase())
                .toList();
    }
}
