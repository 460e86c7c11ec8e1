// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.Lease;
import io.polylock.spring.internal.call.CallLeases;
import io.polylock.spring.internal.call.ThreadLeases;
import java.util.List;

/**
 * Gives a {@link Locked} method its lease, for example for the fencing token. The lease is released after the call, so the
 * method must not release it.
 */
public final class CurrentLease {

    private CurrentLease() {}

    /**
     * Returns the lease of the innermost {@link Locked} method on this thread.
     *
     * @throws IllegalStateException if there is none, or if the method holds several locks
     */
    public static Lease get() {
        return ThreadLeases.ofInnermostCall().only();
    }

    /**
     * Returns one lease of the innermost {@link Locked} method on this thread, for methods with several locks.
     *
     * @param lockName the full name of the lock, such as {@code accounts/1}
     * @throws IllegalStateException if there is no such method, or if it does not hold this lock
     */
    public static Lease get(String lockName) {
        return ThreadLeases.ofInnermostCall().named(lockName);
    }

    /**
     * Gives the current thread leases, for a unit test that calls a {@link Locked} method without Spring. A manager with the
     * URL {@code memory:test} provides them.
     *
     * @param leases at least one
     * @return the scope, which the same thread must close; that does not release the leases
     * @throws IllegalArgumentException if there is no lease
     */
    public static Scope use(Lease... leases) {
        if (leases.length == 0) {
            throw new IllegalArgumentException("a @Locked method has at least one lease: pass one");
        }
        return ThreadLeases.current().enter(new CallLeases(List.of(leases)))::close;
    }

    /** The time during which a thread has the leases of {@link #use}. */
    public interface Scope extends AutoCloseable {

        /** Gives the thread the leases that it had before. */
        @Override
        void close();
    }
}
