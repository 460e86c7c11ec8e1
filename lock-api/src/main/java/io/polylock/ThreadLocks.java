// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.UnaryOperator;

/**
 * Distributed locks for code that needs a {@link Lock}. They are reentrant: a thread that holds a lock gets it again, and
 * frees it with its last {@code unlock()}. A thread and a name identify a hold, so {@code unlock()} also works on another
 * {@code Lock} object with the same name. All {@code ThreadLocks} of one manager share their holds. A hold keeps
 * the options with which it began, but one without renewal is extended to the TTL of each nested call, and is never shortened.
 * The lock of a thread that has ended is no longer renewed. Thread-safe.
 *
 * <pre>{@code
 * ThreadLocks locks = ThreadLocks.of(manager);
 * Lock lock = locks.lock("orders/42");
 * lock.lock();
 * try {
 *     System.out.println("order 42 is locked");
 * } finally {
 *     lock.unlock();
 * }
 * }</pre>
 *
 * <p>The methods of the locks follow the contract of {@link Lock}, and they report what can happen only to a distributed
 * lock:
 *
 * <ul>
 *   <li>The methods that lock throw {@link LockBackendException} if the store refuses the request, and {@code tryLock}
 *       also if the store does not answer. {@code lock} tries again until the store answers.
 *   <li>{@code tryLock} with a short time waits for the answer to its first request, up to the timeout of a request.
 *   <li>The last {@code unlock()} throws {@link LeaseLostException} if the lock was lost, after it has ended the hold.
 *   <li>If a thread has lost the lock and acquires it again, that one call fails. {@code tryLock} returns false and ends the hold, so
 *       that there is nothing left to unlock, and {@code lock} throws {@link LeaseLostException}.
 *   <li>A nested call throws {@link LockBackendException} if it must extend the hold, and the store does not answer.
 *   <li>A thread that holds a lock gets {@link IllegalStateException} if it locks it again with another number of permits.
 * </ul>
 */
public interface ThreadLocks {

    /**
     * Creates locks with the default options.
     *
     * @param manager acquires the locks; the caller closes it
     */
    static ThreadLocks of(LockManager manager) {
        return of(manager, UnaryOperator.identity());
    }

    /**
     * Creates locks with options.
     *
     * @param manager acquires the locks; the caller closes it
     * @param options sets the options of each lock, for example {@code lock -> lock.withTtl(ttl)}
     */
    static ThreadLocks of(LockManager manager, UnaryOperator<DistributedLock> options) {
        return Objects.requireNonNull(manager, "manager").threadLocks(options);
    }

    /**
     * Returns a lock. It has no conditions, and equals the other locks of this object that have its name and mode.
     *
     * @param name the name of the lock
     * @throws IllegalArgumentException if the name is invalid
     */
    Lock lock(String name);

    /**
     * Returns the read lock and the write lock of a name. The write lock is the plain {@link #lock}. A thread that writes may also read,
     * and the lock then stays exclusive until both are unlocked. A thread that only reads gets {@link IllegalStateException} from the
     * write lock, because two such threads would wait for each other.
     *
     * @param name the name of the lock
     * @throws IllegalArgumentException if the name is invalid, or if the options have several permits
     * @throws UnsupportedOperationException if the backend has no read leases
     */
    ReadWriteLock readWriteLock(String name);

    /**
     * Returns the lease with which the current thread holds a lock, for its fencing token or before an {@code unlock()}. The lease may be
     * lost, and must not be released directly.
     *
     * @param name the name of the lock
     * @return empty if the thread has nothing to unlock
     */
    Optional<Lease> lease(String name);

    /**
     * Returns whether the current thread holds a lock and has not lost it, as the guard of an {@code unlock()}. Sends no request. After
     * false, the thread need not unlock, and its next call acquires the lock anew.
     *
     * @param name the name of the lock
     */
    boolean isHeldByCurrentThread(String name);
}
