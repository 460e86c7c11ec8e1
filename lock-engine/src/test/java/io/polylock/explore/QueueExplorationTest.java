// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import static io.polylock.explore.Bounds.ALL_ORDERS;
import static io.polylock.explore.CheckedManager.NOT_RENEWED;
import static io.polylock.explore.Explorer.assertNoViolation;

import io.polylock.Lease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Scenarios in which calls wait for a lock that its holder releases. In every order of the steps, a waiter gets the lock without a
 * delay, and no lock stays in the store for a call that has ended.
 */
class QueueExplorationTest {

    private static final Duration LONG = Duration.ofMinutes(5);
    private static final Duration SHORT = Duration.ofSeconds(1);

    /** Managers whose polls and undos pause for longer than a request can be late, because that leaves fewer schedules. */
    private static final CheckedManager.Config LONG_PAUSES =
            CheckedManager.Config.DEFAULT.withPauses(Duration.ofSeconds(5));

    /** For large scenarios, in which the thread of a subscription would multiply the schedules. */
    private static final CheckedManager.Config DIRECT = LONG_PAUSES.withDirectSubscriptions();

    /** Starts a thread that waits for the lock and releases it. It must get the lock, unless its manager is closed. */
    private static void mustAcquire(ScenarioRun run, CheckedManager manager, String thread) {
        List<Boolean> acquired = new ArrayList<>();
        run.thread(thread, () -> {
            Optional<CheckedLease> lease = manager.acquireWithoutDelay(NOT_RENEWED, LONG);
            lease.ifPresent(CheckedLease::release);
            acquired.add(lease.isPresent());
        });
        run.atTheEnd(() -> acquired.equals(List.of(true)) || manager.closing() ? "" : thread + " did not get the lock");
    }

    /** Starts a thread that waits for the lock and releases it if it gets the lock in time. */
    private static void mayAcquire(ScenarioRun run, CheckedManager manager, String thread, Duration wait) {
        run.thread(thread, () -> manager.acquire(NOT_RENEWED, wait).ifPresent(CheckedLease::release));
    }

    static void waiterOfTheSameManager(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        mustAcquire(run, manager, "waiter");
    }

    @Test
    void aWaiterOfTheSameManagerGetsTheLock() {
        assertNoViolation("release, waiter", ALL_ORDERS, QueueExplorationTest::waiterOfTheSameManager);
    }

    static void twoWaitersOfTheSameManager(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        mustAcquire(run, manager, "one");
        mustAcquire(run, manager, "two");
    }

    @Test
    @Tag("search")
    void twoWaitersOfTheSameManagerGetTheLock() {
        assertNoViolation("release, two waiters", ALL_ORDERS, QueueExplorationTest::twoWaitersOfTheSameManager);
    }

    static void waiterOfAnotherManager(ScenarioRun run) throws InterruptedException {
        waiterOfAnotherManager(run, LONG_PAUSES);
    }

    private static void waiterOfAnotherManager(ScenarioRun run, CheckedManager.Config config)
            throws InterruptedException {
        CheckedLease lease = run.manager("m", config).acquireBeforeStart(NOT_RENEWED);
        CheckedManager other = run.manager("n", config);
        run.thread("holder", lease::release);
        mustAcquire(run, other, "waiter");
    }

    @Test
    void aWaiterOfAnotherManagerGetsTheLock() {
        assertNoViolation(
                "release, waiter of another manager", ALL_ORDERS, QueueExplorationTest::waiterOfAnotherManager);
    }

    @Test
    @Tag("search")
    void aWaiterOfAnotherManagerGetsTheLockAfterAFault() {
        assertNoViolation(
                "release, waiter of another manager, fault",
                ALL_ORDERS.withFaults(1),
                run -> waiterOfAnotherManager(run, DIRECT));
    }

    static void waitersOfTwoManagers(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", DIRECT);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        CheckedManager other = run.manager("n", DIRECT);
        run.thread("holder", lease::release);
        mustAcquire(run, manager, "waiter of m");
        mustAcquire(run, other, "waiter of n");
    }

    @Test
    @Tag("search")
    void waitersOfTwoManagersGetTheLock() {
        assertNoViolation("release, waiters of two managers", ALL_ORDERS, QueueExplorationTest::waitersOfTwoManagers);
    }

    static void waiterTimesOut(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", () -> {
            run.sleep(SHORT);
            lease.release();
        });
        mayAcquire(run, manager, "waiter", SHORT);
    }

    @Test
    void aWaiterThatTimesOutDuringTheHandOverLeavesNoLockInTheStore() {
        assertNoViolation("release, waiter times out", ALL_ORDERS, QueueExplorationTest::waiterTimesOut);
        assertNoViolation(
                "release, waiter times out, fault", ALL_ORDERS.withFaults(1), QueueExplorationTest::waiterTimesOut);
    }

    static void waiterIsInterrupted(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        mayAcquire(run, manager, "waiter", LONG);
        run.thread("interrupter", () -> run.interrupt("waiter"));
    }

    @Test
    void anInterruptedWaiterLeavesNoLockInTheStore() {
        assertNoViolation("release, waiter interrupted", ALL_ORDERS, QueueExplorationTest::waiterIsInterrupted);
    }

    static void firstOfTwoWaitersIsInterrupted(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        mayAcquire(run, manager, "waiter", LONG);
        run.thread("interrupter", () -> run.interrupt("waiter"));
        mustAcquire(run, manager, "next");
    }

    @Test
    @Tag("search")
    void theNextWaiterGetsTheLockAfterTheFirstIsInterrupted() {
        assertNoViolation(
                "release, waiter interrupted, next waiter",
                ALL_ORDERS,
                QueueExplorationTest::firstOfTwoWaitersIsInterrupted);
    }

    static void firstWaiterOfAnotherManagerIsInterrupted(ScenarioRun run) throws InterruptedException {
        CheckedLease lease = run.manager("m", DIRECT).acquireBeforeStart(NOT_RENEWED);
        CheckedManager other = run.manager("n", DIRECT);
        run.thread("holder", lease::release);
        mayAcquire(run, other, "waiter", LONG);
        run.thread("interrupter", () -> run.interrupt("waiter"));
        mustAcquire(run, other, "next");
    }

    static void futureIsCancelled(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES.withDirectRequests());
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        run.thread("caller", () -> {
            CompletableFuture<Lease> future = manager.acquireAsync(NOT_RENEWED, LONG);
            run.thread("canceller", () -> {
                run.sharedStep("cancels the future");
                future.cancel(true);
            });
            manager.await(future).ifPresent(CheckedLease::release);
        });
    }

    @Test
    @Tag("search")
    void aCancelledFutureLeavesNoLockInTheStore() {
        assertNoViolation("release, future is cancelled", ALL_ORDERS, QueueExplorationTest::futureIsCancelled);
    }

    static void future(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        run.thread("caller", () -> {
            Optional<CheckedLease> acquired = manager.await(manager.acquireAsync(NOT_RENEWED, LONG));
            acquired.ifPresent(CheckedLease::release);
            if (acquired.isEmpty()) {
                run.schedule().fail("the future failed");
            }
        });
    }

    @Test
    @Tag("search")
    void aFutureCompletesWithTheLock() {
        assertNoViolation("release, future", ALL_ORDERS, QueueExplorationTest::future);
    }

    static void managerIsClosed(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        mayAcquire(run, manager, "waiter", LONG);
        run.thread("closer", manager::close);
    }

    @Test
    void closingTheManagerDuringAHandOverLeavesNoLockInTheStore() {
        assertNoViolation("release, waiter, close", ALL_ORDERS, QueueExplorationTest::managerIsClosed);
    }

    static void lockIsRemoved(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", LONG_PAUSES);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        run.thread("operator", run::removeLock);
        mayAcquire(run, manager, "waiter", LONG);
    }

    @Test
    void aLockThatIsRevokedBeforeItsHandOverIsNotHandedOver() {
        assertNoViolation("release, lock removed, waiter", ALL_ORDERS, QueueExplorationTest::lockIsRemoved);
    }

    static void leaseExpires(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", DIRECT);
        CheckedLease lease = manager.acquireBeforeStart(LeaseExplorationTest.TTL_OF_A_MINUTE);
        run.thread("holder", () -> {
            run.sleep(LeaseExplorationTest.VALIDITY);
            lease.close();
        });
        mayAcquire(run, manager, "waiter", LONG);
    }

    static void tryAcquireCompetes(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m", DIRECT);
        CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
        run.thread("holder", lease::release);
        run.thread("caller of tryAcquire", () -> manager.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::release));
        mayAcquire(run, manager, "waiter", LONG);
    }

    @Test
    @Tag("search")
    void aCallOfTryAcquireAndAWaiterDoNotBothHoldTheLock() {
        assertNoViolation("release, tryAcquire, waiter", ALL_ORDERS, QueueExplorationTest::tryAcquireCompetes);
    }
}
