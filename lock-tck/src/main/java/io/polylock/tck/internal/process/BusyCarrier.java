// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.tck.internal.process.VirtualCall.Caller;
import io.polylock.tck.internal.time.StallDetector;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * Keeps the only carrier of a worker process busy while many virtual threads are in the middle of calls. It releases few of its leases,
 * because the process ends soon. Used by the main thread, which never calls the manager while the carrier is busy.
 *
 * <ol>
 *   <li>The main thread acquires a lease, and each virtual thread prepares its {@link VirtualCall}.
 *   <li>One virtual thread wakes all the others. Each runs until its call blocks, and this one then computes.
 *   <li>A platform thread releases locks, acquires one without renewal, and waits for the loss of that lease.
 *   <li>The computation ends, the calls return, and each thread checks its leases.
 * </ol>
 */
final class BusyCarrier {

    /** Together, the calls outnumber the connections of a usual pool. */
    private static final int THREADS_PER_CALL = 4;

    private static final String HOLDER = "the main thread";
    private static final String JOB = "a platform thread";

    private final LockManager locks;
    private final String prefix;
    private final Duration ttl;

    /** The limit of the computation and of each wait, which the test ends much earlier. */
    private final Duration limit;

    private final StallDetector stalls = StallDetector.start();
    private final Lease mainLease;
    private final List<Thread> callers = new ArrayList<>();
    private final Queue<Lease> held = new ConcurrentLinkedQueue<>();
    private final Queue<Lease> inTheWay = new ConcurrentLinkedQueue<>();

    /** The first problem of each kind of thread. */
    private final Map<String, String> problems = new ConcurrentSkipListMap<>();

    private final Semaphore prepared = new Semaphore(0);
    private final AtomicInteger beforeTheirCall = new AtomicInteger();

    // Unlike a latch, a future wakes all waiting threads itself, so that none has to run in order to wake the next.
    private final CompletableFuture<Boolean> start = new CompletableFuture<>();
    private final CompletableFuture<Boolean> computing = new CompletableFuture<>();
    private final CompletableFuture<Boolean> end = new CompletableFuture<>();

    private final Thread job = Thread.ofPlatform().daemon().name("tck-job").unstarted(this::work);
    private volatile String stepOfJob = "its start";

    private BusyCarrier(LockManager locks, String prefix, Duration ttl) throws InterruptedException {
        this.locks = locks;
        this.prefix = prefix;
        this.ttl = ttl;
        this.limit = ttl.multipliedBy(2).plus(TestTime.TIMEOUT.multipliedBy(6));
        this.mainLease = locks.lock(prefix).withTtl(ttl).acquire(limit);
    }

    /** Returns as soon as the carrier is busy. All locks have this TTL, and names with this prefix. */
    static BusyCarrier occupy(LockManager locks, String prefix, Duration ttl) throws Exception {
        new BusyCarrier(locks, prefix + "/first", TestTime.LONG_TTL).warmUp();
        BusyCarrier carrier = new BusyCarrier(locks, prefix, ttl);
        carrier.beginCalls();
        carrier.job.start();
        return carrier;
    }

    /** Makes all calls once, so that loading classes and opening connections do not use up a short TTL. */
    private void warmUp() throws Exception {
        end.complete(true);
        beginCalls();
        inTheWay.forEach(Lease::release);
        awaitCallers();
        stalls.close();
    }

    private void beginCalls() throws Exception {
        for (int i = 0; i < THREADS_PER_CALL; i++) {
            for (VirtualCall call : VirtualCall.values()) {
                if (call.isOfferedBy(locks)) {
                    Caller caller =
                            new Caller(locks, prefix + "/" + callers.size(), ttl, limit, held::add, inTheWay::add);
                    callers.add(Thread.ofVirtual().name("tck-" + call.name()).start(() -> make(call, caller)));
                }
            }
        }
        if (!prepared.tryAcquire(callers.size(), limit.toNanos(), NANOSECONDS)) {
            throw new TimeoutException("virtual threads did not get free locks");
        }
        Thread.ofVirtual().name("tck-computation").start(this::compute);
        await(computing);
    }

    private void make(VirtualCall kind, Caller caller) {
        String thread = "a virtual thread in " + kind;
        try {
            Callable<List<Lease>> call;
            try {
                call = kind.prepare(caller);
                beforeTheirCall.incrementAndGet();
            } finally {
                prepared.release();
            }
            await(start);
            beforeTheirCall.decrementAndGet();
            List<Lease> leases = call.call();
            await(end);
            leases.forEach(lease -> checkHeld(thread, lease));
        } catch (Exception e) {
            problems.putIfAbsent(thread, "failed with " + e);
        }
    }

    @SuppressWarnings("ThreadPriorityCheck") // the other virtual threads can run only if this one gives up the carrier
    private void compute() {
        long begin = System.nanoTime();
        start.complete(true);
        while (beforeTheirCall.get() > 0 && System.nanoTime() - begin < limit.toNanos()) {
            Thread.yield();
        }
        computing.complete(true);
        while (!end.isDone() && System.nanoTime() - begin < limit.toNanos()) {
            Thread.onSpinWait();
        }
    }

    private void work() {
        try {
            stepOfJob = "a release";
            for (Lease lease : inTheWay) {
                ReleaseOutcome outcome = lease.release();
                if (outcome != ReleaseOutcome.RELEASED) {
                    problems.putIfAbsent(JOB, "released a lease with the outcome " + outcome);
                }
            }
            stepOfJob = "a free lock";
            CompletableFuture<LossCause> loss = new CompletableFuture<>();
            locks.lock(prefix + "/ending")
                    .withTtl(ttl)
                    .withoutRenewal()
                    .acquire(limit)
                    .onLost(loss::complete);
            stepOfJob = "the loss action of a lease without renewal";
            await(loss);
        } catch (Exception e) {
            problems.putIfAbsent(JOB, "failed with " + e);
        }
    }

    /** Returns the locks that were held before the carrier became busy, and that no thread releases. */
    List<String> heldLocks() {
        List<String> names = new ArrayList<>(List.of(prefix));
        held.forEach(lease -> names.add(lease.lockName()));
        return names;
    }

    /** Ends the computation as soon as the platform thread has done its work, and waits for the calls. */
    CarrierReport vacate() throws InterruptedException {
        if (!job.join(TestTime.TIMEOUT)) {
            problems.putIfAbsent(JOB, "still waited for " + stepOfJob);
        }
        end.complete(true);
        awaitCallers();
        checkHeld(HOLDER, mainLease);
        stalls.close();
        return new CarrierReport(
                stalls.stalled(),
                problems.entrySet().stream()
                        .map(problem -> problem.getKey() + " " + problem.getValue())
                        .collect(Collectors.joining("; ")));
    }

    private void awaitCallers() throws InterruptedException {
        long deadline = System.nanoTime() + TestTime.TIMEOUT.toNanos();
        for (Thread caller : callers) {
            if (!caller.join(Duration.ofNanos(deadline - System.nanoTime()))) {
                problems.putIfAbsent("the virtual thread " + caller.getName(), "did not return from its call");
            }
        }
    }

    private void checkHeld(String thread, Lease lease) {
        if (!lease.isHeld()) {
            problems.putIfAbsent(thread, "lost its lease");
        }
    }

    private void await(CompletableFuture<?> event) throws InterruptedException, ExecutionException, TimeoutException {
        event.get(limit.toNanos(), NANOSECONDS);
    }
}
