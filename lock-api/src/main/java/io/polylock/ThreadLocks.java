// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import io.polylock.internal.concurrent.Interruptible;
import io.polylock.internal.concurrent.Interrupts;
import io.polylock.internal.integration.ThreadHolds;
import io.polylock.internal.lease.LeaseHandle;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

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
public final class ThreadLocks {

    /** {@code lock()} waits without a limit, but a call of the manager needs one. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(Long.MAX_VALUE);

    private final LockManager manager;
    private final UnaryOperator<DistributedLock> options;

    private final HoldTable holds;

    private ThreadLocks(LockManager manager, UnaryOperator<DistributedLock> options) {
        this.manager = Objects.requireNonNull(manager, "manager");
        this.options = Objects.requireNonNull(options, "options");
        this.holds = manager.threadHolds();
    }

    /**
     * Creates locks with the default options.
     *
     * @param manager acquires the locks; the caller closes it
     */
    public static ThreadLocks of(LockManager manager) {
        return of(manager, UnaryOperator.identity());
    }

    /**
     * Creates locks with options.
     *
     * @param manager acquires the locks; the caller closes it
     * @param options sets the options of each lock, for example {@code lock -> lock.withTtl(ttl)}
     */
    public static ThreadLocks of(LockManager manager, UnaryOperator<DistributedLock> options) {
        return new ThreadLocks(manager, options);
    }

    /**
     * Returns a lock. It has no conditions, and equals the other locks of this object that have its name and mode.
     *
     * @param name the name of the lock
     * @throws IllegalArgumentException if the name is invalid
     */
    public Lock lock(String name) {
        return new ThreadLock(options.apply(manager.lock(name)));
    }

    /**
     * Returns the read lock and the write lock of a name. The write lock is the plain {@link #lock}. A thread that writes may also read,
     * and the lock then stays exclusive until both are unlocked. A thread that only reads gets {@link IllegalStateException} from the
     * write lock, because two such threads would wait for each other.
     *
     * @param name the name of the lock
     * @throws IllegalArgumentException if the name is invalid, or if the options have several permits
     * @throws UnsupportedOperationException if the backend has no read leases
     */
    public ReadWriteLock readWriteLock(String name) {
        DistributedLock lock = options.apply(manager.lock(name));
        return new BothModes(
                new ThreadLock(lock.withMode(LockMode.READ)), new ThreadLock(lock.withMode(LockMode.WRITE)));
    }

    /**
     * Returns the lease with which the current thread holds a lock, for its fencing token or before an {@code unlock()}. The lease may be
     * lost, and must not be released directly.
     *
     * @param name the name of the lock
     * @return empty if the thread has nothing to unlock
     */
    public Optional<Lease> lease(String name) {
        return holds.find(name).map(hold -> hold.lease);
    }

    /**
     * Returns whether the current thread holds a lock and has not lost it, as the guard of an {@code unlock()}. Sends no request. After
     * false, the thread need not unlock, and its next call acquires the lock anew.
     *
     * @param name the name of the lock
     */
    public boolean isHeldByCurrentThread(String name) {
        return holds.find(name).filter(ReentrantHold::checkHeld).isPresent();
    }

    private record BothModes(Lock readLock, Lock writeLock) implements ReadWriteLock {}

    /** Repeats a call that an interrupt has ended, and keeps the interrupt flag of the thread. */
    private static <T> T uninterruptibly(Interruptible<T> call) {
        Optional<T> result = Optional.empty();
        while (result.isEmpty()) {
            result = Interrupts.defer(call);
        }
        return result.get();
    }

    private final class ThreadLock implements Lock {

        private final DistributedLock lock;

        ThreadLock(DistributedLock lock) {
            this.lock = lock;
        }

        @Override
        public void lock() {
            boolean unused = uninterruptibly(() -> {
                lockInterruptibly();
                return true;
            });
        }

        @Override
        public void lockInterruptibly() throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted before the request for " + lock);
            }
            Optional<ReentrantHold> hold = holdToEnter();
            if (hold.isEmpty()) {
                start(lock.acquire(LONGEST_WAIT));
            } else if (!enterAgain(hold.get())) {
                throw hold.get().lease.loss();
            }
        }

        @Override
        public boolean tryLock() {
            return holdToEnter().map(this::enterAgainOrEnd).orElseGet(() -> {
                Optional<Lease> lease = uninterruptibly(lock::tryAcquire);
                lease.ifPresent(this::start);
                return lease.isPresent();
            });
        }

        @Override
        public boolean tryLock(long time, TimeUnit unit) throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted before the request for " + lock);
            }
            Optional<ReentrantHold> hold = holdToEnter();
            if (hold.isPresent()) {
                return enterAgainOrEnd(hold.get());
            }
            try {
                start(lock.acquireWithFullFirstAttempt(Duration.ofNanos(Math.max(0, unit.toNanos(time)))));
                return true;
            } catch (LockTimeoutException e) {
                return false;
            }
        }

        /** Ends a hold that was lost, because callers do not unlock a lock after a failed {@code tryLock}. */
        private boolean enterAgainOrEnd(ReentrantHold hold) {
            if (enterAgain(hold)) {
                return true;
            }
            holds.remove(hold);
            hold.abandon();
            return false;
        }

        /** Returns false if the hold is lost. */
        private boolean enterAgain(ReentrantHold hold) {
            if (hold.hasFixedEnd()) {
                lock.prolong(hold.lease);
                hold.prolonged();
            }
            if (!hold.checkHeld()) {
                return false;
            }
            hold.enter(mode());
            return true;
        }

        @Override
        public void unlock() {
            ReentrantHold hold = holds.find(lock.name())
                    .filter(held -> held.isEntered(mode()))
                    .orElseThrow(() -> new IllegalMonitorStateException("this thread does not hold " + lock));
            if (hold.exit(mode())) {
                holds.remove(hold);
                hold.end();
            }
        }

        @Override
        public Condition newCondition() {
            throw new UnsupportedOperationException("a distributed lock has no conditions");
        }

        /** Refuses a hold with other permits, because one of several permits would pass for an exclusive lock. */
        private Optional<ReentrantHold> holdToEnter() {
            Optional<ReentrantHold> hold = holds.toEnter(lock.name());
            hold.ifPresent(held -> requireUsable(held.lease, held.permits));
            return hold.or(
                    () -> ThreadHolds.OF_ANNOTATIONS.find(manager, lock.name()).map(this::share));
        }

        /** A lost lease gets no hold that the thread would have to end. */
        private ReentrantHold share(ThreadHolds.Offer offer) {
            requireUsable(offer.lease(), offer.permits());
            LeaseHandle lease = (LeaseHandle) offer.lease();
            return lease.isHeld()
                    ? holds.add(
                            new ReentrantHold(
                                    lease, offer.permits(), offer.sharing().get()),
                            manager)
                    : new ReentrantHold(lease, offer.permits(), () -> {});
        }

        private void requireUsable(Lease lease, int permits) {
            if (permits != lock.options().permits()) {
                throw new IllegalStateException("this thread holds " + lock + " with permits = " + permits
                        + ", and cannot lock it again with permits = "
                        + lock.options().permits() + "; use the same number, or another name");
            }
            if (lease.mode() == LockMode.READ && mode() == LockMode.WRITE) {
                throw new IllegalStateException("this thread reads under " + lock
                        + ", and would wait for itself as a writer; unlock the read lock first");
            }
        }

        private LockMode mode() {
            return lock.options().mode();
        }

        private void start(Lease lease) {
            LeaseHandle handle = (LeaseHandle) lease;
            handle.bindTo(Thread.currentThread());
            holds.add(new ReentrantHold(handle, lock.options().permits(), handle::close), manager)
                    .enter(mode());
            holds.forgetAfterLoss(handle);
        }

        private ThreadLocks source() {
            return ThreadLocks.this;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof ThreadLock same
                    && same.source() == source()
                    && same.mode() == mode()
                    && same.lock.name().equals(lock.name());
        }

        @Override
        public int hashCode() {
            return lock.name().hashCode();
        }

        @Override
        public String toString() {
            return lock.toString();
        }
    }
}
