// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.by;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.ds.PGSimpleDataSource;

/** Readers on the table of format version 1: their rows as literal values, their requests, and clients that know no readers. */
class PostgresReadLeasesIT {

    private static final String NAME = Format1Client.NAME;
    private static final String FIRST = "0123456789abcdef0123456789abcdef";
    private static final String SECOND = "fedcba9876543210fedcba9876543210";
    private static final long FUTURE = 4_000_000_000_000_000L;
    private static final long PAST = 1_000_000_000_000_000L;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    @AutoClose
    private final Admin admin = Admin.of(SERVER);

    private final ServerProxy proxy = ServerProxy.to(SERVER);
    private final LockBackend backend = PatientUrl.backend(SERVER.url());
    private final ReaderScenarios scenarios = new ReaderScenarios(backend, NAME);
    private final Readers readers = scenarios.readers();
    private final LockRequest first =
            by(OwnerToken.of(FIRST), NAME, Duration.ofHours(1)).withAnswerWithin(PATIENCE);
    private final LockRequest second =
            by(OwnerToken.of(SECOND), NAME, Duration.ofHours(1)).withAnswerWithin(PATIENCE);
    private Format1Client format1;

    @BeforeEach
    void createTheTableOfFormat1() throws SQLException {
        format1 = new Format1Client(new Admin(DriverManager.getConnection(SERVER.url())));
        format1.createTable();
    }

    @AfterEach
    void close() {
        format1.session().close();
        backend.close();
        proxy.close();
        admin.run("DROP TABLE public.polylock");
    }

    @Test
    void writesTheseRows() {
        long token = token(readers.tryAcquire(first));
        long end = micros("acquired_at") + 3_600_000_000L;
        String entry = " 0123456789abcdef0123456789abcdef=" + end;
        assertThat(admin.ask("SELECT concat_ws(', ', owner, label, token) FROM public.polylock"))
                .isEqualTo("01234567 shared 0000000000000000" + entry + ", readers, " + token);
        assertThat(micros("expires_at")).isEqualTo(end);

        token(readers.tryAcquire(second));
        assertThat(owner())
                .isEqualTo("01234567 shared 0000000000000000" + entry + " fedcba9876543210fedcba9876543210="
                        + micros("expires_at"));

        readers.release(second);
        readers.holdBackReaders(second);
        assertThat(owner()).matches("01234567 shared [1-9][0-9]{15}" + entry);
        assertThat(micros("expires_at")).isEqualTo(end);

        readers.release(first);
        assertThat(owner()).matches("01234567 shared [1-9][0-9]{15}");
        assertThat(scenarios.label()).isEqualTo("free");
    }

    @Test
    void readsTheseRows() {
        store(
                "aabbccdd shared 0000000000000000 0123456789abcdef0123456789abcdef=4000000000000000 fedcba9876543210fedcba9876543210=1000000000000000");

        assertThat(scenarios.label()).isEqualTo("readers (1)");
        assertThat(readers.renew(second)).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(token(readers.tryAcquire(first))).isEqualTo(7);
        assertThat(owner())
                .isEqualTo("aabbccdd shared 0000000000000000 0123456789abcdef0123456789abcdef=4000000000000000");
        assertThat(readers.release(first)).isEqualTo(Ownership.HELD);
        assertThat(owner()).isEqualTo("null");
    }

    @Test
    void theOwnerOfAnotherProgramIsNoGroup() {
        store("worker-1 shared pool");

        readers.holdBackReaders(first);

        assertThat(contended(readers.tryAcquire(first)).freeIn().orElseThrow()).isGreaterThan(Duration.ofDays(1));
        assertThat(contended(backend.tryAcquire(first)).freeIn()).isPresent();
        assertThat(owner()).isEqualTo("worker-1 shared pool");
    }

    @Test
    void aClientOfFormat1IsExcludedUntilTheGroupEndsAndThenWoken() throws SQLException {
        token(readers.tryAcquire(first));
        token(readers.tryAcquire(second));
        readers.holdBackReaders(first);
        format1.waitForRelease();
        admin.run("UPDATE public.polylock SET waiters = '1 gone'::text || waiters");
        assertThat(List.of(format1.renewForTwoHours(FIRST), format1.release(FIRST)))
                .containsOnly("f");
        readers.release(first);
        assertThat(format1.acquire(FIRST)).isEmpty();

        readers.release(second);

        assertThat(format1.session().connection().unwrap(PGConnection.class).getNotifications(10_000))
                .extracting(PGNotification::getParameter)
                .containsExactly(NAME);
        assertThat(admin.ask("SELECT waiters FROM public.polylock"))
                .endsWith(" 0011223344556677\"}")
                .doesNotContain("gone");
        assertThat(format1.acquire(FIRST)).isEqualTo(FIRST);
        assertThat(format1.release(FIRST)).isEqualTo("t");
        token(readers.tryAcquire(second));
    }

    @Test
    void eachRequestIsOneRoundTrip() {
        try (LockBackend single = PatientUrl.backend(proxy.url() + "&polylock.pool=1")) {
            new ReaderScenarios(single, NAME).label();
            proxy.forgetRequests();

            sendTenRequests(single);

            // the pool validates a connection after a pause, by an empty statement
            assertThat(proxy.requests())
                    .filteredOn(command -> !command.isEmpty())
                    .hasSize(10);
        }
    }

    private void sendTenRequests(LockBackend backend) {
        Readers readers = new ReaderScenarios(backend, NAME).readers();
        token(readers.tryAcquire(first));
        token(readers.tryAcquire(second));
        readers.renew(second);
        readers.release(second);
        contended(backend.tryAcquire(second));
        readers.holdBackReaders(second);
        contended(readers.tryAcquire(second));
        readers.release(first);
        token(backend.tryAcquire(second));
        backend.release(second);
    }

    @Test
    void eachExclusiveRequestTellsReadersFromAWriter() {
        scenarios.eachExclusiveRequestTellsReadersFromAWriter();
    }

    @Test
    void concurrentReadersFillTheGroupExactlyAndEndedOnesDoNotCount() {
        store("00000000 shared 0000000000000000 " + ReaderScenarios.entries(0, 250, FUTURE) + " "
                + ReaderScenarios.entries(250, 6, PAST));

        try (LockBackend other = PatientUrl.backend(SERVER.url())) {
            scenarios.concurrentReadersFillTheGroupExactly(other);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"read\\ committed", "repeatable\\ read", "serializable"})
    void requestsThatWaitedForTheRowSeeTheWriter(String isolation) {
        try (HikariDataSource pool = new HikariDataSource();
                LockBackend client = JdbcLockBackend.of(pool)) {
            pool.setJdbcUrl(SERVER.url() + "&options=-c%20default_transaction_isolation="
                    + URLEncoder.encode(isolation, StandardCharsets.UTF_8));
            new ReaderScenarios(client, NAME)
                    .requestsThatWaitedForTheRowSeeTheWriter(
                            () -> format1.session()
                                    .run("BEGIN", "UPDATE public.polylock SET owner = 'writer', label = 'writer'"),
                            this::waitingStatements,
                            () -> format1.session().run("COMMIT"));
        }
    }

    @Test
    void aLockedRowLeavesThePoolToOtherLocks() {
        scenarios.aLockedRowLeavesThePoolToOtherLocks(
                () -> format1.session().run("BEGIN", "SELECT FROM public.polylock FOR UPDATE"),
                this::waitingStatements,
                () -> format1.session().run("COMMIT"));
    }

    @Test
    void aRepeatedReleaseEndsTheLockWithTheOtherReader() {
        try (LockBackend proxied = PatientUrl.backend(proxy.url() + "&polylock.pool=1")) {
            new ReaderScenarios(proxied, NAME)
                    .aRepeatedReleaseEndsTheLockWithTheOtherReader(proxy.faults()::cutNextReply);
        }
    }

    @Test
    void theCleanupKeepsAGroupAndItsMark() {
        scenarios.theCleanupKeepsAGroupAndItsMark();
    }

    @Test
    void aDataSourceThatHidesItsDatabaseHasReaders() {
        PGSimpleDataSource source = new PGSimpleDataSource();
        source.setUrl(SERVER.url());

        try (LockBackend detecting = JdbcLockBackend.of(source)) {
            new ReaderScenarios(detecting, NAME).everyOperationWorks();
        }
    }

    @Test
    void aColumnThatIsShortenedLaterIsRefused() {
        token(readers.tryAcquire(first));
        admin.run("ALTER TABLE public.polylock ALTER owner TYPE varchar(100)");

        assertThat(failure(() -> readers.tryAcquire(second)))
                .hasMessageContaining("too short")
                .extracting("outcome")
                .isEqualTo(Outcome.REFUSED);
    }

    private void store(String owner) {
        admin.run("INSERT INTO public.polylock VALUES ('orders/42', '" + owner
                + "', 'readers', 7, now(), to_timestamp(4000000000))");
    }

    private String owner() {
        return admin.ask("SELECT owner FROM public.polylock");
    }

    private long micros(String column) {
        return admin.number("SELECT (extract(epoch FROM " + column + ") * 1000000)::bigint FROM public.polylock");
    }

    private long waitingStatements() {
        return admin.number("SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'");
    }
}
