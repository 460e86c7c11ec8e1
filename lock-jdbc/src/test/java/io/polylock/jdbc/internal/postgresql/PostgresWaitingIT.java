// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** The number of statements that locks and waiting calls send, and the notifications after a release. */
class PostgresWaitingIT {

    private static final String NAME = "orders/42";
    private static final int QUIET_MILLIS = 300;

    /** First words of the statements that read or change the row of a lock. */
    private static final Set<String> LOCK_STATEMENTS = Set.of("WITH", "INSERT", "UPDATE");

    private static PostgresServer server;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        PatientUrl.backend(server.url() + "&polylock.createTable=true").close();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void anOperationIsOneStatement() throws SQLException {
        try (ServerProxy proxy = ServerProxy.to(server);
                LockBackend backend = PatientUrl.backend(proxy.url())) {
            assertOneStatementForEachOperation(backend, proxy);
        }
    }

    @Test
    void anOperationOnAPoolOfTheApplicationIsOneRoundTrip() {
        try (ServerProxy proxy = ServerProxy.to(server);
                HikariDataSource pool = new HikariDataSource();
                LockBackend backend = JdbcLockBackend.of(pool)) {
            pool.setJdbcUrl(proxy.url() + "&stringtype=unspecified");
            pool.setMaximumPoolSize(1);
            assertOneStatementForEachOperation(backend, proxy);
        }
    }

    @Test
    @Tag("gate")
    void aHundredWaitingThreadsSendAtMostSixRequestsInThreeSeconds() throws Exception {
        assertThat(requestsWhileAHundredWait(Duration.ofSeconds(3))).hasSizeLessThanOrEqualTo(6);
    }

    @Test
    @Tag("long")
    void aHundredWaitingThreadsSendAtMostTwelveRequestsInThirtySeconds() throws Exception {
        assertThat(requestsWhileAHundredWait(Duration.ofSeconds(30))).hasSizeLessThanOrEqualTo(12);
    }

    @Test
    @Tag("gate")
    @SuppressWarnings("ReferenceEquality")
    void aReleaseNotifiesOneWaitingClientAndTheClientsTakeTurns() throws Exception {
        List<LockManager> managers = new ArrayList<>();
        try (Connection listener = listening();
                LockManager holding = PatientUrl.manager(server.url())) {
            Lease held = holding.lock("turns").tryAcquire().orElseThrow();
            List<CompletableFuture<Lease>> waiting = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                LockManager manager = PatientUrl.manager(server.url());
                managers.add(manager);
                waiting.add(manager.lock("turns").acquireAsync(Duration.ofSeconds(30)));
            }
            awaitWaitingClients("turns", 4);
            listenAsWaitersOf(listener, "turns");
            for (int i = 0; i < 4; i++) {
                held.close();
                Object first = CompletableFuture.anyOf(waiting.toArray(CompletableFuture[]::new))
                        .get(20, TimeUnit.SECONDS);
                assertThat(waiting.removeIf(future -> future.isDone() && future.join() == first))
                        .isTrue();
                held = (Lease) first;
            }
            // a manager asks once more after it has subscribed, so it may get the lock before its notification
            assertThat(receivedBy(listener))
                    .as("notifications for four waiting clients")
                    .hasSizeBetween(3, 8);
            held.close();
        } finally {
            managers.forEach(LockManager::close);
        }
    }

    @Test
    @Tag("gate")
    void aNotifiedClientKeepsItsTurnIfAnotherClientTookTheLockAndLosesItIfItIsSilent() throws SQLException {
        String firstWaiter = "SELECT waiters[1] FROM public.polylock WHERE name = 'overtaken'";
        RecordingSignalListener a = new RecordingSignalListener();
        RecordingSignalListener b = new RecordingSignalListener();
        try (LockBackend holder = PatientUrl.backend(server.url());
                LockBackend first = PatientUrl.backend(server.url());
                LockBackend second = PatientUrl.backend(server.url());
                Connection admin = server.connectAsAdmin()) {
            ReleaseSignals signals = holder.feature(ReleaseSignals.class).orElseThrow();
            LockRequest held = fresh("overtaken");
            token(holder.tryAcquire(held));
            RecordingSignalListener.watch(first, "overtaken", a);
            RecordingSignalListener.watch(second, "overtaken", b);
            String before = query(admin, firstWaiter);
            holder.release(held);
            assertThat(signals.leftToOthers(held.name())).isPresent();
            assertThat(a.awaitRelease()).isTrue();

            token(holder.tryAcquire(held));
            contended(first.tryAcquire(fresh("overtaken")));

            Eventually.until(
                    Duration.ofSeconds(20),
                    () -> queryUnchecked(admin, firstWaiter).equals(before));
            assertThat(signals.passOn(held.name(), held.answerWithin()))
                    .as("while it is held")
                    .isFalse();
            holder.release(held);
            assertThat(a.awaitRelease()).isTrue();
            assertThat(b.pendingReleases()).isZero();

            assertThat(signals.passOn(held.name(), held.answerWithin())).isTrue();
            assertThat(b.awaitRelease()).isTrue();
        }
    }

    @Test
    @Tag("gate")
    void noNotificationIsSentIfOnlyTheReleasingClientWaits() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        try (Connection listener = listening();
                LockManager manager = PatientUrl.manager(server.url())) {
            Lease first;
            // closed before the count begins, because it checks later whether its notification was used
            try (LockManager another = PatientUrl.manager(server.url())) {
                Lease held = another.lock("alone").tryAcquire().orElseThrow();
                CompletableFuture<Lease> next = manager.lock("alone").acquireAsync(Duration.ofSeconds(30));
                awaitWaitingClients("alone", 1);
                listenAsWaitersOf(listener, "alone");
                held.close();
                first = next.get(20, TimeUnit.SECONDS);
            }
            assertThat(receivedBy(listener))
                    .as("notifications for the release of another client, and for its check")
                    .hasSizeLessThan(3);
            first.close();
            List<Future<Integer>> all = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                all.add(threads.submit(() -> {
                    for (int turn = 0; turn < 50; turn++) {
                        manager.lock("alone").acquire(Duration.ofSeconds(30)).close();
                    }
                    return 0;
                }));
            }
            for (Future<Integer> each : all) {
                assertThat(each.get(60, TimeUnit.SECONDS)).isZero();
            }
            assertThat(receivedBy(listener)).isEmpty();
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    void aListenerReconnectsAndReceivesEveryNotificationOfABurst() throws Exception {
        try (LockManager holding = PatientUrl.manager(server.url());
                LockManager waiting = PatientUrl.manager(server.url());
                Connection admin = server.connectAsAdmin()) {
            Lease held = holding.lock("burst").tryAcquire().orElseThrow();
            CompletableFuture<Lease> next = waiting.lock("burst").acquireAsync(Duration.ofSeconds(60));
            awaitWaitingClients("burst", 1);
            String before = query(admin, "SELECT waiters[1] FROM public.polylock WHERE name = 'burst'");
            assertThat(query(admin, "SELECT pg_terminate_backend(" + before.substring(0, before.indexOf(' ')) + ")"))
                    .isEqualTo("t");
            Eventually.until(Duration.ofSeconds(20), () -> {
                String now = queryUnchecked(
                        admin,
                        "SELECT coalesce(waiters[cardinality(waiters)], '') FROM public.polylock"
                                + " WHERE name = 'burst'");
                return !now.isEmpty() && !now.equals(before);
            });
            for (int round = 0; round < 100; round++) {
                held.close();
                Lease got = next.get(20, TimeUnit.SECONDS);
                next = waiting.lock("burst").acquireAsync(Duration.ofSeconds(60));
                held = holding.lock("burst").tryAcquire().isPresent() ? failure() : got;
            }
            assertThat(query(admin, "SELECT count(*) FROM pg_stat_activity WHERE state LIKE 'idle in transaction%'"))
                    .isEqualTo("0");
            held.close();
            next.get(20, TimeUnit.SECONDS).close();
        }
    }

    /** A client has two ids if the server has not noticed yet that its first connection is broken. */
    @Test
    @Tag("gate")
    void aClientThatStopsWaitingIsRemovedUnderAllItsIds() throws Exception {
        try (Connection listener = listening();
                LockManager holding = PatientUrl.manager(server.url());
                LockManager waiting = PatientUrl.manager(server.url());
                Statement statement = listener.createStatement()) {
            Lease held = holding.lock("twice").tryAcquire().orElseThrow();
            CompletableFuture<Lease> next = waiting.lock("twice").acquireAsync(Duration.ofSeconds(30));
            awaitWaitingClients("twice", 1);
            listenAsWaitersOf(listener, "twice");
            statement.execute("UPDATE public.polylock SET waiters = ('1 ' || split_part(waiters[1], ' ', 2)) || waiters"
                    + " WHERE name = 'twice'");
            statement.execute("SELECT pg_advisory_lock(" + SqlFragments.advisoryLock("waiters[1]") + ")"
                    + " FROM public.polylock WHERE name = 'twice'");

            held.close();
            next.get(20, TimeUnit.SECONDS).close();

            Eventually.until(
                    Duration.ofSeconds(20),
                    () -> queryUnchecked(listener, "SELECT waiters IS NULL FROM public.polylock WHERE name = 'twice'")
                            .equals("t"));
            assertThat(receivedBy(listener)).hasSizeLessThan(5);
        }
    }

    @Test
    @Tag("gate")
    void aWaitingClientIsNotifiedAfterASlowCommitOfTheRelease() throws SQLException {
        try (Connection admin = server.connectAsAdmin();
                Statement statement = admin.createStatement();
                Connection listener = listening();
                HikariDataSource pool = new HikariDataSource();
                LockBackend backend = JdbcLockBackend.of(pool)) {
            pool.setJdbcUrl(server.url());
            // so that the release is repeated in an explicit transaction
            pool.setConnectionInitSql("SET default_transaction_read_only = on");
            LockRequest request = fresh("slow");
            assertThat(token(backend.tryAcquire(request))).isPositive();
            registerAsWaiter("slow", listener);
            statement.execute("""
                    CREATE FUNCTION public.commit_slowly() RETURNS trigger LANGUAGE plpgsql
                        AS 'BEGIN PERFORM pg_sleep(0.3); RETURN NULL; END';
                    CREATE CONSTRAINT TRIGGER commit_slowly AFTER UPDATE ON public.polylock DEFERRABLE INITIALLY DEFERRED
                        FOR EACH ROW WHEN (NEW.name = 'slow') EXECUTE FUNCTION public.commit_slowly()
                    """);
            try {
                assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
                assertNotified(listener);
            } finally {
                statement.execute("DROP FUNCTION public.commit_slowly() CASCADE");
            }
        }
    }

    @Test
    @Tag("gate")
    void aWaitingClientIsNotifiedIfTheAnswerToTheReleaseWasLost() throws SQLException {
        try (ServerProxy proxy = ServerProxy.to(server);
                LockBackend backend = PatientUrl.backend(proxy.url());
                Connection listener = listening()) {
            LockRequest request = fresh("lost");
            assertThat(token(backend.tryAcquire(request))).isPositive();
            registerAsWaiter("lost", listener);
            proxy.faults().cutNextReply();
            assertThatThrownBy(() -> backend.release(request)).isInstanceOf(LockBackendException.class);
            assertThat(backend.release(request)).isEqualTo(Ownership.ABSENT);
            assertNotified(listener);
        }
    }

    @Test
    void waitingCallsPollWithoutTheRightToNotify() throws Exception {
        try (Connection admin = server.connectAsAdmin();
                Statement statement = admin.createStatement()) {
            statement.execute("REVOKE EXECUTE ON FUNCTION pg_catalog.pg_notify(text, text) FROM PUBLIC");
            try (LockManager holding = PatientUrl.manager(server.url());
                    LockManager waiting = PatientUrl.manager(server.url())) {
                Lease held = holding.lock("silent").tryAcquire().orElseThrow();
                CompletableFuture<Lease> next = waiting.lock("silent").acquireAsync(Duration.ofSeconds(30));
                Eventually.until(Duration.ofSeconds(10), () -> !next.isDone());
                assertThat(held.release()).isEqualTo(ReleaseOutcome.RELEASED);
                next.get(30, TimeUnit.SECONDS).close();
            } finally {
                statement.execute("GRANT EXECUTE ON FUNCTION pg_catalog.pg_notify(text, text) TO PUBLIC");
            }
        }
    }

    /** The pool validates a connection that was idle for half a second, by an empty statement. */
    private static void assertOneStatementForEachOperation(LockBackend backend, ServerProxy proxy) {
        long startNanos = System.nanoTime();
        cycle(backend);
        proxy.forgetRequests();

        for (int i = 0; i < 10; i++) {
            cycle(backend);
        }

        long validations = Duration.ofNanos(System.nanoTime() - startNanos).dividedBy(Duration.ofMillis(500));
        assertThat(proxy.requests())
                .hasSizeLessThanOrEqualTo(30 + (int) validations)
                .filteredOn(command -> !command.isEmpty())
                .hasSize(30)
                .containsOnly("UPDATE");
    }

    private static Lease failure() {
        throw new AssertionError("acquired a lock that is held");
    }

    private static List<String> requestsWhileAHundredWait(Duration wait) throws Exception {
        try (ServerProxy proxy = ServerProxy.to(server);
                LockManager holding = PatientUrl.manager(server.url());
                LockManager waiting = LockManager.open(proxy.url());
                Lease held = holding.lock(NAME).tryAcquire().orElseThrow()) {
            waiting.lock("another").tryAcquire().orElseThrow().close();
            Eventually.until(Duration.ofSeconds(10), () -> proxy.requests().size() >= 2);
            proxy.forgetRequests();
            ExecutorService threads = Executors.newFixedThreadPool(100);
            try {
                List<Future<Throwable>> all = new ArrayList<>();
                for (int i = 0; i < 100; i++) {
                    all.add(threads.submit(() -> timeoutOf(waiting, wait)));
                }
                for (Future<Throwable> each : all) {
                    assertThat(each.get(60, TimeUnit.SECONDS)).isInstanceOf(LockTimeoutException.class);
                }
            } finally {
                threads.shutdownNow();
            }
            assertThat(held.isHeld()).isTrue();
            List<String> statements =
                    proxy.requests().stream().filter(LOCK_STATEMENTS::contains).toList();
            System.out.println("statements of 100 threads that waited " + wait + ": " + proxy.requests());
            // Counts only one of the polls before the INSERT of the subscription, which may take long.
            assertThat(statements).contains("INSERT");
            return statements.subList(statements.indexOf("INSERT") - 1, statements.size());
        }
    }

    private static Throwable timeoutOf(LockManager manager, Duration wait) throws InterruptedException {
        try (Lease lease = manager.lock(NAME).acquire(wait)) {
            return new AssertionError("acquired " + lease);
        } catch (LockTimeoutException e) {
            return e;
        }
    }

    private static void awaitWaitingClients(String name, int clients) throws SQLException {
        try (Connection admin = server.connectAsAdmin()) {
            Eventually.until(
                    Duration.ofSeconds(20),
                    () -> queryUnchecked(
                                    admin,
                                    "SELECT cardinality(waiters) FROM public.polylock WHERE name = '" + name + "'")
                            .equals(Integer.toString(clients)));
        }
    }

    private static Connection listening() throws SQLException {
        Connection listener = DriverManager.getConnection(server.url());
        try (Statement statement = listener.createStatement()) {
            statement.execute("LISTEN " + NotificationListener.channel("test"));
            statement.execute(
                    "SELECT pg_advisory_lock(" + SqlFragments.advisoryLock("pg_backend_pid() || ' test'") + ")");
        }
        return listener;
    }

    /** Listens on the channels of all clients that wait for a lock now. */
    private static void listenAsWaitersOf(Connection listener, String name) throws SQLException {
        String waiters = query(
                listener, "SELECT array_to_string(waiters, ',') FROM public.polylock WHERE name = '" + name + "'");
        try (Statement statement = listener.createStatement()) {
            for (String waiter : waiters.split(",", -1)) {
                statement.execute("LISTEN " + NotificationListener.channel(waiter.substring(waiter.indexOf(' ') + 1)));
            }
        }
    }

    /** Registers a listening session as waiting for a lock. */
    private static void registerAsWaiter(String name, Connection listener) throws SQLException {
        try (Statement statement = listener.createStatement()) {
            assertThat(statement.executeUpdate("UPDATE public.polylock SET waiters = ARRAY[pg_backend_pid() || ' test']"
                            + " WHERE name = '" + name + "'"))
                    .isEqualTo(1);
        }
    }

    private static void assertNotified(Connection listener) throws SQLException {
        assertThat(listener.unwrap(PGConnection.class).getNotifications(5_000))
                .as("notifications")
                .hasSize(1);
    }

    private static List<PGNotification> receivedBy(Connection listener) throws SQLException {
        List<PGNotification> all = new ArrayList<>();
        PGConnection connection = listener.unwrap(PGConnection.class);
        PGNotification[] some = connection.getNotifications(QUIET_MILLIS);
        while (some != null && some.length > 0) {
            all.addAll(List.of(some));
            some = connection.getNotifications(QUIET_MILLIS);
        }
        return all;
    }

    private static void cycle(LockBackend backend) {
        LockRequest request = fresh(NAME);
        assertThat(token(backend.tryAcquire(request))).isPositive();
        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
    }

    private static String queryUnchecked(Connection connection, String query) {
        try {
            return query(connection, query);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static String query(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() ? String.valueOf(row.getString(1)) : "";
        }
    }
}
