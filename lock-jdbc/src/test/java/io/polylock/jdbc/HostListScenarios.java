// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.LogCapture;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.function.Executable;

/** What a backend must do with a URL that lists two hosts, on every database. The servers do not replicate, so a lock shows its server. */
public final class HostListScenarios {

    private static final Duration LIMIT = Duration.ofSeconds(3);

    private final Server first;
    private final Server second;
    private final String url;

    /** A server that is writable at first. */
    public interface Server extends AutoCloseable {

        String url();

        /** Returns when new sessions are read-only. */
        void demote();

        void promote();

        void kill();

        /** Starts a killed server, which is then writable. */
        void restart();

        @Override
        void close();
    }

    /** Starts a server. */
    public interface Servers {
        Server start();
    }

    private interface Scenario {
        void run(HostListScenarios on) throws IOException;
    }

    private HostListScenarios(Server first, Server second) {
        this.first = first;
        this.second = second;
        this.url = listOf(first.url(), second.url());
        Stream.of(first, second)
                .forEach(server -> Pool.OWN.open(server.url(), 1).close());
    }

    public static Stream<DynamicTest> on(Servers servers) {
        return Stream.of(
                test("two writable hosts are refused", servers, HostListScenarios::refusesTwoWriters),
                test("two proxies of one server", servers, HostListScenarios::acceptsTwoWaysToOneServer),
                test("roles swapped while both servers were stopped", servers, HostListScenarios::followsSwappedRoles),
                test("former primary, own pool", servers, on -> on.avoidsAFormerPrimary(Pool.OWN)),
                test("former primary, application's pool", servers, on -> on.avoidsAFormerPrimary(Pool.APPLICATION)),
                test("a pool whose driver stays on the replica", servers, HostListScenarios::leavesAPoolOnTheReplica),
                test(
                        "first calls on a pool that starts on the replica",
                        servers,
                        HostListScenarios::servesTheFirstCalls),
                test("failover, shared pool", servers, HostListScenarios::followsTheDriverOfASharedPool),
                test(
                        "a pool whose database is down at the start",
                        servers,
                        HostListScenarios::seesAllHostsAfterAnOutageAtTheStart),
                test("idle manager on a former primary", servers, HostListScenarios::distrustsARestartedWriter),
                test("promotion by a restart", servers, HostListScenarios::followsASwitchoverToARestartedHost),
                test("replica made writable by mistake", servers, HostListScenarios::staysWithAWriterThatWorks),
                test("demoted primary that restarts writable", servers, HostListScenarios::avoidsARestartedFollower));
    }

    private static DynamicTest test(String name, Servers servers, Scenario scenario) {
        Executable run = () -> {
            try (Server first = servers.start();
                    Server second = servers.start()) {
                scenario.run(new HostListScenarios(first, second));
            }
        };
        return DynamicTest.dynamicTest(name, run);
    }

    private static String listOf(String url, String other) {
        return url.replace(Firewall.address(url), Firewall.address(url) + "," + Firewall.address(other));
    }

    private void refusesTwoWriters() {
        try (LockBackend backend = LockBackend.open(BackendUrl.parse(url));
                Pool.Client client = Pool.withFullPool(url, 2)) {
            assertTwoWriters(backend);
            assertTwoWriters(client.backend());
        }
    }

    private static void assertTwoWriters(LockBackend backend) {
        LockBackendException refusal = failure(() -> backend.tryAcquire(Outages.unused(Outages.PATIENCE)));

        assertThat(refusal).hasMessageContaining("two writable hosts that are not one cluster");
        assertThat(refusal.outcome()).isEqualTo(Outcome.REFUSED);
    }

    private void acceptsTwoWaysToOneServer() throws IOException {
        try (Firewall one = new Firewall(first.url());
                Firewall other = new Firewall(first.url());
                Pool.Client client = Pool.OWN.open(listOf(one.url(), other.url()), 2)) {
            one.cut();

            assertGrantsOn(first, client);
        }
    }

    /** The firewall hides the time in which the restarted writer is not read-only yet. */
    private void followsSwappedRoles() throws IOException {
        Deadline longAfterTheStart = Deadline.in(Duration.ofSeconds(2));
        second.demote();
        try (Firewall firewall = new Firewall(first.url());
                Pool.Client client = Pool.OWN.open(listOf(firewall.url(), second.url()), 2)) {
            Eventually.until(Outages.PATIENCE, longAfterTheStart::hasPassed);
            second.kill();
            firewall.leadTo(second.url());
            first.kill();
            first.restart();
            first.demote();
            firewall.leadTo(first.url());
            second.restart();

            assertGrantsOn(second, client);
        }
    }

    private void avoidsAFormerPrimary(Pool pool) {
        Deadline longAfterTheStart = Deadline.in(Duration.ofSeconds(2));
        second.demote();
        // Each driver ignores the option of the other. The application needs them to write after a failover.
        try (Pool.Client client = pool.open(url + "&failOverReadOnly=false&hostRecheckSeconds=0", 2)) {
            Eventually.until(Outages.PATIENCE, longAfterTheStart::hasPassed);
            first.kill();
            second.promote();
            assertGrantsOn(second, client);

            first.restart();
            assertStaysAwayFromTheFirst(client);

            first.demote();
            assertGrantsNothing(client);
            first.promote();
            assertGrantsOn(first, client);
        }
    }

    private void followsTheDriverOfASharedPool() {
        second.demote();
        try (Pool.Client client = Pool.withFullPool(
                url + "&failOverReadOnly=false&hostRecheckSeconds=0", 2, JdbcLockBackend::withSharedPool)) {
            assertGrantsOn(first, client);
            first.kill();
            second.promote();

            assertGrantsOn(second, client);
        }
    }

    private void seesAllHostsAfterAnOutageAtTheStart() {
        first.kill();
        second.kill();
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        try (LogCapture log = LogCapture.of("io.polylock", Level.WARNING);
                Pool.Client client = new Pool.Client(JdbcLockBackend.of(pool), pool::close)) {
            assertGrantsNothing(client);
            first.restart();
            assertGrantsOn(first, client);
            second.restart();
            Eventually.until(
                    Outages.PATIENCE,
                    () -> log.messages().stream().anyMatch(message -> message.contains(" is writable")));
        }
    }

    private void servesTheFirstCalls() {
        first.demote();
        try (Pool.Client client = Pool.withFullPool(url, 4)) {
            Stream.generate(() -> CompletableFuture.supplyAsync(
                            () -> token(client.backend().tryAcquire(Outages.unused(Outages.PATIENCE))),
                            task -> new Thread(task).start()))
                    .limit(3)
                    .toList()
                    .forEach(CompletableFuture::join);

            assertThat(isGrantedOn(second, client)).isTrue();
        }
    }

    private void leavesAPoolOnTheReplica() {
        second.demote();
        try (Pool.Client client = Pool.APPLICATION.open(url, 2)) {
            first.demote();
            second.promote();

            Eventually.until(Outages.PATIENCE, () -> isGrantedOn(second, client));
        }
    }

    private void avoidsARestartedFollower() {
        Deadline longAfterTheStart = Deadline.in(Duration.ofSeconds(2));
        second.demote();
        try (Pool.Client client = Pool.OWN.open(url, 2)) {
            first.demote();
            second.promote();
            Eventually.until(Outages.PATIENCE, () -> isGrantedOn(second, client) && longAfterTheStart.hasPassed());

            first.kill();
            first.restart();

            assertStaysAwayFromTheFirst(client);
        }
    }

    /** The manager sends nothing during the outage, so it meets no failure. */
    private void distrustsARestartedWriter() {
        Deadline longAfterTheStart = Deadline.in(Duration.ofSeconds(2));
        second.demote();
        try (Pool.Client client = Pool.OWN.open(url, 2)) {
            Eventually.until(Outages.PATIENCE, longAfterTheStart::hasPassed);
            first.kill();
            second.promote();
            first.restart();

            LockRequest request = Outages.unused(LIMIT);
            for (int i = 0; i < 2; i++) {
                var _ = catchThrowable(() -> client.backend().tryAcquire(request));
            }
            assertThat(isHeldOn(first, request))
                    .as("granted on the former primary")
                    .isFalse();
            first.demote();
            Eventually.until(
                    Outages.PATIENCE,
                    () -> catchThrowable(() -> client.backend().tryAcquire(request)) == null);
            assertThat(isHeldOn(second, request)).isTrue();
        }
    }

    /** The backend has no chance to see the restarted host as a follower. */
    private void followsASwitchoverToARestartedHost() {
        Deadline longAfterTheStart = Deadline.in(Duration.ofSeconds(2));
        second.demote();
        try (Pool.Client client = Pool.OWN.open(url, 2)) {
            Eventually.until(Outages.PATIENCE, longAfterTheStart::hasPassed);
            second.kill();
            first.demote();
            second.restart();

            Eventually.until(Outages.PATIENCE, () -> isGrantedOn(second, client));
        }
    }

    private void staysWithAWriterThatWorks() throws IOException {
        second.demote();
        try (LogCapture log = LogCapture.of(Level.WARNING);
                Firewall firewall = new Firewall(first.url());
                Pool.Client client = Pool.OWN.open(listOf(firewall.url(), second.url()), 2)) {
            second.promote();

            Eventually.until(
                    Outages.PATIENCE,
                    () -> log.messages().stream()
                            .anyMatch(message -> message.contains(Firewall.address(second.url()) + " is writable")));
            for (int i = 0; i < 3; i++) {
                var _ = granted(client.backend(), Outages.unused(Outages.PATIENCE));
                firewall.dropSilently();
                var _ = catchThrowable(() -> client.backend().tryAcquire(Outages.unused(Duration.ofSeconds(2))));
            }
            int lost = firewall.dropNextConnection();
            Eventually.until(Outages.PATIENCE, () -> firewall.opened() > lost + 2);
            assertGrantsOn(first, client);
        }
    }

    /** Connector/J would return to the first host after 50 statements, and each driver with its next connection. */
    private void assertStaysAwayFromTheFirst(Pool.Client client) {
        for (int i = 0; i < 60; i++) {
            var _ = granted(client.backend(), Outages.unused(Outages.PATIENCE));
        }
        assertGrantsOn(second, client);
        second.kill();
        assertGrantsNothing(client);
    }

    private static void assertGrantsNothing(Pool.Client client) {
        for (int i = 0; i < 2; i++) {
            var _ = failure(() -> client.backend().tryAcquire(Outages.unused(LIMIT)));
        }
    }

    private static void assertGrantsOn(Server server, Pool.Client client) {
        assertThat(isGrantedOn(server, client))
                .as("granted on " + Firewall.address(server.url()))
                .isTrue();
    }

    private static boolean isGrantedOn(Server server, Pool.Client client) {
        LockRequest request = Outages.unused(Outages.PATIENCE);
        var _ = granted(client.backend(), request);
        return isHeldOn(server, request);
    }

    private static boolean isHeldOn(Server server, LockRequest request) {
        try (Pool.Client direct = Pool.OWN.open(server.url(), 1)) {
            return direct.backend().release(request) == Ownership.HELD;
        }
    }
}
