// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import static io.polylock.explore.Bounds.ALL_ORDERS;
import static io.polylock.explore.CheckedManager.CLOSE_GRACE;
import static io.polylock.explore.CheckedManager.NOT_RENEWED;
import static io.polylock.explore.CheckedManager.RENEWED;
import static io.polylock.explore.Explorer.assertNoViolation;

import io.polylock.engine.internal.common.LockOptions;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Scenarios in which a lease is renewed, released or lost while another thread uses it or closes its manager. The invariants of
 * {@link ScenarioRun} must hold in every order of the steps.
 */
@Tag("gate")
class LeaseExplorationTest {

    static final LockOptions TTL_OF_A_MINUTE = NOT_RENEWED.withTtl(Duration.ofSeconds(60));

    /** How long a lease with a TTL of one minute is valid: the TTL minus the drift of 1 % and 2 ms. */
    static final Duration VALIDITY = Duration.ofMillis(60_000 - 600 - 2);

    private static final Duration RENEWAL_INTERVAL = RENEWED.ttl().dividedBy(3);

    @Test
    void twoThreadsCanReleaseALease() {
        assertNoViolation("two releases", ALL_ORDERS, LeaseExplorationTest::twoReleases);
    }

    @Test
    @Tag("search")
    void twoThreadsCanReleaseALeaseWithAFaultOrADelay() {
        assertNoViolation("two releases, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::twoReleases);
        assertNoViolation("two releases, delay", ALL_ORDERS.withDelays(1), LeaseExplorationTest::twoReleases);
    }

    static void twoReleases(ScenarioRun run) throws InterruptedException {
        CheckedLease lease = run.manager("m").acquireBeforeStart(NOT_RENEWED);
        run.thread("one", lease::release);
        run.thread("other", lease::close);
    }

    @Test
    void aLeaseCanBeReleasedDuringItsRenewal() {
        assertNoViolation("release, renewal", ALL_ORDERS, LeaseExplorationTest::releaseAndRenewal);
    }

    @Test
    @Tag("search")
    void aLeaseCanBeReleasedDuringItsRenewalWithAFaultOrADelay() {
        assertNoViolation("release, renewal, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::releaseAndRenewal);
        assertNoViolation("release, renewal, delay", ALL_ORDERS.withDelays(1), LeaseExplorationTest::releaseAndRenewal);
    }

    static void releaseAndRenewal(ScenarioRun run) throws InterruptedException {
        CheckedLease lease = run.manager("m").acquireBeforeStart(RENEWED);
        run.thread("holder", () -> {
            run.sleep(RENEWAL_INTERVAL);
            lease.close();
        });
    }

    @Test
    void aLockCanBeRevokedDuringItsRenewalAndRelease() {
        assertNoViolation("renewal, lock removed, release", ALL_ORDERS, LeaseExplorationTest::renewalAndRemoval);
    }

    @Test
    @Tag("search")
    void aLockCanBeRevokedDuringItsRenewalAndReleaseWithAFault() {
        assertNoViolation(
                "renewal, lock removed, release, fault",
                ALL_ORDERS.withFaults(1),
                LeaseExplorationTest::renewalAndRemoval);
    }

    static void renewalAndRemoval(ScenarioRun run) throws InterruptedException {
        CheckedLease lease = run.manager("m").acquireBeforeStart(RENEWED);
        run.thread("operator", () -> {
            run.sleep(RENEWAL_INTERVAL);
            run.removeLock();
        });
        run.thread("holder", () -> {
            run.sleep(RENEWAL_INTERVAL);
            lease.release();
        });
    }

    @Test
    void anotherClientCanTakeTheLockDuringItsRenewalAndRelease() {
        assertNoViolation("renewal, holder replaced, release", ALL_ORDERS, run -> {
            CheckedLease lease = run.manager("m").acquireBeforeStart(RENEWED);
            run.thread("other client", () -> {
                run.sleep(RENEWAL_INTERVAL);
                run.replaceHolder(Duration.ofMinutes(1));
            });
            run.thread("holder", () -> {
                run.sleep(RENEWAL_INTERVAL);
                lease.release();
            });
        });
    }

    @Test
    void aLeaseCanBeReleasedWhenItExpires() {
        assertNoViolation("release, expiry", ALL_ORDERS, LeaseExplorationTest::releaseAndExpiry);
        assertNoViolation("release, expiry, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::releaseAndExpiry);
    }

    static void releaseAndExpiry(ScenarioRun run) throws InterruptedException {
        CheckedLease lease = run.manager("m").acquireBeforeStart(TTL_OF_A_MINUTE);
        run.thread("holder", () -> {
            run.sleep(VALIDITY);
            lease.close();
        });
    }

    @Test
    void aLeaseCanExpireDuringItsRelease() {
        assertNoViolation(
                "release just before expiry, delay",
                ALL_ORDERS.withDelays(1),
                LeaseExplorationTest::releaseJustBeforeExpiry);
    }

    static void releaseJustBeforeExpiry(ScenarioRun run) throws InterruptedException {
        CheckedLease lease = run.manager("m").acquireBeforeStart(TTL_OF_A_MINUTE);
        run.thread("holder", () -> {
            run.sleep(VALIDITY.minusSeconds(1));
            lease.close();
        });
    }

    @Test
    void anotherManagerGetsTheLockOnlyAfterTheLeaseHasExpired() {
        assertNoViolation("expiry, successor", ALL_ORDERS, run -> {
            CheckedLease lease = run.manager("m").acquireBeforeStart(TTL_OF_A_MINUTE);
            CheckedManager other = run.manager("n");
            run.thread("holder", () -> {
                run.sleep(VALIDITY);
                lease.close();
            });
            run.thread("successor", () -> {
                run.sleep(VALIDITY);
                other.acquire(NOT_RENEWED, Duration.ofSeconds(5)).ifPresent(CheckedLease::release);
            });
        });
    }

    @Test
    void aLeaseCanBeReleasedWhileItsManagerCloses() {
        assertNoViolation("close, release", ALL_ORDERS, LeaseExplorationTest::closeAndRelease);
        assertNoViolation("close, release, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::closeAndRelease);
    }

    static void closeAndRelease(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m");
        CheckedLease lease = manager.acquireBeforeStart(RENEWED);
        run.thread("closer", manager::close);
        run.thread("holder", lease::release);
    }

    @Test
    void aLeaseCanBeReleasedWhenTheCloseGraceEnds() {
        assertNoViolation("close, release after the grace", ALL_ORDERS, run -> {
            CheckedManager manager = run.manager("m");
            CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
            run.thread("closer", manager::close);
            run.thread("holder", () -> {
                run.sleep(CLOSE_GRACE);
                lease.release();
            });
        });
    }

    @Test
    void aLockCanBeAcquiredWhileTheManagerCloses() {
        assertNoViolation("close, acquire", ALL_ORDERS, LeaseExplorationTest::closeAndAcquire);
    }

    @Test
    @Tag("search")
    void aLockCanBeAcquiredWhileTheManagerClosesWithAFaultOrADelay() {
        assertNoViolation("close, acquire, delay", ALL_ORDERS.withDelays(1), LeaseExplorationTest::closeAndAcquire);
        assertNoViolation("close, acquire, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::closeAndAcquire);
    }

    static void closeAndAcquire(ScenarioRun run) {
        CheckedManager manager = run.manager("m");
        run.thread("closer", manager::close);
        run.thread("caller", () -> manager.acquire(NOT_RENEWED, Duration.ofSeconds(5)));
    }

    @Test
    void aManagerCanCloseWhileACallWaits() {
        assertNoViolation("close, waiter", ALL_ORDERS, run -> {
            CheckedLease lease = run.manager("n").acquireBeforeStart(NOT_RENEWED);
            CheckedManager manager = run.manager("m");
            run.thread("waiter", () -> manager.acquire(NOT_RENEWED, Duration.ofSeconds(1)));
            run.thread("closer", () -> {
                run.sleep(Duration.ofMillis(500));
                manager.close();
                lease.release();
            });
        });
    }

    @Test
    void twoThreadsCanCloseAManager() {
        assertNoViolation("close, close, release", ALL_ORDERS, run -> {
            CheckedManager manager = run.manager("m");
            CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
            run.thread("closer", manager::close);
            run.thread("another closer", manager::close);
            run.thread("holder", lease::release);
        });
    }

    @Test
    void aLeaseCanBeRenewedWhenTheCloseGraceEnds() {
        assertNoViolation("close, renewal", ALL_ORDERS, LeaseExplorationTest::closeAndRenewal);
        assertNoViolation("close, renewal, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::closeAndRenewal);
    }

    static void closeAndRenewal(ScenarioRun run) throws InterruptedException {
        CheckedManager manager = run.manager("m");
        manager.acquireBeforeStart(RENEWED);
        run.thread("closer", () -> {
            run.sleep(RENEWAL_INTERVAL.minus(CLOSE_GRACE));
            manager.close();
        });
    }

    @Test
    void aLeaseCanBeReleasedWhenItsMaximumHoldEnds() {
        assertNoViolation("max hold, release", ALL_ORDERS, LeaseExplorationTest::maxHoldAndRelease);
        assertNoViolation(
                "max hold, release, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::maxHoldAndRelease);
    }

    static void maxHoldAndRelease(ScenarioRun run) throws InterruptedException {
        Duration maxHold = Duration.ofSeconds(30);
        CheckedLease lease = run.manager("m").acquireBeforeStart(NOT_RENEWED.withMaxHold(maxHold));
        run.thread("holder", () -> {
            run.sleep(maxHold);
            lease.close();
        });
    }

    @Test
    void anInterruptedAcquireLeavesNoLockInTheStore() {
        assertNoViolation("interrupt, acquire", ALL_ORDERS, LeaseExplorationTest::interruptAndAcquire);
        assertNoViolation(
                "interrupt, acquire, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::interruptAndAcquire);
    }

    static void interruptAndAcquire(ScenarioRun run) {
        CheckedManager manager = run.manager("m");
        run.thread(
                "caller",
                () -> manager.acquire(NOT_RENEWED, Duration.ofSeconds(5)).ifPresent(CheckedLease::release));
        run.thread("interrupter", () -> run.interrupt("caller"));
    }

    @Test
    void twoManagersDoNotHoldTheLockAtTheSameTime() {
        assertNoViolation("two managers compete", ALL_ORDERS, LeaseExplorationTest::twoManagersCompete);
        assertNoViolation(
                "two managers compete, fault", ALL_ORDERS.withFaults(1), LeaseExplorationTest::twoManagersCompete);
    }

    static void twoManagersCompete(ScenarioRun run) {
        for (String name : new String[] {"m", "n"}) {
            CheckedManager manager = run.manager(name);
            run.thread(
                    "caller of " + name, () -> manager.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::close));
        }
    }

    @Test
    @Tag("search")
    void eachRequestOfALeaseCanFail() {
        assertNoViolation(
                "acquire, renewal, release, fault",
                ALL_ORDERS.withFaults(1),
                LeaseExplorationTest::acquireRenewalAndRelease);
    }

    static void acquireRenewalAndRelease(ScenarioRun run) {
        CheckedManager manager = run.manager("m");
        run.thread("caller", () -> {
            Optional<CheckedLease> lease = manager.tryAcquire(RENEWED);
            run.sleep(RENEWAL_INTERVAL);
            lease.ifPresent(CheckedLease::close);
        });
    }
}
