// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import static io.polylock.explore.Bounds.ALL_ORDERS;
import static io.polylock.explore.CheckedManager.ANSWER_WITHIN;
import static io.polylock.explore.CheckedManager.NOT_RENEWED;
import static io.polylock.explore.Explorer.assertNoViolation;

import io.polylock.explore.CheckedManager.Config;
import io.polylock.memory.MemoryStore.Network;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Scenarios in which a request has an unknown outcome. In every order of the steps, the undo frees the lock, even if the request
 * arrives at the store after the first release of the undo.
 */
class UndoExplorationTest {

    @Test
    void anAcquireWithUnknownOutcomeIsUndone() {
        assertNoViolation("unknown acquire", ALL_ORDERS.withFaults(1), UndoExplorationTest::unknownAcquire);
    }

    @Test
    @Tag("search")
    void anAcquireWithUnknownOutcomeIsUndoneWithADelay() {
        assertNoViolation(
                "unknown acquire, delay", ALL_ORDERS.withFaults(1).withDelays(1), UndoExplorationTest::unknownAcquire);
    }

    static void unknownAcquire(ScenarioRun run) {
        CheckedManager manager = run.manager("m");
        run.thread("caller", () -> manager.tryAcquire(NOT_RENEWED));
    }

    @Test
    @Tag("search")
    void theRepetitionsOfAFirstCallAreUndoneAndEndInTime() {
        assertNoViolation("first connection, 2 faults", ALL_ORDERS.withFaults(2), run -> {
            CheckedManager manager = run.manager("m", Config.DEFAULT.withFirstConnection(Duration.ofMillis(4_300)));
            run.thread("caller", () -> manager.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::close));
        });
    }

    @Test
    void anUndoDoesNotFreeTheLockOfASuccessor() {
        assertNoViolation("unknown acquire, successor", ALL_ORDERS.withFaults(1), UndoExplorationTest::successor);
    }

    static void successor(ScenarioRun run) {
        CheckedManager manager = run.manager("m");
        CheckedManager other = run.manager("n");
        run.thread("caller", () -> manager.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::close));
        run.thread("successor", () -> {
            run.sleep(ANSWER_WITHIN);
            other.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::close);
        });
    }

    @Test
    void aReleaseWithUnknownOutcomeCanBeRepeated() {
        assertNoViolation("unknown release, repeated", ALL_ORDERS.withFaults(1), run -> {
            CheckedLease lease = run.manager("m").acquireBeforeStart(NOT_RENEWED);
            run.thread("holder", () -> {
                lease.release();
                lease.close();
            });
        });
    }

    @Test
    @Tag("search")
    void aReleaseIsRepeatedWhenTheStoreAnswersAgain() {
        assertNoViolation("unknown release, network down and up", ALL_ORDERS, run -> {
            CheckedLease lease = run.manager("m").acquireBeforeStart(NOT_RENEWED);
            run.thread("holder", () -> {
                run.setNetwork(Network.LOSES_REQUESTS);
                lease.release();
            });
            run.thread("operator", () -> {
                run.sleep(Duration.ofSeconds(1));
                run.setNetwork(Network.UP);
            });
        });
    }

    @Test
    @Tag("search")
    void aFinishedUndoMakesRoomForTheNext() {
        assertNoViolation("capacity for one undo, two unknown acquires", ALL_ORDERS.withFaults(2), run -> {
            CheckedManager manager = run.manager("m", Config.DEFAULT.withUndoCapacity(1));
            run.thread("caller", () -> {
                manager.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::release);
                run.sleep(Duration.ofSeconds(10));
                manager.tryAcquire(NOT_RENEWED);
            });
        });
    }

    @Test
    void aManagerCanCloseDuringAnUndo() {
        assertNoViolation("unknown acquire, close", ALL_ORDERS.withFaults(1), run -> {
            CheckedManager manager = run.manager("m");
            run.thread("caller", () -> {
                manager.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::release);
                manager.close();
            });
        });
    }
}
