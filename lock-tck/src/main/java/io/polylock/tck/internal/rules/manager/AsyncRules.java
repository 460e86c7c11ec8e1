// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.IsolatedThreadGroup;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** ASY: acquiring by a future. */
@ManagerRule
public abstract class AsyncRules extends WaitingRuleGroup {

    @Test
    @DisplayName(
            "ASY-1 MUST complete the future with a lease: at once if the lock is free, otherwise when it is the call's turn")
    void asy1_completesWithALease() {
        Queue queue = new Queue(environment().faultyBackend());
        Lease first = threads().join(queue.lock.acquireAsync(LONG_WAIT), TestTime.BEFORE_SAFETY_POLL);
        assertTrue(first.isHeld());
        CompletableFuture<Lease> second = queue.joinAsync(LONG_WAIT);
        CompletableFuture<Lease> third = queue.joinAsync(LONG_WAIT);
        assertFalse(second.isDone(), "two calls hold the lock");

        first.close();

        threads().join(second, TestTime.TIMEOUT).close();
        threads().join(third, TestTime.TIMEOUT).close();
        Lease atOnce = threads().join(queue.lock.acquireAsync(Duration.ZERO), TestTime.BEFORE_SAFETY_POLL);
        assertTrue(atOnce.isHeld());
        atOnce.close();
        assertTrue(environment().isFree(environment().backend(), queue.name));
    }

    @Test
    @DisplayName(
            "ASY-2 MUST hold nothing for a future that the application has completed itself: by cancel, by orTimeout or with a result of its own")
    void asy2_aFutureCompletedByTheApplicationHoldsNothing() throws Exception {
        List<Consumer<CompletableFuture<Lease>>> completions = List.of(
                future -> future.cancel(false),
                future -> future.completeExceptionally(new IllegalStateException("the application gave up")),
                future -> {
                    future.orTimeout(1, TimeUnit.MILLISECONDS);
                    awaitRealTime(future);
                });
        List<Queue> ended = new ArrayList<>();
        for (Consumer<CompletableFuture<Lease>> completion : completions) {
            Queue waiting = new Queue(environment().faultyBackend());
            OtherHolder holder = waiting.acquireByOtherClient();
            CompletableFuture<Lease> future = waiting.joinAsync(LONG_WAIT);
            completion.accept(future);
            assertTrue(future.isCompletedExceptionally());
            holder.release();
            ended.add(waiting);

            Queue granted = new Queue(environment().faultyBackend());
            CompletableFuture<CompletableFuture<Lease>> requesting = new CompletableFuture<>();
            granted.backend.onAcquire = new FaultyBackend.Fault() {
                @Override
                public <T> T around(Supplier<T> request) {
                    T answer = request.get();
                    completion.accept(requesting.join());
                    return answer;
                }
            };
            requesting.complete(granted.lock.acquireAsync(LONG_WAIT));
            time().eventually(
                            "the grant arrives",
                            TestTime.TIMEOUT,
                            () -> requesting.join().isCompletedExceptionally());
            ended.add(granted);
        }
        assertNothingLeft(ended);
    }

    /** Waits in real time, because {@link CompletableFuture#orTimeout} does not use the virtual clock. */
    private static void awaitRealTime(CompletableFuture<Lease> future) {
        assertThrows(Exception.class, () -> future.get(TestTime.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
    }

    private void assertNothingLeft(List<Queue> queues) {
        LockBackend other = environment().backend();
        for (Queue queue : queues) {
            time().eventually(
                            "the lock is free",
                            TestTime.TIMEOUT,
                            () -> environment().isFree(other, queue.name));
            time().eventually("the subscription has ended", TestTime.TIMEOUT, () -> queue.backend.subscriptions() == 0);
        }
        List<Integer> requests = requests(queues);
        waitForPolls(queues.get(0).backend);
        // On a busy machine, a request that began before the end of the wait may reach the backend only now.
        time().assertInTime(requests.equals(requests(queues)), "a request was sent after its wait had ended");
        queues.forEach(queue -> assertTrue(environment().isFree(other, queue.name)));
    }

    private static List<Integer> requests(List<Queue> queues) {
        return queues.stream().map(queue -> queue.backend.acquireRequests()).toList();
    }

    @Test
    @DisplayName(
            "ASY-3 MUST NOT run the stages of a future on the thread that released the lock or on a thread that delivers release signals")
    void asy3_completesOnASeparateThread() throws Exception {
        Queue queue = new Queue(environment().faultyBackend());
        List<Thread> signalThreads = new ArrayList<>();
        queue.backend.onSignal = signal -> {
            signalThreads.add(Thread.currentThread());
            signal.run();
        };
        Lease own = assertAcquired(queue.lock.tryAcquire());
        CompletableFuture<Thread> afterHandover = stageOf(queue.joinAsync(LONG_WAIT));
        own.release();
        assertNotEquals(
                Thread.currentThread(),
                threads().join(afterHandover, TestTime.TIMEOUT),
                "the thread that released the lock");

        OtherHolder holder = queue.acquireByOtherClient();
        CompletableFuture<Thread> afterSignal =
                stageOf(queue.joinAsync(LONG_WAIT).thenApply(lease -> {
                    queue.backend.onSignal =
                            Runnable::run; // A store may signal the next release on the releasing thread.
                    return lease;
                }));
        time().elapse(Duration.ofMillis(100));
        holder.release();
        Thread thread = threads().join(afterSignal, TestTime.TIMEOUT);
        assertNotEquals(Thread.currentThread(), thread, "the thread that released the lock");
        assertFalse(signalThreads.contains(thread), "the stage ran on the thread that delivers release signals");
    }

    private static CompletableFuture<Thread> stageOf(CompletableFuture<Lease> future) {
        return future.thenApply(lease -> {
            Thread thread = Thread.currentThread();
            lease.release();
            return thread;
        });
    }

    @Test
    @DisplayName(
            "ASY-4 MUST NOT need a thread for each waiting future: 200 futures share fewer than 20 threads, and each gets the lock")
    void asy4_waitersNeedNoThreads() throws Exception {
        IsolatedThreadGroup.run(this::manyWaitersOfOneLock);
    }

    private void manyWaitersOfOneLock() throws Exception {
        int futureCount = 200;
        Queue queue = new Queue(environment().faultyBackend());
        Lease first = assertAcquired(queue.lock.tryAcquire());
        time().elapse(Duration.ofMillis(50));
        int before = Thread.activeCount();
        List<CompletableFuture<Void>> futures = new ArrayList<>();
        for (int i = 0; i < futureCount; i++) {
            futures.add(queue.lock.acquireAsync(LONG_WAIT).thenAccept(Lease::close));
        }
        time().eventually(
                        "all calls are in the queue",
                        TestTime.TIMEOUT,
                        () -> queue.listener.contended() == futureCount);
        int threads = Thread.activeCount() - before;

        first.close();

        threads().join(CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new)), Duration.ofMinutes(1));
        assertTrue(threads < 20, threads + " threads for " + futureCount + " waiting calls");
    }

    @Test
    @DisplayName(
            "ASY-5 MUST report a deadline, a store that does not answer, a refusal, invalid input and a closed manager as acquire does")
    void asy5_failsAsAcquireDoes() throws Exception {
        Queue queue = new Queue(environment().faultyBackend());
        OtherHolder holder = queue.acquireByOtherClient();
        Duration wait = Duration.ofMillis(300);
        long start = time().nanos();
        LockTimeoutException timeout =
                assertTimedOut(queue.backend, threads().failure(queue.lock.acquireAsync(wait), TestTime.TIMEOUT));
        assertTrue(time().since(start).compareTo(wait) >= 0, "the wait ended early, after " + time().since(start));
        assertEquals(queue.name, timeout.lockName());
        assertInstanceOf(
                LockTimeoutException.class,
                threads().failure(queue.lock.acquireAsync(Duration.ZERO), TestTime.BEFORE_SAFETY_POLL),
                "a wait of zero");
        holder.release();

        queue.backend.onAcquire = FaultyBackend.Fault.LOSE_REQUEST;
        assertEquals(Outcome.UNKNOWN, outcome(queue.lock.acquireAsync(wait)));
        queue.backend.onAcquire = FaultyBackend.Fault.REFUSE;
        assertEquals(Outcome.REFUSED, outcome(queue.lock.acquireAsync(LONG_WAIT)));
        int requests = queue.backend.acquireRequests();
        assertThrows(IllegalArgumentException.class, () -> queue.lock.acquireAsync(Duration.ofNanos(-1)));
        DistributedLock invalid = queue.manager.lock(queue.name).withTtl(Duration.ofMillis(299));
        assertThrows(IllegalArgumentException.class, () -> invalid.acquireAsync(LONG_WAIT));
        assertEquals(requests, queue.backend.acquireRequests(), "requests with invalid input");

        queue.backend.onAcquire = FaultyBackend.Fault.NONE;
        threads()
                .join(
                        threads().start(() -> {
                            queue.manager.close();
                            return queue;
                        }),
                        TestTime.TIMEOUT);
        assertInstanceOf(
                IllegalStateException.class,
                threads().failure(queue.lock.acquireAsync(LONG_WAIT), TestTime.BEFORE_SAFETY_POLL));
    }

    private Outcome outcome(CompletableFuture<Lease> future) {
        return assertInstanceOf(LockBackendException.class, threads().failure(future, TestTime.BEFORE_SAFETY_POLL))
                .outcome();
    }

    @Test
    @DisplayName("ASY-6 MUST NOT let a stage that throws or blocks delay the waiting calls for other locks")
    void asy6_aBadStageDelaysNoOtherLock() {
        Queue queue = new Queue(environment().faultyBackend());
        AtomicBoolean unblock = new AtomicBoolean();
        Lease first = threads().join(queue.lock.acquireAsync(LONG_WAIT), TestTime.BEFORE_SAFETY_POLL);
        // after a failure, the manager interrupts the stage when it closes
        BooleanSupplier mayEnd = () -> unblock.get() || Thread.currentThread().isInterrupted();
        // the call waits first, because a stage that is added to a completed future runs on this thread
        CompletableFuture<Void> blocked =
                queue.joinAsync(LONG_WAIT).thenAccept(lease -> time().within(Duration.ofMinutes(1), mayEnd));
        first.close();
        DistributedLock throwing =
                environment().lockWithoutRenewal(queue.manager, environment().newLockName(), TestTime.LONG_TTL);
        CompletableFuture<Void> thrown = throwing.acquireAsync(LONG_WAIT).thenAccept(lease -> {
            throw new IllegalStateException("the test kit lets a stage fail");
        });

        assertInstanceOf(IllegalStateException.class, rootOf(threads().failure(thrown, TestTime.TIMEOUT)));
        for (int i = 0; i < 10; i++) {
            DistributedLock other = environment()
                    .lockWithoutRenewal(queue.manager, environment().newLockName(), TestTime.LONG_TTL);
            threads()
                    .join(other.acquireAsync(LONG_WAIT), TestTime.BEFORE_SAFETY_POLL)
                    .close();
        }
        CompletableFuture<Lease> late = throwing.acquireAsync(Duration.ofMillis(200));
        assertInstanceOf(LockTimeoutException.class, threads().failure(late, TestTime.BEFORE_SAFETY_POLL));
        assertFalse(blocked.isDone());
        unblock.set(true);
        threads().join(blocked, TestTime.TIMEOUT);
    }

    private static Throwable rootOf(Throwable failure) {
        return failure.getCause() == null ? failure : failure.getCause();
    }

    @Test
    @DisplayName(
            "ASY-7 MUST serve futures that wait for 200 different locks with fewer than 100 threads, and keep no subscription afterwards")
    void asy7_futuresForManyLocksShareThreads() throws Exception {
        IsolatedThreadGroup.run(this::waitersOfManyLocks);
    }

    private void waitersOfManyLocks() {
        int locks = 200;
        Queue queue = new Queue(environment().faultyBackend());
        LockBackend other = environment().backend();
        List<LockRequest> holders = new ArrayList<>();
        for (int i = 0; i < locks; i++) {
            holders.add(acquire(other, environment().newLockName(), TestTime.LONG_TTL));
        }
        int before = Thread.activeCount();
        List<CompletableFuture<Void>> futures = new ArrayList<>();
        for (LockRequest holder : holders) {
            DistributedLock lock = environment()
                    .lockWithoutRenewal(queue.manager, holder.name().value(), TestTime.LONG_TTL);
            futures.add(lock.acquireAsync(LONG_WAIT).thenAccept(Lease::close));
        }
        time().eventually("all calls wait", TestTime.TIMEOUT, () -> queue.listener.contended() == locks);
        int threads = Thread.activeCount() - before;

        holders.forEach(holder -> assertHeld(other.release(holder)));

        threads().join(CompletableFuture.allOf(futures.toArray(CompletableFuture[]::new)), Duration.ofMinutes(1));
        assertTrue(threads < locks / 2, threads + " threads for calls that wait for " + locks + " locks");
        time().eventually("all subscriptions have ended", TestTime.TIMEOUT, () -> queue.backend.subscriptions() == 0);
    }
}
