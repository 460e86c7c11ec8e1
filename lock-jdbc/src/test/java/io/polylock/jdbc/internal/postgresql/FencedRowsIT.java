// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.jdbc.FencedRows.Result.ABSENT;
import static io.polylock.jdbc.FencedRows.Result.CLAIMED;
import static io.polylock.jdbc.FencedRows.Result.OUTDATED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.jdbc.FencedRows;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.TestManagers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

class FencedRowsIT {

    private static final FencedRows ROWS = FencedRows.of("orders", "id", "fencing_token");

    private static PostgresServer server;
    private static PGSimpleDataSource dataSource;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        dataSource = new PGSimpleDataSource();
        dataSource.setUrl(server.url());
        JdbcLockBackend backend = JdbcLockBackend.of(dataSource);
        backend.createTable();
        backend.close();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void create() throws SQLException {
        try (Connection connection = dataSource.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("DROP TABLE IF EXISTS orders");
            statement.execute("CREATE TABLE orders (id bigint PRIMARY KEY, state text NOT NULL,"
                    + " fencing_token bigint NOT NULL DEFAULT 0)");
            statement.execute("INSERT INTO orders VALUES (42, 'new')");
        }
    }

    @Test
    void anOutdatedHolderIsRefused() throws Exception {
        try (LockManager locks = TestManagers.of(JdbcLockBackend.of(dataSource))) {
            Lease late = locks.lock("orders/42").tryAcquire().orElseThrow();
            assertThat(late.release()).isNotNull();
            try (Lease successor = locks.lock("orders/42").tryAcquire().orElseThrow()) {
                assertThat(pay(dataSource, successor, "paid")).isEqualTo(CLAIMED);
            }
            assertThat(pay(dataSource, late, "paid twice")).isEqualTo(OUTDATED);
        }
        assertThat(state()).isEqualTo("paid");
    }

    @Test
    void theSameLeaseAndLaterLeasesMayClaimARow() throws SQLException {
        try (Connection connection = transaction()) {
            assertThat(ROWS.claim(connection, 42L, 7)).isEqualTo(CLAIMED);
            assertThat(ROWS.claim(connection, 42L, 7)).isEqualTo(CLAIMED);
            assertThat(ROWS.claim(connection, 42L, (1L << 53) + 1)).isEqualTo(CLAIMED);
            assertThat(ROWS.claim(connection, 42L, 1L << 53)).isEqualTo(OUTDATED);
            assertThat(ROWS.claim(connection, 43L, 7)).isEqualTo(ABSENT);
        }
    }

    @Test
    void anOutdatedHolderWaitsForTheTransactionOfItsSuccessorAndIsRefused() throws Exception {
        try (Connection successor = transaction();
                Connection late = transaction()) {
            assertThat(ROWS.claim(successor, 42L, 2)).isEqualTo(CLAIMED);
            CompletableFuture<FencedRows.Result> claiming = CompletableFuture.supplyAsync(() -> {
                try {
                    return ROWS.claim(late, 42L, 1);
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            });
            Eventually.until(Duration.ofSeconds(20), FencedRowsIT::isAnyStatementWaiting);
            successor.commit();
            assertThat(claiming.get(20, TimeUnit.SECONDS)).isEqualTo(OUTDATED);
        }
    }

    @Test
    void aClaimOutsideATransactionIsRefused() throws SQLException {
        try (Connection connection = dataSource.getConnection()) {
            assertThatThrownBy(() -> ROWS.claim(connection, 42L, 1))
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageContaining("the connection is in autocommit mode");
            assertThatThrownBy(() -> ROWS.claim(connection, 42L, 0))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessage("a fencing token must be positive but was 0");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            Sales.ORDERS          | ID        | sales     | orders          | id
            Sales."ORDERS"        | `Id`      | sales     | "ORDERS"        | "Id"
            my-shop.orders        | order-No  | "my-shop" | orders          | "order-No"
            user.order            | select    | "user"    | "order"         | "select"
            GRÖSSE.a$1            | 1St       | GRÖSSE    | a$1             | "1St"
            "a.b"."x""; --?'(d)"  | "%s ?"    | "a.b"     | "x""; --?'(d)"  | "%s ?"
            """)
    void aNameMeansWhatItMeansInSql(String table, String key, String sqlSchema, String sqlTable, String sqlKey)
            throws SQLException {
        try (Connection connection = transaction()) {
            PostgresSession.execute(
                    connection,
                    "CREATE SCHEMA %1$s; CREATE TABLE %1$s.%2$s AS SELECT 1 AS %3$s, 0::bigint AS TOKEN"
                            .formatted(sqlSchema, sqlTable, sqlKey));
            FencedRows named = FencedRows.of(table, key, "TOKEN");

            assertThat(named.claim(connection, 1, 5)).isEqualTo(CLAIMED);
            assertThat(named.claim(connection, 1, 4)).isEqualTo(FencedRows.Result.OUTDATED);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "a.",
                "a.b.c",
                "id; DROP TABLE orders",
                "id\"",
                "\"\"",
                "\"a\"b\"",
                "`a\\`",
                "`{fn a}`",
                "\"a\0\""
            })
    void anInvalidNameIsRejected(String name) {
        assertThatThrownBy(() -> FencedRows.of("orders", name, "fencing_token"))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> FencedRows.of("orders", "id", name)).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> FencedRows.of(name, "id", "fencing_token"))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void theDocumentationShowsTheTestedCode() throws IOException {
        Path root = Path.of(System.getProperty("polylock.root"));
        String page = Files.readString(root.resolve("docs/backends/postgresql.md"));
        String source = Files.readString(
                root.resolve("lock-jdbc/src/test/java/io/polylock/jdbc/internal/postgresql/FencedRowsIT.java"));
        String start = "// snippet: fenced\n";
        String marked = source.substring(source.indexOf(start) + start.length(), source.indexOf("        // end\n"));

        assertThat(page).contains("```java\n" + marked.indent(-8) + "```\n");
    }

    private static FencedRows.Result pay(DataSource orders, Lease lease, String state) throws SQLException {
        // snippet: fenced
        FencedRows rows = FencedRows.of("orders", "id", "fencing_token");
        try (Connection connection = orders.getConnection()) {
            connection.setAutoCommit(false);
            FencedRows.Result result =
                    rows.claim(connection, 42L, lease.fencingToken().orElseThrow());
            if (result != CLAIMED) {
                connection.rollback();
                return result; // a later lease has claimed the row
            }
            try (PreparedStatement write = connection.prepareStatement("UPDATE orders SET state = ? WHERE id = 42")) {
                write.setString(1, state);
                write.executeUpdate();
            }
            connection.commit();
            return result;
        }
        // end
    }

    private static Connection transaction() throws SQLException {
        Connection connection = DriverManager.getConnection(server.url());
        connection.setAutoCommit(false);
        return connection;
    }

    private static boolean isAnyStatementWaiting() {
        try (Connection admin = server.connectAsAdmin();
                Statement statement = admin.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT count(*) > 0 FROM pg_stat_activity WHERE wait_event_type = 'Lock'")) {
            return row.next() && row.getBoolean(1);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static String state() throws SQLException {
        try (Connection connection = dataSource.getConnection();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT state FROM orders")) {
            return row.next() ? row.getString(1) : "";
        }
    }
}
