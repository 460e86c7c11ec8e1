// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import static io.polylock.redis.internal.cluster.ScriptedCluster.A;
import static io.polylock.redis.internal.cluster.ScriptedCluster.B;
import static io.polylock.redis.internal.cluster.ScriptedCluster.C;
import static io.polylock.redis.internal.cluster.ScriptedCluster.CALL;
import static io.polylock.redis.internal.cluster.ScriptedCluster.LIMIT;
import static io.polylock.redis.internal.cluster.ScriptedCluster.ask;
import static io.polylock.redis.internal.cluster.ScriptedCluster.error;
import static io.polylock.redis.internal.cluster.ScriptedCluster.moved;
import static io.polylock.redis.internal.cluster.ScriptedCluster.noAnswer;
import static io.polylock.redis.internal.cluster.ScriptedCluster.slots;
import static io.polylock.redis.internal.cluster.ScriptedCluster.unreachable;
import static io.polylock.servers.testing.TestRequests.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.cluster.ScriptedCluster.Attempt;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which node of a cluster gets a script, and when. The tests run in virtual time, and begin at 100 ms with known slots. */
class ClusterRoutingTest {

    enum Caller {
        BLOCKING,
        ASYNCHRONOUS
    }

    private final ScriptedCluster cluster = new ScriptedCluster();

    @AfterEach
    void close() {
        cluster.close();
    }

    @BeforeEach
    void connect() {
        cluster.connect();
    }

    @ParameterizedTest
    @EnumSource
    void followsMovedAtOnceAndRemembersTheNewMaster(Caller caller) {
        cluster.fail(A, 1, moved(B));

        assertThat(run(caller)).isEqualTo(B);
        assertThat(run(caller)).isEqualTo(B);

        assertThat(cluster.attempts)
                .containsExactly(new Attempt(A, 100, CALL), new Attempt(B, 100, CALL), new Attempt(B, 100, CALL));
        assertThat(cluster.queries).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void followsAskForOneAttempt(Caller caller) {
        cluster.fail(A, 1, ask(B));
        cluster.fail(B, 1, error("TRYAGAIN"));

        assertThat(run(caller)).isEqualTo(A);

        assertThat(cluster.attempts)
                .containsExactly(
                        new Attempt(A, 100, CALL),
                        new Attempt(B, 100, CALL.toImporter()),
                        new Attempt(A, 105, CALL.withoutOptionalKey()));
    }

    @ParameterizedTest
    @EnumSource
    void givesUpAfterEightAttemptsIfTwoNodesNameEachOther(Caller caller) {
        cluster.fail(A, 10, moved(B));
        cluster.fail(B, 10, moved(A));

        assertThat(failure(() -> run(caller)).outcome()).isEqualTo(Outcome.NOT_APPLIED);

        assertThat(cluster.attempts)
                .extracting(Attempt::millis)
                .containsExactly(100L, 100L, 105L, 115L, 135L, 175L, 255L, 415L);
    }

    @ParameterizedTest
    @EnumSource
    void repeatsAfterTryAgainWithGrowingPausesAndWithoutTheOptionalKey(Caller caller) {
        cluster.fail(A, 2, error("TRYAGAIN"));

        assertThat(run(caller)).isEqualTo(A);

        Script.Call shorter = CALL.withoutOptionalKey();
        assertThat(cluster.attempts)
                .containsExactly(new Attempt(A, 100, CALL), new Attempt(A, 105, shorter), new Attempt(A, 115, shorter));
        assertThat(cluster.queries).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void readsTheSlotsAfterClusterDownAndRepeatsOnTheNewMaster(Caller caller) {
        cluster.fail(A, 1, error("CLUSTERDOWN The cluster is down"));
        cluster.report(slots("", B, A), B, C);

        assertThat(run(caller)).isEqualTo(B);

        assertThat(cluster.attempts).containsExactly(new Attempt(A, 100, CALL), new Attempt(B, 105, CALL));
        assertThat(cluster.queries).containsExactly(B);
    }

    @ParameterizedTest
    @EnumSource
    void readsTheSlotsAtMostTenTimesASecondWhileTheClusterIsDown(Caller caller) {
        cluster.fail(A, 5, error("CLUSTERDOWN The cluster is down"));

        assertThat(run(caller)).isEqualTo(A);

        assertThat(cluster.attempts).extracting(Attempt::millis).containsExactly(100L, 105L, 115L, 135L, 175L, 255L);
        assertThat(cluster.queries).as("at 105 and 255 ms").hasSize(2);
    }

    @ParameterizedTest
    @EnumSource
    void aPauseEndsAtTheDeadline(Caller caller) {
        cluster.fail(A, 10, error("TRYAGAIN"));

        assertThat(failure(() -> run(caller, Duration.ofMillis(30))).outcome()).isEqualTo(Outcome.NOT_APPLIED);

        assertThat(cluster.attempts).hasSize(3);
        assertThat(cluster.millis()).isEqualTo(130);
    }

    @ParameterizedTest
    @EnumSource
    void neverRepeatsAnUnknownOutcomeButLooksForTheMasterBeforeTheNextRequest(Caller caller) {
        cluster.fail(A, 1, noAnswer());
        cluster.report(slots("", B, A), B, C);

        assertThat(failure(() -> run(caller)).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(cluster.nodesOfAttempts()).containsExactly(A);

        assertThat(run(caller)).isEqualTo(B);
    }

    @ParameterizedTest
    @EnumSource
    void repeatsARequestToAnUnreachableNodeOnlyIfItsSlotHasAnotherMaster(Caller caller) {
        cluster.fail(A, 2, unreachable());
        assertThat(failure(() -> run(caller)).outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(cluster.nodesOfAttempts()).containsExactly(A);

        cluster.clock.advance(Duration.ofMillis(100));
        cluster.report(slots("", B, A), B, C);

        assertThat(run(caller)).isEqualTo(B);
        assertThat(cluster.nodesOfAttempts()).containsExactly(A, A, B);
    }

    @Test
    void anInterruptEndsAPauseAndStaysSet() {
        cluster.fail(A, 1, error("TRYAGAIN"));

        boolean isInterrupted = cluster.await(() -> {
            Thread.currentThread().interrupt();
            Deadline deadline = cluster.threads.deadlineIn(LIMIT);
            assertThat(failure(() -> cluster.executor.run(CALL, QueueKind.HOLDER, deadline))
                            .outcome())
                    .isEqualTo(Outcome.NOT_APPLIED);
            return Thread.interrupted();
        });

        assertThat(isInterrupted).isTrue();
        assertThat(cluster.attempts).hasSize(1);
    }

    @Test
    void aBatchRepeatsRedirectedScriptsAndNoneWithAnUnknownOutcome() {
        cluster.fail(A, 1, noAnswer());
        cluster.fail(A, 2, moved(B));

        List<ScriptResult> results = cluster.await(
                () -> cluster.executor.runAll(List.of(CALL, CALL, CALL), cluster.threads.deadlineIn(LIMIT)));

        assertThat(results.get(0)).isInstanceOf(ScriptResult.Failed.class);
        assertThat(results.subList(1, 3)).containsOnly(new ScriptResult.Reply(B));
        assertThat(cluster.nodesOfAttempts()).containsExactly(A, A, B, B);
    }

    private Object run(Caller caller) {
        return run(caller, LIMIT);
    }

    private Object run(Caller caller, Duration limit) {
        Deadline deadline = cluster.threads.deadlineIn(limit);
        return caller == Caller.BLOCKING
                ? cluster.await(() -> cluster.executor.run(CALL, QueueKind.ACQUIRE, deadline))
                : cluster.await(cluster.executor.submit(CALL, QueueKind.ACQUIRE, deadline));
    }
}
