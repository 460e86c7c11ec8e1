// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import java.util.EnumMap;
import java.util.Map;
import java.util.stream.Collectors;

/** Counts the connections of an application's pool that one operation has closed. Thread-safe. */
final class Discards {

    enum Reason {
        BROKEN("because they were broken"),
        IN_TRANSACTION("because they had an open transaction"),
        READ_ONLY("to find the primary");

        private final String text;

        Reason(String text) {
            this.text = text;
        }
    }

    @GuardedBy("this")
    private final Map<Reason, Integer> counts = new EnumMap<>(Reason.class);

    /** Returns the number of connections that were closed for this reason, including this one. */
    synchronized int add(Reason reason) {
        return counts.merge(reason, 1, Integer::sum);
    }

    /** Adds the closed connections to the message of a request that was not applied. */
    synchronized LockBackendException explain(LockBackendException failure) {
        String closed = counts.entrySet().stream()
                .map(count -> "; the backend closed " + count.getValue() + " of the pool's connections "
                        + count.getKey().text)
                .collect(Collectors.joining());
        return closed.isEmpty() || failure.outcome() != Outcome.NOT_APPLIED
                ? failure
                : new LockBackendException(Outcome.NOT_APPLIED, failure.getMessage() + closed, failure);
    }
}
