// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.ReleaseOutcome;
import io.polylock.ThreadLocks;
import io.polylock.spi.Inspection;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;

/** The calls in which virtual threads are when a {@link BusyCarrier} takes their carrier away. */
enum VirtualCall {
    ACQUIRE("acquire"),
    TRY_ACQUIRE("tryAcquire"),
    WAIT("acquire of a held lock"),
    ACQUIRE_ALL("acquireAll"),
    PERMIT("acquire of a permit"),
    READ("acquire of a reader"),
    LOCK("lock of ThreadLocks"),
    UNLOCK("unlock of ThreadLocks"),
    RELEASE("release"),
    EXTEND("extend"),
    HOLDER("holder"),
    ON_LOST("onLost and isHeld");

    /**
     * What one virtual thread works with.
     *
     * @param name the name of a lock that no other thread uses
     * @param longestWait the limit of each wait for a lock
     * @param held receives a lease that the thread holds from before its call until the end
     * @param inTheWay receives a lease that a platform thread must release during the call
     */
    record Caller(
            LockManager locks,
            String name,
            Duration ttl,
            Duration longestWait,
            Consumer<Lease> held,
            Consumer<Lease> inTheWay) {

        DistributedLock lock() {
            return locks.lock(name).withTtl(ttl);
        }

        ThreadLocks threadLocks() {
            return ThreadLocks.of(locks, lock -> lock.withTtl(ttl));
        }

        Lease acquire() throws InterruptedException {
            return lock().acquire(longestWait);
        }

        Lease hold() throws InterruptedException {
            Lease lease = acquire();
            held.accept(lease);
            return lease;
        }
    }

    private final String description;

    VirtualCall(String description) {
        this.description = description;
    }

    boolean isOfferedBy(LockManager locks) {
        return switch (this) {
            case READ -> locks.feature(ReadLeases.class).isPresent();
            case HOLDER -> locks.feature(Inspection.class).isPresent();
            default -> true;
        };
    }

    /** Acquires what the call needs. Returns the call for the same thread, whose result is the leases that the thread then holds. */
    Callable<List<Lease>> prepare(Caller caller) throws InterruptedException {
        DistributedLock lock = caller.lock();
        Duration wait = caller.longestWait();
        return switch (this) {
            case ACQUIRE -> () -> List.of(caller.acquire());
            case TRY_ACQUIRE -> () -> List.of(lock.tryAcquire().orElseThrow(() -> wrong("a free lock was contended")));
            case WAIT -> {
                caller.inTheWay().accept(caller.acquire());
                yield () -> List.of(caller.acquire());
            }
            case ACQUIRE_ALL -> {
                List<String> names = List.of(caller.name(), caller.name() + "/second");
                yield () -> caller.locks()
                        .acquireAll(names, wait, each -> each.withTtl(caller.ttl()))
                        .all();
            }
            case PERMIT -> () -> List.of(lock.withPermits(2).acquire(wait));
            case READ -> () -> List.of(lock.withMode(LockMode.READ).acquire(wait));
            case LOCK -> {
                ThreadLocks threadLocks = caller.threadLocks();
                yield () -> {
                    lock(threadLocks, caller);
                    return List.of(threadLocks.lease(caller.name()).orElseThrow(() -> wrong("it has no lease")));
                };
            }
            case UNLOCK -> {
                Lock locked = lock(caller.threadLocks(), caller);
                yield () -> {
                    locked.unlock();
                    return List.of();
                };
            }
            case RELEASE -> {
                Lease lease = caller.acquire();
                yield () -> {
                    ReleaseOutcome outcome = lease.release();
                    if (outcome != ReleaseOutcome.RELEASED) {
                        throw wrong("the outcome was " + outcome);
                    }
                    return List.of();
                };
            }
            case EXTEND -> whileHolding(caller, lock::extend);
            case HOLDER -> whileHolding(caller, _ -> caller.locks().holder(caller.name()));
            case ON_LOST ->
                whileHolding(caller, lease -> {
                    lease.onLost(_ -> {});
                    if (!lease.isHeld()) {
                        throw wrong("the lease was lost before");
                    }
                });
        };
    }

    private static Callable<List<Lease>> whileHolding(Caller caller, Consumer<Lease> call) throws InterruptedException {
        Lease lease = caller.hold();
        return () -> {
            call.accept(lease);
            return List.of(lease);
        };
    }

    private static Lock lock(ThreadLocks threadLocks, Caller caller) throws InterruptedException {
        Lock lock = threadLocks.lock(caller.name());
        if (!lock.tryLock(caller.longestWait().toNanos(), TimeUnit.NANOSECONDS)) {
            throw wrong("a free lock was contended");
        }
        return lock;
    }

    private static IllegalStateException wrong(String what) {
        return new IllegalStateException(what);
    }

    @Override
    public String toString() {
        return description;
    }
}
