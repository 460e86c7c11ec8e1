// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.jdbc.internal.postgresql.Format1Client.NAME;
import static io.polylock.jdbc.internal.postgresql.Format1Client.OWNER;
import static io.polylock.servers.testing.StoredFormatScenario.HOUR;
import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.by;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.StoredFormatScenario;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/** Clients of format version 1 and of this version that share a table, as during a rolling deployment. */
class StoredFormatIT {

    private static final String OTHER_OWNER = "fedcba9876543210fedcba9876543210";

    private static PostgresServer server;

    private final LockRequest request = by(OwnerToken.of(OWNER), NAME, HOUR);
    private Admin session;
    private Format1Client format1;
    private JdbcLockBackend backend;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void open() throws SQLException {
        session = new Admin(DriverManager.getConnection(server.url()));
        format1 = new Format1Client(session);
        format1.createTable();
        backend = PatientUrl.backend(server.url());
    }

    @AfterEach
    void close() {
        backend.close();
        session.run("DROP TABLE public.polylock");
        session.close();
    }

    @Test
    void aLockHeldInFormat1IsRefusedAndItsHolderIsShown() {
        scenario().assertRefusedAndHolderShown(token -> format1.hold("1 hour", token));
    }

    @Test
    void anExpiredLockOfFormat1IsGrantedWithALargerToken() {
        scenario().assertGrantedWithNextToken(token -> format1.hold("-1 second", token));
    }

    @Test
    void aLockReleasedInFormat1IsGrantedWithALargerToken() {
        scenario().assertGrantedWithNextToken(token -> {
            format1.hold("1 hour", token);
            assertThat(format1.release(OWNER)).isEqualTo("t");
        });
    }

    @Test
    void theStatementsOfFormat1RenewAndReleaseALeaseOfThisVersion() {
        token(backend.tryAcquire(request));

        assertThat(format1.renewForTwoHours(OWNER)).isEqualTo("t");
        assertThat(session.ask("SELECT expires_at > now() + interval '90 minutes' FROM public.polylock"))
                .isEqualTo("t");
        assertThat(format1.release(OWNER)).isEqualTo("t");

        assertThat(backend.renew(request)).isEqualTo(Ownership.ABSENT);
    }

    @Test
    void theStatementsOfFormat1LeaveTheLeaseOfAnotherOwnerAlone() {
        token(backend.tryAcquire(request));
        String row = session.ask("SELECT lock::text FROM public.polylock AS lock");

        assertThat(format1.renewForTwoHours(OTHER_OWNER)).isEqualTo("f");
        assertThat(format1.release(OTHER_OWNER)).isEqualTo("f");

        assertThat(session.ask("SELECT lock::text FROM public.polylock AS lock"))
                .isEqualTo(row);
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aReleaseWakesAWaitingClientOfFormat1() throws SQLException {
        token(backend.tryAcquire(request));
        format1.waitForRelease();

        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);

        assertThat(session.connection().unwrap(PGConnection.class).getNotifications(10_000))
                .extracting(PGNotification::getName, PGNotification::getParameter)
                .containsExactly(tuple("polylock_0011223344556677", "orders/42"));
    }

    @Test
    void aReleaseInFormat1WakesAWaitingClientOfThisVersion() {
        Runnable release = () -> assertThat(format1.release(OWNER)).isEqualTo("t");

        scenario().assertWokenByRelease(token -> format1.hold("1 hour", token), release);
    }

    @Test
    void aWaitingClientIsRegisteredAsInFormat1() {
        token(backend.tryAcquire(request));
        watch(new RecordingSignalListener());

        assertThat(session.ask("SELECT waiters[1] FROM public.polylock")).matches("[0-9]+ [0-9a-f]{16}");
        assertThat(session.ask(
                        "SELECT pg_try_advisory_lock_shared(hashtextextended(waiters[1], 0)) FROM public.polylock"))
                .as("its advisory lock is free")
                .isEqualTo("f");
    }

    static List<String> names() {
        return List.of("orders/42", "a{b}c", "Zürich/ключ", "\uD83D\uDD12".repeat(255));
    }

    @ParameterizedTest
    @MethodSource("names")
    void theRowOfALockIsThatOfFormat1(String name) {
        long token = token(backend.tryAcquire(by(OwnerToken.of(OWNER), name, HOUR)));

        assertThat(session.ask("""
                        SELECT concat_ws(', ', name, owner, label, token, waiters IS NULL,
                                         round(extract(epoch FROM expires_at - acquired_at)))
                        FROM public.polylock
                        """))
                .isEqualTo(name + ", 0123456789abcdef0123456789abcdef, host:01234567, " + token + ", t, 3600");
    }

    @Test
    void everyOperationWorksOnATableOfFormat1AndLeavesItsDefinitionAlone() throws InterruptedException {
        backend.createTable();

        AllOperations.assertWork(backend);

        assertTableOfFormat1();
    }

    @Test
    void aNewTableIsThatOfFormat1() {
        session.run("DROP TABLE public.polylock");

        backend.createTable();

        assertTableOfFormat1();
    }

    private void watch(ReleaseSignals.SignalListener listener) {
        backend.feature(ReleaseSignals.class).orElseThrow().watch(new LockName(NAME), listener, ANSWER_WITHIN);
    }

    private void assertTableOfFormat1() {
        assertThat(session.ask("""
                        SELECT string_agg(concat_ws(' ', attname, format_type(atttypid, atttypmod), collname,
                                                    CASE WHEN attnotnull THEN 'NOT NULL' END), ', ' ORDER BY attnum)
                        FROM pg_attribute LEFT JOIN pg_collation AS own ON own.oid = attcollation AND collname <> 'default'
                        WHERE attrelid = 'public.polylock'::regclass AND attnum > 0
                        """))
                .isEqualTo("name text C NOT NULL, owner text, label text NOT NULL, token bigint NOT NULL,"
                        + " acquired_at timestamp with time zone NOT NULL, expires_at timestamp with time zone NOT NULL,"
                        + " waiters text[]");
        assertThat(session.ask("SELECT string_agg(indexdef, ', ') FROM pg_indexes WHERE tablename = 'polylock'"))
                .isEqualTo("CREATE UNIQUE INDEX polylock_pkey ON public.polylock USING btree (name)");
    }

    private StoredFormatScenario scenario() {
        return new StoredFormatScenario(backend, NAME);
    }
}
