// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.ThreadLocks;
import io.polylock.engine.internal.concurrent.Interruptible;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.integration.ThreadHolds;
import io.polylock.engine.internal.lease.LeaseHandle;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Reentrant locks, which count the entries of each thread in the {@link HoldTable} of their manager. Thread-safe. */
public final class DefaultThreadLocks implements ThreadLocks {

    /** {@code lock()} waits without a limit, but a call of the manager needs one. */
    private static final Duration LONGEST_WAIT = Duration.ofSeconds(Long.MAX_VALUE);

    private final DefaultLockManager manager;
    private final UnaryOperator<DistributedLock> options;

    private final HoldTable holds;

    DefaultThreadLocks(DefaultLockManager manager, UnaryOperator<DistributedLock> options) {
        this.manager = manager;
        this.options = Objects.requireNonNull(options, "options");
        this.holds = manager.threadHolds();
    }

    @Override
    public Lock lock(String name) {
        return new ThreadLock(manager.newLock(name).configuredBy(options));
    }

    @Override
    public ReadWriteLock readWriteLock(String name) {
        DefaultDistributedLock lock = manager.newLock(name).configuredBy(options);
        return new BothModes(
                new ThreadLock(lock.withMode(LockMode.READ)), new ThreadLock(lock.withMode(LockMode.WRITE)));
    }

    @Override
    public Optional<Lease> lease(String name) {
        return holds.find(name).map(hold -> hold.lease);
    }

    @Override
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

        private final DefaultDistributedLock lock;

        ThreadLock(DefaultDistributedLock lock) {
            this.lock = lock;
        }

        @Override
        public void lock() {
            boolean _ = uninterruptibly(() -> {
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
            if (!(offer.lease() instanceof LeaseHandle lease)) {
                throw new IllegalStateException(
                        "this thread holds " + lock
                                + " through a proxy that has replaced the lease, so it cannot be shared; let the proxy return the manager's leases");
            }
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
            return DefaultThreadLocks.this;
        }

        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof ThreadLock same
                    && same.source().equals(source())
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
