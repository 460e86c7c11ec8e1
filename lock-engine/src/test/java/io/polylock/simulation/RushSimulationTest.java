// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockMode;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.Handover;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the calls that a lock serves in a {@link Rush} with those that it serves while few enough wait that none times out. */
class RushSimulationTest {

    private static final long SEED = Long.getLong("polylock.simulation.seed", 1);
    private static final int FEW_CALLERS = 12;

    @Test
    void oneLockKeepsServing() {
        assertKeepsItsRate(Setup.ofRush(1, List.of()), Rush.Kind.BLOCKING, 5);
    }

    @Tag("gate")
    @ParameterizedTest
    @EnumSource
    void onOneManager(Rush.Kind kind) {
        assertKeepsItsRate(Setup.ofRush(1, List.of()), kind, 1.5, 5, 20);
    }

    @Tag("gate")
    @ParameterizedTest
    @EnumSource
    void onSeveralManagers(Rush.Kind kind) {
        assertKeepsItsRate(Setup.ofRush(3, List.of()), kind, 1.5, 5, 20);
    }

    @Tag("gate")
    @ParameterizedTest
    @EnumSource
    void onAStoreWithFewFeatures(Rush.Kind kind) {
        assertKeepsItsRate(
                Setup.ofRush(1, List.of(Handover.class, ReleaseSignals.class, AsyncRequests.class)), kind, 1.5, 5);
    }

    @Tag("gate")
    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void transfersAreServedBesideDeposits(int managers) {
        Bank.Served served = new Bank(SEED, Setup.ofRush(managers, List.of())).run();

        System.out.println(managers + " managers: " + served);
        assertThat(served.transfers()).isGreaterThan(served.deposits() / (3 * managers));
        assertThat(served.overtakers()).isZero();
    }

    /** With these seeds, the wait of a transfer ends during the hand-over of its second lock. */
    @Tag("gate")
    @ParameterizedTest
    @ValueSource(longs = {11, 16})
    void theShortRestOfAWaitDoesNotChangeTheOrder(long seed) {
        assertThat(new Bank(seed, Setup.ofRush(1, List.of())).run().overtakers())
                .isZero();
    }

    @Tag("search")
    @ParameterizedTest
    @EnumSource(
            from = "NO_CONNECTION",
            to = "PAUSED_THREAD",
            mode = EnumSource.Mode.EXCLUDE,
            names = "INTERRUPTED_REQUEST")
    void theOrderReturnsAfterAFault(Fault fault) {
        Bank.Served served = new Bank(SEED, Setup.ofRush(1, List.of(), fault)).run();

        System.out.println(fault + ": " + served);
        assertThat(served.overtakers()).isZero();
        assertThat(served.transfers()).isPositive();
    }

    private static void assertKeepsItsRate(Setup setup, Rush.Kind kind, double... loads) {
        List<Call> usual = new Rush(SEED, setup, kind).run(Duration.ofMillis(1), FEW_CALLERS);
        for (double load : loads) {
            Duration interval = Rush.MEASURED.dividedBy(Math.round(load * usual.size()));

            List<Call> served = new Rush(SEED, setup, kind).run(interval, Integer.MAX_VALUE);

            String run = kind + " on " + setup.managers() + " managers at " + load + " times the capacity";
            System.out.println(run + ": " + served.size() + " of " + usual.size() + " calls, " + writers(served)
                    + " of " + writers(usual) + " writers");
            assertThat((double) served.size()).as(run).isGreaterThanOrEqualTo(0.9 * usual.size());
            assertThat((double) writers(served)).as("writers of " + run).isGreaterThanOrEqualTo(0.9 * writers(usual));
            assertThat(served.stream().map(call -> call.client.name).distinct())
                    .as(run)
                    .hasSize(setup.managers());
        }
    }

    private static long writers(List<Call> calls) {
        return calls.stream()
                .filter(call -> call.terms.mode() == LockMode.WRITE)
                .count();
    }
}
