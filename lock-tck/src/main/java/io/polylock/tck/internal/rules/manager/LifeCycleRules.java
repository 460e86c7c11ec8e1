// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.manager;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.HeldGrants;
import io.polylock.tck.internal.probe.RecordingListener;
import io.polylock.tck.internal.time.IsolatedThreadGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryKindOfLease;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** LIF: closing managers and backends. */
@ManagerRule
public abstract class LifeCycleRules extends RuleGroup {

    @Test
    @DisplayName("LIF-1 MUST refuse work after close with IllegalStateException, and do nothing on a second close")
    void lif1_refusesWorkAfterClose() {
        LockManager manager = environment().manager();
        DistributedLock lock = manager.lock(environment().newLockName());
        manager.close();
        assertDoesNotThrow(manager::close);
        assertThrows(IllegalStateException.class, lock::tryAcquire);
        assertThrows(IllegalStateException.class, () -> lock.acquire(Duration.ofSeconds(1)));

        LockBackend backend = environment().backend();
        LockRequest request = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        backend.close();
        assertDoesNotThrow(backend::close);
        assertThrows(IllegalStateException.class, () -> backend.tryAcquire(request));
        assertThrows(IllegalStateException.class, () -> backend.renew(request));
        assertThrows(IllegalStateException.class, () -> backend.release(request));
        assertFalse(
                environment().isFree(environment().backend(), request.name().value()),
                "closing a backend freed the lock");
    }

    @Test
    @DisplayName("LIF-2 MUST end all waiting calls with an error at once when the manager closes")
    void lif2_closingFailsWaiters() {
        String name = environment().newLockName();
        acquire(environment().backend(), name, TestTime.LONG_TTL);
        LockManager manager = environment().manager();
        DistributedLock lock = environment().lockWithoutRenewal(manager, name, TestTime.LONG_TTL);
        WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(Duration.ofMinutes(10)));
        time().elapse(Duration.ofMillis(300));

        WorkerThread<Void> closer = close(manager);

        assertInstanceOf(IllegalStateException.class, threads().failure(waiter, TestTime.TIMEOUT));
        threads().join(closer, TestTime.TIMEOUT);
    }

    private WorkerThread<Void> close(LockManager manager) {
        return threads().start(() -> {
            manager.close();
            return null;
        });
    }

    @Test
    @DisplayName("LIF-3 MUST wait during the close grace until holders have released their leases")
    void lif3_closingWaitsForHolders() throws Exception {
        LockManager manager = environment()
                .manager(environment().backend(), options -> options.withCloseGrace(Duration.ofMinutes(1)));
        Lease lease = acquireRenewableLease(manager, time().renewedTtl());

        WorkerThread<Void> closer = close(manager);
        time().elapse(time().renewedTtl().multipliedBy(5).dividedBy(4));
        boolean closed = closer.result().isDone();
        leases().assertStillHeld(lease);
        assertFalse(closed, "close() did not wait for the release");
        leases().close(lease);

        threads().join(closer, TestTime.TIMEOUT);
    }

    @Test
    @DisplayName(
            "LIF-4 MUST NOT free a lock when the close grace ends while its holder still works: the lease is lost with CLOSED, and the stored lock ends by its TTL")
    void lif4_closingFreesNoHeldLock() throws Exception {
        LockBackend other = environment().backend();
        Duration ttl = time().ttl().multipliedBy(3).dividedBy(2);
        LockManager manager = environment().manager();
        String name = environment().newLockName();
        long start = time().nanos();
        Lease lease = acquireWithin(ttl, manager.lock(name).withTtl(ttl));
        List<LossCause> losses = recordLosses(lease);

        threads().join(close(manager), TestTime.TIMEOUT);

        assertFalse(lease.isHeld());
        assertContended(time().observe(
                        start, ttl, () -> other.tryAcquire(environment().request(name, TestTime.LONG_TTL))));
        time().requireWithin(start, ttl.dividedBy(2)); // otherwise the lease may expire without the close
        time().eventually("the loss is reported", TestTime.TIMEOUT, () -> losses.equals(List.of(LossCause.CLOSED)));
        assertThrows(LeaseLostException.class, lease::close);
        time().untilExpiry(
                        "the stored lock ends",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, name));
    }

    @Test
    @DisplayName("LIF-5 MUST leave no thread behind after close")
    void lif5_leavesNoThread() throws Exception {
        IsolatedThreadGroup.run(this::leaveNoThread);
    }

    private void leaveNoThread() throws Exception {
        useAndClose(); // lets the client library start the threads that it keeps for the whole JVM
        Set<Thread> before = IsolatedThreadGroup.threads();

        useAndClose();

        assertEnded(before, TestTime.TIMEOUT);
    }

    @Test
    @DisplayName(
            "LIF-6 MUST end all waiting calls, including futures, at once when the manager closes, and leave none of their threads behind")
    void lif6_closingEndsAllWaitingCalls() throws Exception {
        IsolatedThreadGroup.run(this::closeWithWaitingCalls);
    }

    private void closeWithWaitingCalls() throws InterruptedException {
        waitAndClose();
        Set<Thread> before = IsolatedThreadGroup.threads();

        waitAndClose();

        assertEnded(before, TestTime.BEFORE_SAFETY_POLL);
    }

    private void waitAndClose() {
        LockBackend other = environment().backend();
        FaultyBackend backend = environment().faultyBackend();
        RecordingListener listener = new RecordingListener();
        LockManager manager = environment().manager(backend, listener);
        List<WorkerThread<Lease>> threads = new ArrayList<>();
        List<CompletableFuture<Lease>> futures = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            LockRequest holder = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
            DistributedLock lock =
                    environment().lockWithoutRenewal(manager, holder.name().value(), TestTime.LONG_TTL);
            for (int j = 0; j < 3; j++) {
                threads.add(threads().start(() -> lock.acquire(Duration.ofMinutes(10))));
                futures.add(lock.acquireAsync(Duration.ofMinutes(10)));
            }
        }
        time().eventually("all calls are in the queue", TestTime.TIMEOUT, () -> listener.contended() == 18);

        WorkerThread<Void> closer = close(manager);

        threads.forEach(thread ->
                assertInstanceOf(IllegalStateException.class, threads().failure(thread, TestTime.BEFORE_SAFETY_POLL)));
        futures.forEach(future ->
                assertInstanceOf(IllegalStateException.class, threads().failure(future, TestTime.BEFORE_SAFETY_POLL)));
        threads().join(closer, TestTime.TIMEOUT);
        assertEquals(0, backend.subscriptions(), "subscriptions that were not ended");
        other.close(); // the rule counts threads, and an open client may start new ones
    }

    @Test
    @OnEveryKindOfLease
    @DisplayName("LIF-8 MUST release a lock whose grant arrives for a future while the manager closes")
    void lif8_closingReleasesALateGrant() {
        FaultyBackend backend = clientForLeaseKind();
        LockBackend other = environment().backend();
        LockManager manager = environment().manager(backend);
        DistributedLock lock = leaseKind()
                .of(environment().lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL));
        HeldGrants grants = HeldGrants.after(0, time());
        backend.onAcquire = grants;
        CompletableFuture<Lease> future = lock.acquireAsync(Duration.ofMinutes(10));
        WorkerThread<Void> closer;
        try {
            time().eventually("the store grants the lock", TestTime.TIMEOUT, () -> grants.count() > 0);
            closer = close(manager);
            time().eventually("the closing manager ends the wait", TestTime.TIMEOUT, future::isDone);
            time().elapse(Duration.ofMillis(100)); // enough time for a manager that does not wait to close its backend
        } finally {
            grants.letGo();
        }

        threads().join(closer, TestTime.TIMEOUT.multipliedBy(2));
        assertInstanceOf(IllegalStateException.class, threads().failure(future, TestTime.TIMEOUT));
        time().eventually(
                        "the lock is released",
                        TestTime.TIMEOUT,
                        () -> environment()
                                .isFree(other, backend.lastAnswered().name().value()));
    }

    @Test
    @DisplayName("LIF-7 MUST keep nothing in memory about a lock that nobody holds and for which no call waits")
    void lif7_namesDoNotPileUp() throws Exception {
        int names = 300;
        UndoCounter undos = new UndoCounter();
        // an undo lasts for the timeout of a request
        LockManager manager = environment()
                .manager(
                        environment().backend(),
                        options -> options.withAnswerWithin(TestTime.TIMEOUT.dividedBy(2))
                                .withListener(undos));
        LockBackend other = environment().backend();
        List<WeakReference<String>> used = new ArrayList<>();
        for (int i = 0; i < names; i++) {
            // a store in this JVM may keep the first String object of each name
            LockRequest first = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
            assertHeld(other.release(first));
            String name = copyOf(first);
            used.add(new WeakReference<>(name));
            DistributedLock fixed = environment().lockWithoutRenewal(manager, name, TestTime.LONG_TTL);
            DistributedLock renewed = manager.lock(name).withTtl(TestTime.LONG_TTL);
            assertAcquired((i % 2 == 0 ? fixed : renewed).tryAcquire()).close();
        }
        for (int batch = 0; batch < names / 50; batch++) {
            List<CompletableFuture<Lease>> waiting = new ArrayList<>();
            for (int i = 0; i < 50; i++) {
                String name = copyOf(acquire(other, environment().newLockName(), TestTime.LONG_TTL));
                used.add(new WeakReference<>(name));
                waiting.add(environment()
                        .lockWithoutRenewal(manager, name, TestTime.LONG_TTL)
                        .acquireAsync(Duration.ofMillis(30)));
            }
            int cancelled = waiting.size() / 2;
            waiting.subList(0, cancelled).forEach(future -> future.cancel(false));
            waiting.subList(cancelled, waiting.size())
                    .forEach(future -> threads().failure(future, TestTime.TIMEOUT));
        }
        time().elapse(Duration.ofMillis(100));
        // a wait that ends during its request leaves an unknown outcome, and the undo needs the name
        time().eventually("all undos have ended", TestTime.TIMEOUT.multipliedBy(3), () -> undos.running.get() == 0);

        int few = names / 10; // an idle thread may still have its last name on the stack
        for (int i = 0; i < 100 && alive(used) > few; i++) {
            System.gc();
            time().elapse(Duration.ofMillis(50));
        }
        assertTrue(
                alive(used) <= few,
                alive(used) + " of " + used.size()
                        + " names are still in memory: in the manager, in the backend, or in a store of this"
                        + " JVM that keeps the String object of a later request");
        manager.close();
    }

    /** Counts the running undos. Keeps no event, because an event contains the name of its lock. */
    private static final class UndoCounter implements LockListener {
        private final AtomicInteger running = new AtomicInteger();

        @Override
        public void undo(LockEvent.Undo event) {
            running.addAndGet(event.step() == LockEvent.UndoStep.STARTED ? 1 : -1);
        }
    }

    private static long alive(List<WeakReference<String>> used) {
        return used.stream().filter(name -> name.get() != null).count();
    }

    @SuppressWarnings("StringCopy") // a separate object, so that its garbage collection can be observed
    private static String copyOf(LockRequest request) {
        return new String(request.name().value());
    }

    private void useAndClose() throws Exception {
        LockManager manager = environment().manager();
        Lease lease = acquireRenewableLease(manager, Duration.ofMillis(300));
        lease.onLost(cause -> {});
        time().elapse(Duration.ofMillis(150)); // enough time for a renewal
        lease.release();
        threads().join(close(manager), TestTime.TIMEOUT);
    }

    /**
     * Waits for the end of the threads that were started since. Measures real time, because threads also end in real time on a
     * virtual clock.
     */
    private void assertEnded(Set<Thread> before, Duration bound) throws InterruptedException {
        long end = System.nanoTime() + bound.toNanos();
        Set<Thread> left = leftOver(before);
        while (!left.isEmpty() && System.nanoTime() - end < 0) {
            left.iterator().next().join(5);
            time().elapse(Duration.ofMillis(5));
            left = leftOver(before);
        }
        assertEquals(Set.of(), left, "threads that did not end");
    }

    /** Returns the threads that were started since, without those of the test kit. */
    private static Set<Thread> leftOver(Set<Thread> before) {
        return IsolatedThreadGroup.threads().stream()
                .filter(thread -> !before.contains(thread))
                .filter(thread -> !thread.getName().startsWith("tck-")
                        && !thread.getName().startsWith("virtual-clock-"))
                .collect(Collectors.toSet());
    }
}
