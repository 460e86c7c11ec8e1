// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.LockBackend;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** What a quorum tells its operators. */
class OperatorEventsTest {

    private static final Duration CHECK = Duration.ofSeconds(15);

    @AutoClose
    private final VirtualQuorum quorum = new VirtualQuorum(5);

    private RedlockBackend busyClient(RedlockOptions options, int... nodes) throws Exception {
        RedlockBackend client = quorum.open(options, nodes);
        assertThat(client.release(quorum.acquire(client, "job"))).isEqualTo(Ownership.HELD);
        return client;
    }

    @Test
    void aNodeThatRefusesIsReportedOnceAMinute() throws Exception {
        quorum.refuse(2);
        var _ = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);

        quorum.clock.advance(Duration.ofSeconds(59));
        assertThat(quorum.events).containsExactly("refuses [node 2, wrong password]");
        quorum.clock.advance(CHECK);
        assertThat(quorum.events).hasSize(2);
    }

    @Test
    void aNodeWhoseClockIsBehindIsReported() throws Exception {
        quorum.store(2).moveClock(Duration.ofSeconds(-5));

        var _ = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);
        quorum.clock.advance(Duration.ZERO);

        assertThat(quorum.events).anyMatch(event -> event.startsWith("refuses [node 2, its clock is more than 1 s"));
    }

    /** A node connects during its first request, and may check its settings during the second. */
    @Test
    void twoSlowAnswersDoNotFalsifyTheOffsetOfAClock() throws Exception {
        Duration within = Duration.ofSeconds(14);
        AtomicInteger reads = new AtomicInteger();
        LockBackend node = InterceptedBackend.blocking(quorum.store(0), (operation, answerWithin) -> {
            if (answerWithin.equals(within.dividedBy(2)) && reads.incrementAndGet() <= 2) {
                assertDoesNotThrow(() -> quorum.clock.newPause().await(Duration.ofMillis(400)));
            }
        });
        try (RedlockBackend client = RedlockBackend.of(List.of(node), RedlockOptions.DEFAULTS, quorum.clock)) {
            List<NodeStatus> status = quorum.clock.join(quorum.clock.fork(() -> client.nodes(within)), within);

            assertThat(reads).hasValueGreaterThan(1);
            assertThat(status.get(0).clockOffset()).contains(Duration.ZERO);
        }
    }

    @Test
    void anIdleQuorumIsReadyAfterRestartsAndSendsEightRequestsAMinuteToEachNode() throws Exception {
        RedlockBackend client = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);
        IntStream.range(0, 3).forEach(node -> quorum.store(node).restartEmpty());
        quorum.clock.advance(Duration.ofSeconds(61).plus(CHECK));
        assertThat(quorum.events).hasSize(3).allMatch(event -> event.startsWith("quarantined"));
        quorum.requests.clear();

        quorum.clock.advance(Duration.ofMinutes(1));

        assertThat(quorum.requests).hasSize(3 * 8);
        var _ = quorum.acquire(client, "nightly");
    }

    @Test
    void anIdleQuorumReportsANodeThatFailsAndReturns() {
        var _ = quorum.open();
        quorum.store(1).setNetwork(Network.REFUSES);
        quorum.clock.advance(CHECK);
        quorum.store(1).setNetwork(Network.UP);
        quorum.clock.advance(Duration.ofSeconds(1));

        assertThat(quorum.events).containsExactly("down [node 1, no connection to the memory store]", "up [node 1]");
    }

    @Test
    void theFailureOfANewQuorumNamesTheTimeAndTheCommand() {
        IntStream.range(0, 5).forEach(node -> quorum.store(node).restartEmpty());
        RedlockBackend client = quorum.open();
        assertThatThrownBy(() -> client.tryAcquire(VirtualQuorum.request("job")))
                .hasMessageContaining("count in 61 s");
        quorum.clock.advance(Duration.ofSeconds(20));

        assertThatThrownBy(() -> client.tryAcquire(VirtualQuorum.request("job")))
                .hasMessageContainingAll("count in 41 s", "polylock quorum init");
    }

    @Test
    void theCommandIsNotProposedForAQuorumThatIsInUse() {
        IntStream.range(0, 3).forEach(node -> quorum.store(node).restartEmpty());

        assertThatThrownBy(() -> quorum.open().tryAcquire(VirtualQuorum.request("job")))
                .hasMessageContaining("count in 61 s")
                .hasMessageNotContaining("init");
    }

    static Stream<Arguments> differences() {
        RedlockOptions same = RedlockOptions.DEFAULTS;
        return Stream.of(
                Arguments.of(same, new int[] {0, 1, 2, 3, 4}, "5 nodes"),
                Arguments.of(same, new int[] {0, 1, 3}, "a node that this client does not have"),
                Arguments.of(same.withMaxTtl(Duration.ofMinutes(2)), new int[] {0, 1, 2}, "maxTtl 120 s"),
                Arguments.of(same.withMaxSkew(Duration.ofSeconds(2)), new int[] {0, 1, 2}, "maxSkew 2 s"));
    }

    @ParameterizedTest
    @MethodSource("differences")
    void bothClientsReportADifference(RedlockOptions options, int[] nodes, String difference) throws Exception {
        RedlockBackend unused = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);
        unused = busyClient(options, nodes);

        quorum.clock.advance(CHECK.multipliedBy(3));

        assertThat(quorum.events)
                .hasSize(2)
                .allMatch(event -> event.startsWith("clientsDisagree") && event.contains(difference));
    }

    @Test
    void anotherOrderOtherLocalOptionsAndRestartsAreNoDifference() throws Exception {
        RedlockBackend unused = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);
        quorum.clock.advance(Duration.ofSeconds(7));
        unused = busyClient(RedlockOptions.DEFAULTS.withNodeDeadline(CHECK), 2, 1, 0);

        for (int node = 0; node < 3; node++) {
            quorum.clock.advance(Duration.ofSeconds(95));
            quorum.store(node).restartEmpty();
            unused = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);
        }
        quorum.clock.advance(Duration.ofMinutes(2));

        assertThat(quorum.events).isNotEmpty().allMatch(event -> event.startsWith("quarantined"));
    }

    @Test
    void aStoppedNodeAndItsReplacementAreNoDifference() throws Exception {
        RedlockBackend unused = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);
        quorum.clock.advance(CHECK.multipliedBy(2));
        quorum.store(2).setNetwork(Network.REFUSES);
        assertThat(unused.release(VirtualQuorum.request("job"))).isEqualTo(Ownership.ABSENT);
        quorum.store(3).restartEmpty();

        unused = busyClient(RedlockOptions.DEFAULTS, 0, 1, 3);
        quorum.clock.advance(Duration.ofMinutes(3));

        assertThat(quorum.events).noneMatch(event -> event.startsWith("clientsDisagree"));
    }

    @Test
    void aFullNodeIsReportedWithoutRequestsAndStaysDown() throws Exception {
        var _ = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);
        quorum.clock.advance(Duration.ofSeconds(1));

        quorum.fill(2);
        quorum.clock.advance(CHECK.multipliedBy(2));

        assertThat(quorum.events).containsExactly("down [node 2, out of memory]");
    }

    @Test
    void aClientThatOnlyLooksIsNoDifference() throws Exception {
        var _ = busyClient(RedlockOptions.DEFAULTS, 0, 1, 2);

        assertThat(quorum.open().nodes(VirtualQuorum.LIMIT)).hasSize(5);
        quorum.clock.advance(Duration.ofMinutes(1));

        assertThat(quorum.events).isEmpty();
    }
}
