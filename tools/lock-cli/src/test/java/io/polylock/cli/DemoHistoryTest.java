// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.cli.WorkerEvent.Kind;
import io.polylock.tck.history.Hold;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("tools")
class DemoHistoryTest {

    private final DemoHistory history = new DemoHistory();

    @Test
    void aReleasedHoldEndsWithItsRelease() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.VALID, 101, 7, 900);
        add(Kind.RELEASING, 300, 7, 0);

        assertThat(history.holds()).extracting(DemoHistoryTest::describe).containsExactly("token 7 from 100 to 300");
        assertThat(history.summary(1).acquisitions()).isEqualTo(1);
        assertThat(history.summary(1).longestWaitNanos()).isEqualTo(30);
        assertThat(history.summary(1).expired()).isZero();
        assertThat(history.summary(1).lost()).isZero();
    }

    @Test
    void aReleaseExtendsTheHoldOfARenewableLeaseBeyondTheLastKnownValidity() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.VALID, 101, 7, 200);
        add(Kind.RELEASING, 300, 7, 0);

        assertThat(history.holds()).extracting(DemoHistoryTest::describe).containsExactly("token 7 from 100 to 300");
    }

    @Test
    void aHoldOfAPausedWorkerEndsWithItsValidity() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.VALID, 101, 7, 900);
        add(Kind.COUNTER_SKIPPED, 5_000, 7, 0);
        add(Kind.LOST, 5_001, 7, 0);
        add(Kind.RELEASE_FAILED, 5_002, 7, 0);

        assertThat(history.holds()).extracting(DemoHistoryTest::describe).containsExactly("token 7 from 100 to 900");
        assertThat(history.summary(1).lost()).isEqualTo(1);
        assertThat(history.summary(1).expired()).isZero();
    }

    @Test
    void aHoldThatWasRevokedEndsWhenItsWorkerIsNotified() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.VALID, 101, 7, 900);
        add(Kind.LOST, 400, 7, 0);

        assertThat(history.holds()).extracting(DemoHistoryTest::describe).containsExactly("token 7 from 100 to 400");
    }

    @Test
    void aLateReportOfALossDoesNotEndTheNextHold() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.VALID, 101, 7, 900);
        add(Kind.COUNTER_SKIPPED, 5_000, 7, 0);
        add(Kind.ACQUIRED, 6_000, 8, 30);
        add(Kind.LOST, 6_001, 7, 0);
        add(Kind.VALID, 6_002, 8, 7_000);
        add(Kind.RELEASING, 6_500, 8, 0);

        assertThat(history.holds())
                .extracting(DemoHistoryTest::describe)
                .containsExactly("token 7 from 100 to 900", "token 8 from 6000 to 6500");
    }

    @Test
    void theHoldOfAKilledWorkerExpires() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.VALID, 101, 7, 900);
        history.ended(1);

        assertThat(history.holds()).extracting(DemoHistoryTest::describe).containsExactly("token 7 from 100 to 900");
        assertThat(history.summary(1).expired()).isEqualTo(1);
    }

    @Test
    void aWorkerThatEndsWithoutALeaseLeavesNone() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.RELEASING, 300, 7, 0);
        history.ended(1);

        assertThat(history.summary(1).expired()).isZero();
    }

    @Test
    void aWorkerThatChecksItsLeaseHasDoneItsWork() {
        add(Kind.ACQUIRED, 100, 7, 30);
        add(Kind.WORKING, 110, 7, 3);
        assertThat(history.isWorking(1, 100)).isTrue();
        assertThat(history.isWorking(1, 99)).isFalse();

        add(Kind.WORK_DONE, 200, 7, 0);
        assertThat(history.isWorking(1, 100)).isFalse();
    }

    @Test
    void aWaitThatTheEndInterruptsCounts() {
        add(Kind.WAITING, 100, 0, 0);
        add(Kind.ACQUIRED, 110, 7, 10);
        add(Kind.RELEASING, 120, 7, 0);
        add(Kind.WAITING, 200, 0, 0);
        add(Kind.STOPPED, 900, 0, 0);

        assertThat(history.summary(1).longestWaitNanos()).isEqualTo(700);
    }

    @Test
    void anEventIsReadFromItsLine() {
        WorkerEvent event = new WorkerEvent(Kind.RELEASE_FAILED, -5, 7, 9, "LeaseLostException: lost (EXPIRED): so");

        assertThat(WorkerEvent.parse(event.line())).contains(event);
        assertThat(WorkerEvent.parse(new WorkerEvent(Kind.STOPPED, 1, 0, 0, "").line()))
                .contains(new WorkerEvent(Kind.STOPPED, 1, 0, 0, ""));
        assertThat(WorkerEvent.parse("WARNING: something else")).isEmpty();
        assertThat(WorkerEvent.parse("STOPPED x 0 0 ")).isEmpty();
    }

    @Test
    void aHoldIsInvokedWhenItsWaitBegan() {
        add(Kind.ACQUIRED, 100, 0, 30);
        history.ended(1);

        assertThat(history.holds()).containsExactly(new Hold(1, 70, 100, List.of(), 100, OptionalLong.empty()));
    }

    private static String describe(Hold hold) {
        return "token " + hold.token().orElse(0) + " from " + hold.returnedNanos() + " to " + hold.untilNanos();
    }

    private void add(Kind kind, long nanos, long token, long number) {
        history.add(1, new WorkerEvent(kind, nanos, token, number, ""));
    }
}
