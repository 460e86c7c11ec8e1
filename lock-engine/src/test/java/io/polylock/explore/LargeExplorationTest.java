// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import static io.polylock.explore.Bounds.ALL_ORDERS;
import static io.polylock.explore.Explorer.assertNoViolation;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scenarios of the other exploration tests with wider bounds, which take minutes. */
@Tag("long")
class LargeExplorationTest {

    @Test
    void leasesWithMoreFaultsAndDelays() {
        assertNoViolation("two releases, 2 faults", ALL_ORDERS.withFaults(2), LeaseExplorationTest::twoReleases);
        assertNoViolation(
                "release, renewal, 2 faults", ALL_ORDERS.withFaults(2), LeaseExplorationTest::releaseAndRenewal);
        assertNoViolation(
                "release just before expiry, 2 delays",
                ALL_ORDERS.withDelays(2),
                LeaseExplorationTest::releaseJustBeforeExpiry);
        assertNoViolation(
                "interrupt, acquire, 2 faults", ALL_ORDERS.withFaults(2), LeaseExplorationTest::interruptAndAcquire);
        assertNoViolation(
                "two managers compete, 2 faults", ALL_ORDERS.withFaults(2), LeaseExplorationTest::twoManagersCompete);
        assertNoViolation(
                "acquire, renewal, release, 2 faults",
                ALL_ORDERS.withFaults(2),
                LeaseExplorationTest::acquireRenewalAndRelease);
    }

    @Test
    void undosWithMoreFaultsAndDelays() {
        assertNoViolation("unknown acquire, 3 faults", ALL_ORDERS.withFaults(3), UndoExplorationTest::unknownAcquire);
        assertNoViolation(
                "unknown acquire, 2 delays",
                ALL_ORDERS.withFaults(1).withDelays(2),
                UndoExplorationTest::unknownAcquire);
        assertNoViolation(
                "unknown acquire, successor, 2 faults", ALL_ORDERS.withFaults(2), UndoExplorationTest::successor);
    }

    @Test
    void queuesWithMoreSteps() {
        assertNoViolation(
                "release, subscription in the background, fault",
                ALL_ORDERS.withFaults(1),
                QueueExplorationTest::waiterOfAnotherManager);
        assertNoViolation("expiry, release, waiter", ALL_ORDERS, QueueExplorationTest::leaseExpires);
        assertNoViolation(
                "release, waiter of another manager interrupted",
                ALL_ORDERS,
                QueueExplorationTest::firstWaiterOfAnotherManagerIsInterrupted);
        assertNoViolation(
                "release, waiter times out, delay", ALL_ORDERS.withDelays(1), QueueExplorationTest::waiterTimesOut);
    }
}
