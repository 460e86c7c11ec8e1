// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import static io.polylock.jdbc.internal.hosts.Nodes.member;
import static io.polylock.jdbc.internal.hosts.Nodes.onTimeline;
import static io.polylock.jdbc.internal.hosts.Nodes.readOnly;
import static io.polylock.jdbc.internal.hosts.Nodes.restartedWritable;
import static io.polylock.jdbc.internal.hosts.Nodes.writable;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.jdbc.internal.driver.SqlSupplier;
import io.polylock.jdbc.internal.hosts.Node.Role;
import io.polylock.memory.VirtualClock;
import io.polylock.servers.LogCapture;
import io.polylock.spi.support.BackendThreads;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The rules for the hosts of a URL, in virtual time. {@code HostListScenarios} applies them to real servers. */
class SinglePrimaryTest {

    private final VirtualClock clock = new VirtualClock();
    private final Map<String, Node> reachable = new ConcurrentHashMap<>();

    @AutoClose
    private final BackendThreads threads = new BackendThreads("hosts", clock);

    @AutoClose
    private final LogCapture log = LogCapture.of("io.polylock", Level.WARNING);

    private final SinglePrimary running = newManager();

    @Test
    void theFirstHostThatCanCommitIsThePrimary() throws SQLException {
        serve(readOnly("a"), writable("b"));
        assertUses(running, "b");
    }

    @Test
    void aNodeOfTheSameClusterTakesOver() throws SQLException {
        start(member("a"), member("b"));
        serve(member("b"));
        assertUses(running, "b");
    }

    @Test
    void aLaterTimelineTakesOverWithoutHavingBeenSeen() throws SQLException {
        start(onTimeline("a", 1));
        serve(onTimeline("b", 2));
        assertUses(running, "b");
    }

    @Test
    void aFormerPrimaryThatRestartsWritableIsNotUsed() throws SQLException {
        start(writable("a"), readOnly("b"));
        serve(writable("b"));
        serve(restartedWritable("a"), writable("b"));

        assertUses(running, "b");
        assertThat(log.messages()).singleElement().asString().contains("a is writable");
        assertRefused(newManager(), "two writable hosts");
    }

    @Test
    void aReplicaThatIsPromotedBesideThePrimaryTakesOverOnlyIfThatIsUnreachable() throws SQLException {
        start(writable("a"), readOnly("b"));
        serve(writable("a"), writable("b"));
        assertUses(running, "a");
        assertThat(log.messages()).singleElement().asString().contains("b is writable");
        assertRefused(newManager(), "two writable hosts");

        serve(writable("b"));
        assertUses(running, "b");
    }

    @Test
    void aPrimaryThatHasRestartedDuringAPromotionIsRefused() throws SQLException {
        start(writable("a"), readOnly("b"));
        serve(restartedWritable("a"), writable("b"));
        assertRefused(running, "two writable hosts");
    }

    @Test
    void onlyANewManagerUsesAFormerPrimaryThatIsTheOnlyReachableHost() throws SQLException {
        start(writable("a"), readOnly("b"));
        serve(writable("b"));
        serve(restartedWritable("a"));
        clock.advance(Duration.ofMinutes(1));

        assertRefused(running, "unreachable");
        assertUses(newManager(), "a");
    }

    @Test
    void aHostThatWasWritableBesideThePrimarySucceedsItAfterTheUsualTtl() throws SQLException {
        start(writable("a"));
        serve(writable("a"), writable("b"));
        serve(readOnly("a"), writable("b"));
        assertUses(running, "a");

        clock.advance(Succession.USUAL_TTL);
        assertUses(running, "b");
    }

    @Test
    void clocksThatDifferPreventAStartAndAMove() throws SQLException {
        Node ahead = member(Role.PRIMARY, "c", "all", Duration.ofMillis(251));
        start(member("a"), member("b"));
        serve(member("a"), member("b"), ahead);
        assertUses(running, "a");
        assertRefused(newManager(), "251 ms ahead");

        serve(member("b"), ahead);
        assertRefused(running, "251 ms ahead");
    }

    private void start(Node... nodes) throws SQLException {
        serve(nodes);
        assertUses(running, "a");
    }

    /** Makes only these servers reachable, and lets a running manager ask them. */
    private void serve(Node... nodes) {
        reachable.clear();
        Stream.of(nodes).forEach(node -> reachable.put(node.server(), node));
        clock.advance(Duration.ofSeconds(6));
    }

    private static void assertUses(SinglePrimary manager, String host) throws SQLException {
        assertThat(manager.get().getCatalog()).isEqualTo(host);
    }

    private static void assertRefused(SinglePrimary manager, String message) {
        assertThatThrownBy(manager::get).hasMessageContaining(message);
    }

    private SinglePrimary newManager() {
        Map<String, SqlSupplier<Connection>> connectors = new LinkedHashMap<>();
        List.of("a", "b", "c").forEach(host -> connectors.put(host, () -> connectionTo(host)));
        Node.Reader reader = (connection, client) -> Optional.ofNullable(reachable.get(connection.getCatalog()))
                .orElseThrow(() -> new SQLException("unreachable"));
        return new SinglePrimary(new Hosts(connectors, reader, threads));
    }

    /** Only carries the name of its host, as its catalog. */
    private static Connection connectionTo(String host) {
        return (Connection) Proxy.newProxyInstance(
                SinglePrimaryTest.class.getClassLoader(),
                new Class<?>[] {Connection.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "getNetworkTimeout", "hashCode" -> 0;
                    case "isWrapperFor", "equals" -> false;
                    default -> host;
                });
    }
}
