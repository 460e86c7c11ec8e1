// SPDX-License-Identifier: Apache-2.0
package io.polylock;

/**
 * A candidate in the election of a leader, started by {@link DistributedLock#lead(LockAction)}. It stands for election until it or
 * its manager is closed. Thread-safe.
 *
 * <pre>{@code
 * try (Leadership leadership = manager.lock("outbox").lead()) {
 *     System.out.println(leadership.isLeader() ? "this process leads" : "this process waits");
 * }
 * }</pre>
 */
public interface Leadership extends AutoCloseable {

    /**
     * Returns whether this candidate leads now, without a request to the store. A term ends when its lease is lost, when less than
     * a third of the TTL is left because renewals fail, when the task returns, and at {@link #close}.
     */
    boolean isLeader();

    /**
     * Stops standing for election. Interrupts a running task, and waits until it has ended and the lock is released, at most for
     * {@link ManagerOptions#closeGrace()}. If the task still runs then, the renewals end, and the store keeps the lock until the task
     * or the TTL ends. An interrupt ends the wait early and stays set. A call from the task itself does not wait.
     */
    @Override
    void close();
}
