// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.internal.lease.LeaseRenewer.TimeLimit;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;

/**
 * Leases that may share a request and wait for a thread. A thread takes as many as it can, so that a slow store gets larger requests
 * instead of a longer queue. Thread-safe.
 */
record RenewalQueue(Executor threads, TimeLimit timeLimit, int maxBatch, Queue<ActiveLease> waiting) {

    synchronized void add(List<ActiveLease> leases) {
        waiting.addAll(leases);
    }

    /** Removes the leases of one request. Returns none if earlier threads have taken all. */
    synchronized List<ActiveLease> take() {
        List<ActiveLease> taken = new ArrayList<>();
        while (taken.size() < maxBatch && !waiting.isEmpty()) {
            taken.add(waiting.remove());
        }
        return taken;
    }
}
