// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import static io.polylock.jdbc.internal.hosts.Nodes.member;
import static io.polylock.jdbc.internal.hosts.Nodes.onTimeline;
import static io.polylock.jdbc.internal.hosts.Nodes.readOnly;
import static io.polylock.jdbc.internal.hosts.Nodes.restartedWritable;
import static io.polylock.jdbc.internal.hosts.Nodes.writable;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.jdbc.internal.hosts.Node.Role;
import io.polylock.memory.VirtualClock;
import io.polylock.servers.LogCapture;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import org.junit.jupiter.api.Test;

/** The rules for the connections of an application's data source, in virtual time. */
class LentHostsTest {

    private final VirtualClock clock = new VirtualClock();
    private final LentHosts hosts = new LentHosts(clock);

    @Test
    void theNodesOfAClusterAreAllUsed() throws SQLException {
        accepted(member("a"), member("b"), member("a"), member(Role.FOLLOWER, "c", "all", Duration.ZERO));
    }

    @Test
    void theLocksFollowAFailoverAndTheWayBack() throws SQLException {
        accepted(writable("a"), writable("b"));
        rejected(readOnly("a"));
        accepted(writable("a"));
    }

    @Test
    void theLocksLeaveADemotedPrimaryAtOnce() throws SQLException {
        accepted(writable("a"), writable("b"), readOnly("b"), restartedWritable("a"));
    }

    @Test
    void anotherServerOnTheSameTimelineWasNotPromoted() throws SQLException {
        accepted(onTimeline("a", 1));
        rejected(onTimeline("b", 1));
        accepted(onTimeline("c", 2));
    }

    @Test
    void aPrimaryThatHasRestartedIsUsedThroughEitherProxy() throws SQLException {
        assertThat(hosts.accepts(new Object(), "one", () -> onTimeline("a", 1))).isTrue();
        assertThat(hosts.accepts(new Object(), "other", () -> onTimeline("a", 1)))
                .isTrue();
        assertThat(hosts.accepts(new Object(), "one", () -> Nodes.single(Role.PRIMARY, "restarted", 100, 1)))
                .isTrue();
    }

    @Test
    void aFormerPrimaryIsUsedWithAWarningOnceNothingElseIsLent() throws SQLException {
        accepted(writable("a"), writable("b"));
        try (LogCapture log = LogCapture.of("io.polylock", Level.WARNING)) {
            acceptedOnlyAfter(Duration.ofSeconds(30), restartedWritable("a"));
            assertThat(log.messages()).singleElement().asString().contains("may lack them");
        }
    }

    @Test
    void aConnectionToThePrimaryRestartsThatWait() throws SQLException {
        accepted(writable("a"), writable("b"));
        rejected(restartedWritable("a"));
        clock.advance(Duration.ofSeconds(29));
        accepted(writable("b"));
        acceptedOnlyAfter(Duration.ofSeconds(30), restartedWritable("a"));
    }

    @Test
    void anEarlierTimelineIsNotRejectedForEver() throws SQLException {
        accepted(onTimeline("b", 2));
        acceptedOnlyAfter(Duration.ofMinutes(5), onTimeline("a", 1));
    }

    @Test
    void aHostThatWasWritableBesideThePrimaryWaitsAfterItsDemotion() throws SQLException {
        accepted(writable("a"), writable("b"));
        rejected(restartedWritable("a"));
        accepted(writable("b"), readOnly("b"));
        acceptedOnlyAfter(Duration.ofSeconds(30), restartedWritable("a"));
    }

    @Test
    void aNodeOutsideItsClusterIsRejected() throws SQLException {
        accepted(member("a"));
        rejected(member(Role.DETACHED, "b", "all", Duration.ZERO));
        rejected(restartedWritable("c"));
        acceptedOnlyAfter(Duration.ofSeconds(30), restartedWritable("a"));
    }

    @Test
    void theLocksDoNotReturnToAnotherPartOfASplitCluster() throws SQLException {
        Node alone = member(Role.PRIMARY, "a", "only a", Duration.ZERO);
        accepted(alone, member("b"));
        rejected(alone);
        accepted(member("a"));
    }

    @Test
    void aNodeWhoseClockIsAheadIsRefused() throws SQLException {
        accepted(member("a"));
        assertThatThrownBy(() -> lend(member(Role.PRIMARY, "b", "all", Duration.ofMillis(251))))
                .hasMessageContaining("251 ms ahead");
    }

    @Test
    void twoServersThatStayWritableAreRefusedUntilOneIsReadOnly() throws SQLException {
        accepted(writable("a"), writable("b"));
        rejected(writable("a"));
        assertThatThrownBy(() -> lend(writable("b"))).hasMessageContaining("two writable hosts");
        rejected(readOnly("a"));
        accepted(writable("b"));
    }

    @Test
    void aSessionAsksItsServerOnceAMinute() throws SQLException {
        AtomicInteger questions = new AtomicInteger();
        for (int second = 0; second < 120; second++) {
            var _ = hosts.accepts(this, "a", () -> {
                questions.incrementAndGet();
                return writable("a");
            });
            clock.advance(Duration.ofSeconds(1));
        }
        assertThat(questions).hasValue(2);
    }

    private void acceptedOnlyAfter(Duration wait, Node node) throws SQLException {
        rejected(node);
        clock.advance(wait.minusSeconds(1));
        rejected(node);
        clock.advance(Duration.ofSeconds(1));
        accepted(node, node);
    }

    private void accepted(Node... nodes) throws SQLException {
        for (Node node : nodes) {
            assertThat(lend(node)).as("accepts %s", node).isTrue();
        }
    }

    private void rejected(Node node) throws SQLException {
        assertThat(lend(node)).as("accepts %s", node).isFalse();
    }

    private boolean lend(Node node) throws SQLException {
        return hosts.accepts(new Object(), node.server(), () -> node);
    }
}
