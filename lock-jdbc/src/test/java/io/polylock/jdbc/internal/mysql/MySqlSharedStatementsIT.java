// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.Interest;
import io.polylock.jdbc.internal.queue.Decision;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.support.BackendThreads;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Requests that share a statement. */
@Tag("mysql")
class MySqlSharedStatementsIT {

    @RegisterExtension
    static final Database DATABASE = new Database("log-bin=log", "server-id=1", "sync-binlog=0");

    private static final String INSERT = "INSERT INTO polylock (name, owner, token, expires) VALUES ";
    private static final String IN_AN_HOUR = Database.NOW + " + 3600000000";

    private ServerProxy proxy;
    private HikariDataSource pool;
    private JdbcLockBackend backend;
    private int occupiers;

    @BeforeEach
    void connect() {
        proxy = DATABASE.closeLater(ServerProxy.to(DATABASE.server()));
        open("");
    }

    @ParameterizedTest
    @CsvSource({"ROW, READ COMMITTED, ''", "STATEMENT, REPEATABLE READ, &useAffectedRows=true&useServerPrepStmts=true"})
    void oneStatementGrantsNewReleasedAndExpiredLocksAndOneReleasesThem(String format, String isolation, String options)
            throws SQLException {
        DATABASE.execute("SET GLOBAL binlog_format = " + format);
        DATABASE.closeLater(() -> DATABASE.execute("SET GLOBAL binlog_format = ROW"));
        open(options);
        Database.run(pool, "SET SESSION TRANSACTION ISOLATION LEVEL " + isolation);
        Database.run(
                pool,
                "SET sql_mode = '"
                        + (DATABASE.server().isMariaDb() && format.equals("ROW") ? "SIMULTANEOUS_ASSIGNMENT'" : "'"));
        DATABASE.execute(INSERT + "('released', 'x', 1, 0), ('expired', 'x', 1, 1)");
        List<LockRequest> requests = List.of(patient("released"), patient("new"), patient("expired"));

        List<Long> tokens = acquireTogether(requests).stream()
                .map(answer -> token(answer.join()))
                .distinct()
                .toList();

        assertThat(tokens).hasSize(1);
        for (LockRequest request : requests) {
            assertThat(DATABASE.row("SELECT token, expires - token, label FROM polylock WHERE name = '"
                            + request.name().value() + "'"))
                    .isEqualTo(tokens.get(0) + " " + request.ttlMicros() + " " + request.label());
        }
        long updates = count("Com_update_multi");
        assertThat(releaseTogether(requests)).map(CompletableFuture::join).containsOnly(Ownership.HELD);
        assertThat(count("Com_update_multi") - updates)
                .as("the occupier and the batch")
                .isEqualTo(2);
        assertThat(DATABASE.number("SELECT COUNT(*) FROM polylock WHERE expires = 0"))
                .isEqualTo(4);
    }

    @Test
    void heldLocksAreRefusedWithoutAStatementEachAndTokensIncrease() {
        LockRequest holder = patient("own");
        long own = token(backend.tryAcquire(holder));
        DATABASE.execute(INSERT + "('ahead', 'x', 9000000000000000, 0), ('held', 'x', 1, " + IN_AN_HOUR + ")");
        List<LockRequest> requests =
                new ArrayList<>(List.of(holder.withTtl(Duration.ofHours(2)), patient("ahead"), patient("new")));
        IntStream.range(0, 20).forEach(i -> requests.add(patient(i % 2 == 0 ? "held" : "new")));
        long inserts = count("Com_insert");

        List<Acquisition> answers =
                acquireTogether(requests).stream().map(CompletableFuture::join).toList();

        assertThat(token(answers.get(0))).isEqualTo(own);
        assertThat(token(answers.get(1))).isEqualTo(9_000_000_000_000_001L);
        assertThat(token(answers.get(2))).isEqualTo(DATABASE.number("SELECT token FROM polylock WHERE name = 'new'"));
        assertThat(contended(answers.get(3)).freeIn().orElseThrow()).isGreaterThan(Duration.ofMinutes(50));
        assertThat(answers.subList(3, answers.size())).hasOnlyElementsOfType(Acquisition.Contended.class);
        assertThat(DATABASE.row("SELECT name FROM polylock WHERE expires > " + IN_AN_HOUR))
                .isEqualTo("own");
        assertThat(count("Com_insert") - inserts)
                .as("the occupier, the batch, 'own' and 'ahead'")
                .isEqualTo(4);
    }

    @Test
    void aSharedReleaseChecksEachOwnerAndIsNotConfusedByASuccessor() {
        List<LockRequest> held = Stream.of("a", "b", "c", "revoked")
                .map(MySqlSharedStatementsIT::patient)
                .toList();
        held.forEach(request -> token(backend.tryAcquire(request)));
        DATABASE.execute("UPDATE polylock SET expires = 0 WHERE name = 'revoked'");
        LockRequest stranger =
                TestRequests.by(held.get(0).owner(), "b", Database.PATIENCE).withAnswerWithin(Database.PATIENCE);

        var answers = releaseTogether(
                List.of(held.get(0), stranger, held.get(2), held.get(3), patient("absent")),
                proxy.faults()::holdNextReply);
        until(Database.PATIENCE, () -> DATABASE.number("SELECT expires FROM polylock WHERE name = 'a'") == 0);
        token(DATABASE.backend("").tryAcquire(patient("a")));
        proxy.faults().letGo();

        assertThat(answers)
                .map(CompletableFuture::join)
                .containsExactly(
                        Ownership.HELD, Ownership.OTHER_OWNER, Ownership.HELD, Ownership.ABSENT, Ownership.ABSENT);
    }

    @Test
    void aWaitingClientMarksTheRowAndItsHolderLearnsThat() throws SQLException {
        List<LockRequest> held = List.of(patient("a"), patient("b"));
        held.forEach(request -> token(backend.tryAcquire(request)));
        MySqlErrors errors = new MySqlErrors(LockTable.of("polylock"), "the server");
        TimedStatements timed = new TimedStatements(
                errors.general(), DATABASE.closeLater(new BackendThreads("polylock-test", LockClock.system())));
        SharedWrites writes = new SharedWrites(
                new MySqlTable(LockTable.of("polylock"), timed, errors.general()),
                timed,
                name -> name.value().equals("b") ? Interest.WAITS : Interest.NONE,
                Duration.ofHours(1));
        try (Connection connection =
                DriverManager.getConnection(DATABASE.server().url())) {
            writes.acquireAll(
                    new TimedConnection(connection, Deadline.in(Database.PATIENCE)),
                    List.of(patient("a"), patient("b")));

            assertThat(writes.releaseAll(new TimedConnection(connection, Deadline.in(Database.PATIENCE)), held))
                    .extractingByKeys("a", "b")
                    .map(decision -> ((Decision.Answer<ReleaseResult>) decision).result())
                    .containsExactly(ReleaseResult.NOBODY_WAITS, ReleaseResult.OTHERS_WAIT);
        }
    }

    @Test
    void aLockedRowOrAnExhaustedTokenFailsNoOtherRequest() throws SQLException {
        DATABASE.execute(INSERT + "('last', 'x', 9007199254740991, 0), ('locked', 'x', 1, 0)");
        var answers = acquireTogether(List.of(patient("a"), patient("last")));
        token(answers.get(0).join());
        assertThat(outcome(answers.get(1))).isEqualTo(Outcome.REFUSED);

        Connection blocker = DATABASE.transaction("SELECT * FROM polylock WHERE name = 'locked' FOR UPDATE");
        LockRequest other = patient("b");
        answers = acquireTogether(List.of(other, patient("locked").withAnswerWithin(Duration.ofMillis(1_500))));
        token(answers.get(0).join());
        assertThat(outcome(answers.get(1))).isIn(Outcome.NOT_APPLIED, Outcome.UNKNOWN);
        until(Database.PATIENCE, () -> DATABASE.runningStatements() == 0);
        blocker.rollback();
        assertThat(DATABASE.number("SELECT expires FROM polylock WHERE name = 'locked' FOR UPDATE"))
                .isZero();
    }

    @Test
    void aCancelledReleaseIsRepeatedAndNeverReportedAsNotHeld() throws SQLException {
        List<LockRequest> held = List.of(patient("a"), patient("b"), patient("c"));
        held.forEach(request -> token(backend.tryAcquire(request)));
        DATABASE.execute(
                "UPDATE polylock SET expires = 0 WHERE name = 'b'"); // as if the cancelled statement had committed
        Connection blocker = DATABASE.transaction("SELECT * FROM polylock WHERE name = 'c' FOR UPDATE");
        var answers = releaseTogether(held);
        until(Database.PATIENCE, () -> runs("UPDATE ("));

        DATABASE.execute("KILL QUERY " + DATABASE.row(session("UPDATE (")));
        until(Database.PATIENCE, () -> !runs("UPDATE ("));
        blocker.rollback();

        assertThat(List.of(answers.get(0).join(), answers.get(2).join())).containsOnly(Ownership.HELD);
        assertThat(outcome(answers.get(1))).isEqualTo(Outcome.UNKNOWN);
    }

    @Test
    void aLostReplyMakesTheRequestsUnknown() {
        var answers = acquireTogether(List.of(patient("a"), patient("b")), proxy.faults()::holdNextReply);
        until(Database.PATIENCE, () -> DATABASE.number("SELECT COUNT(*) FROM polylock WHERE name = 'a'") == 1);

        proxy.faults().cut();

        assertThat(answers).map(MySqlSharedStatementsIT::outcome).containsOnly(Outcome.UNKNOWN);
    }

    @Test
    void aGrantWhoseReadFailsIsNeverReportedAsNotApplied() {
        DATABASE.execute(INSERT + "('b', 'x', 1, " + IN_AN_HOUR + ")");
        var answers = acquireTogether(List.of(patient("a"), patient("b")), proxy.faults()::holdNextReply);
        until(Database.PATIENCE, () -> DATABASE.number("SELECT COUNT(*) FROM polylock WHERE name = 'a'") == 1);

        DATABASE.execute("SET GLOBAL read_only = ON");
        proxy.faults().letGo();

        assertThat(outcome(answers.get(0))).isEqualTo(Outcome.UNKNOWN);
    }

    /** The names have the same hash code, so that no map orders them by chance. */
    @Test
    void aStatementLocksItsRowsInTheOrderOfTheirNames() throws SQLException {
        DATABASE.execute(INSERT + "('Aa', 'x', 1, 0), ('BB', 'x', 1, 0)");
        Connection blocker = DATABASE.transaction("SELECT * FROM polylock WHERE name = 'BB' FOR UPDATE");

        var answers = acquireTogether(List.of(patient("BB"), patient("Aa")));

        until(
                Duration.ofSeconds(5),
                () -> DATABASE.row("SELECT name FROM polylock WHERE name = 'Aa' FOR UPDATE SKIP LOCKED")
                        .isEmpty());
        blocker.rollback();
        answers.forEach(answer -> token(answer.join()));
    }

    @Test
    void managersWithOverlappingBatchesDoNotDeadlockAndPrepareFewStatements() {
        long prepared = count("Com_stmt_prepare");
        Map<String, Long> lastTokens = new ConcurrentHashMap<>();
        IntStream.range(0, 3)
                .mapToObj(seed -> CompletableFuture.runAsync(
                        () -> contend(new Random(seed), lastTokens), task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(lastTokens).hasSizeGreaterThan(30);
        assertThat(DATABASE.row("SHOW ENGINE INNODB STATUS")).doesNotContain("LATEST DETECTED DEADLOCK");
        assertThat(count("Com_stmt_prepare") - prepared).isLessThan(3 * 30);
    }

    private static void contend(Random random, Map<String, Long> lastTokens) {
        try (LockBackend manager =
                LockBackend.open(BackendUrl.parse(DATABASE.server().url() + "&polylock.pool=1"))) {
            AsyncRequests async = manager.feature(AsyncRequests.class).orElseThrow();
            for (int round = 0; round < 15; round++) {
                List<LockRequest> requests = random.ints(0, 40)
                        .distinct()
                        .limit(1 + random.nextInt(40))
                        .mapToObj(i -> patient("lock " + i))
                        .toList();
                List<CompletableFuture<Acquisition>> answers = requests.stream()
                        .map(request -> async.tryAcquire(request).toCompletableFuture())
                        .toList();
                List<LockRequest> held = new ArrayList<>();
                for (int i = 0; i < requests.size(); i++) {
                    if (answers.get(i).join() instanceof Acquisition.Granted granted) {
                        held.add(requests.get(i));
                        Long last = lastTokens.put(requests.get(i).name().value(), token(granted));
                        assertThat(token(granted)).isGreaterThan(Objects.requireNonNullElse(last, 0L));
                    }
                }
                held.stream()
                        .map(request -> async.release(request).toCompletableFuture())
                        .toList()
                        .forEach(answer -> assertThat(answer.join()).isEqualTo(Ownership.HELD));
            }
        }
    }

    private List<CompletableFuture<Acquisition>> acquireTogether(List<LockRequest> requests, Runnable... before) {
        return after(patient("occupier " + ++occupiers), requests, this::acquire, before);
    }

    private List<CompletableFuture<Ownership>> releaseTogether(List<LockRequest> requests, Runnable... before) {
        LockRequest occupier = patient("occupier " + ++occupiers);
        token(backend.tryAcquire(occupier));
        return after(occupier, requests, this::release, before);
    }

    /** Queues requests while their only sender completes an earlier one, so that they form its next batch. */
    private <T> List<CompletableFuture<T>> after(
            LockRequest occupier,
            List<LockRequest> requests,
            Function<LockRequest, CompletableFuture<T>> send,
            Runnable... before) {
        CompletableFuture<List<CompletableFuture<T>>> answers;
        try {
            Connection onlyOne = pool.getConnection();
            answers = send.apply(occupier).thenApply(answer -> {
                Stream.of(before).forEach(Runnable::run);
                return requests.stream().map(send).toList();
            });
            onlyOne.close();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
        return answers.join();
    }

    private void open(String options) {
        pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(proxy.url() + options);
        pool.setMaximumPoolSize(1);
        backend = DATABASE.backend(pool);
    }

    private CompletableFuture<Acquisition> acquire(LockRequest request) {
        return backend.feature(AsyncRequests.class)
                .orElseThrow()
                .tryAcquire(request)
                .toCompletableFuture();
    }

    private CompletableFuture<Ownership> release(LockRequest request) {
        return backend.feature(AsyncRequests.class)
                .orElseThrow()
                .release(request)
                .toCompletableFuture();
    }

    private static boolean runs(String text) {
        return !DATABASE.row(session(text)).isEmpty();
    }

    private static String session(String text) {
        return "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = 'polylock' AND COMMAND <> 'Prepare' AND INFO LIKE '%"
                + text + "%'";
    }

    private static long count(String status) {
        return Long.parseLong(
                DATABASE.row("SHOW GLOBAL STATUS LIKE '" + status + "'").substring(status.length() + 1));
    }

    private static Outcome outcome(CompletableFuture<?> failing) {
        return ((LockBackendException)
                        Objects.requireNonNull(catchThrowable(failing::join).getCause()))
                .outcome();
    }

    private static LockRequest patient(String name) {
        return fresh(name).withAnswerWithin(Database.PATIENCE);
    }
}
