// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Keeps new worker processes apart from the leases that a server has lost. A manager that has never seen the former server cannot tell
 * the emptied one from a new one, and grants at once. All other managers must exclude each other and keep their leases. Thread-safe.
 */
final class NewManagers {

    private long endOfLostLeasesNanos = System.nanoTime();

    /** Kills a server that will lose its data, unless a worker may not have seen it yet. Returns whether it has done so. */
    synchronized boolean killIfKnown(ServerControl server, List<ProxiedWorker> workers) {
        if (!workers.stream().allMatch(ProxiedWorker::hasHadLease)) {
            return false;
        }
        server.kill().run();
        endOfLostLeasesNanos = System.nanoTime() + SoakClient.TTL.toNanos();
        return true;
    }

    /** Starts a new process when the lost leases have ended or were written back. */
    synchronized void replace(ProxiedWorker worker) throws InterruptedException {
        while (endOfLostLeasesNanos - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, endOfLostLeasesNanos - System.nanoTime());
        }
        worker.replaceWorker();
    }
}
