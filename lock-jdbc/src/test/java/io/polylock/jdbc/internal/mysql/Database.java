// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.MySqlServer;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A server with an empty lock table, and the clients of one test. */
final class Database implements BeforeEachCallback, AfterEachCallback, AfterAllCallback {

    static final Duration PATIENCE = Duration.ofSeconds(20);
    static final String NOW = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";

    private final String[] serverOptions;
    private final Deque<AutoCloseable> clients = new ArrayDeque<>();
    private Optional<MySqlServer> server = Optional.empty();

    Database(String... serverOptions) {
        this.serverOptions = serverOptions;
    }

    @Override
    public void beforeEach(ExtensionContext context) {
        if (server.isEmpty()) {
            server = Optional.of(MySqlServer.start(serverOptions));
        }
        execute("SET GLOBAL read_only = OFF; DROP TABLE IF EXISTS polylock; " + MySqlTable.creation("polylock"));
    }

    @Override
    public void afterEach(ExtensionContext context) throws Exception {
        while (!clients.isEmpty()) {
            clients.pop().close();
        }
    }

    @Override
    public void afterAll(ExtensionContext context) {
        server.ifPresent(MySqlServer::close);
    }

    MySqlServer server() {
        return server.orElseThrow();
    }

    void execute(String sql) {
        server().execute(sql);
    }

    /** A backend by URL that has a connection and has checked the table, so that a test does not time the start of the driver. */
    JdbcLockBackend backend(String options) {
        return ready(open(server().url() + options));
    }

    JdbcLockBackend backend(DataSource dataSource) {
        return ready(closeLater(JdbcLockBackend.of(dataSource)));
    }

    /** A backend that has sent nothing yet. */
    JdbcLockBackend open(String url) {
        return closeLater((JdbcLockBackend) LockBackend.open(BackendUrl.parse(url)));
    }

    /** A pool of an application, with one connection that has run a statement. */
    HikariDataSource pool(String options, String statement) throws SQLException {
        HikariDataSource pool = closeLater(new HikariDataSource());
        pool.setJdbcUrl(server().url() + options);
        pool.setMaximumPoolSize(1);
        run(pool, statement);
        return pool;
    }

    static void run(DataSource pool, String statement) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            PlainSql.execute(connection, statement);
        }
    }

    /** A connection in an open transaction that has run a statement. */
    Connection transaction(String statement) throws SQLException {
        Connection connection = closeLater(server().connectAsAdmin());
        connection.setAutoCommit(false);
        PlainSql.execute(connection, statement);
        return connection;
    }

    /** The columns of the first row of a query, as text and separated by blanks. */
    String row(String query) {
        try (Connection connection = server().connectAsAdmin()) {
            return row(connection, query);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    static String row(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            List<String> columns = new ArrayList<>();
            for (int i = row.next() ? 1 : Integer.MAX_VALUE;
                    i <= row.getMetaData().getColumnCount();
                    i++) {
                columns.add(row.getObject(i) instanceof byte[] bytes ? new String(bytes, UTF_8) : row.getString(i));
            }
            return String.join(" ", columns);
        }
    }

    long number(String query) {
        return Long.parseLong(row(query));
    }

    /** The statements of the backends that the server is running. */
    long runningStatements() {
        return number(
                "SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'polylock' AND INFO LIKE '%expires%'");
    }

    <T extends AutoCloseable> T closeLater(T client) {
        clients.push(client);
        return client;
    }

    private static JdbcLockBackend ready(JdbcLockBackend backend) {
        backend.feature(Inspection.class).orElseThrow().inspect(new LockName("ready"), PATIENCE);
        return backend;
    }
}
