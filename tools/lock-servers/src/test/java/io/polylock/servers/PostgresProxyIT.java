// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.postgresql.PGStatement;

/** Checks how a {@link ServerProxy} classifies the requests of the PostgreSQL driver. */
@Tag("tools")
class PostgresProxyIT {

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int SILENCE_MILLIS = 200;
    private static final String ADD = "UPDATE counted SET n = n + 1";

    private static PostgresServer server;
    private ServerProxy proxy;
    private Connection direct;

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
        proxy = ServerProxy.to(server);
        direct = DriverManager.getConnection(server.url());
        run(direct, "CREATE TABLE counted AS SELECT 0 AS n");
    }

    @AfterEach
    void close() throws SQLException {
        run(direct, "DROP TABLE counted");
        direct.close();
        proxy.close();
        assertThat(Await.within(
                        LIMIT,
                        () -> Thread.getAllStackTraces().keySet().stream()
                                .noneMatch(thread -> thread.getName().startsWith("polylock-proxy"))))
                .as("no thread is left")
                .isTrue();
    }

    @Test
    void writesDownWhatWasAsked() throws SQLException {
        try (Connection client = client()) {
            assertThat(proxy.faults().connections()).isEqualTo(1);
            proxy.forgetRequests();
            run(client, ADD);
            run(client, "  with one as (select 1) select * from one");
            assertThat(client.isValid(1)).isTrue();
        }
        assertThat(Await.within(LIMIT, () -> proxy.faults().connections() == 0)).isTrue();
        assertThat(proxy.requests()).startsWith("UPDATE", "WITH", "");
    }

    @Test
    void cutsAConnectionInPlaceOfAnAnswer() throws SQLException {
        try (Connection client = client()) {
            proxy.faults().cutNextReply();
            assertThatThrownBy(() -> run(client, ADD)).isInstanceOf(SQLException.class);
            assertThat(count()).isEqualTo(1);
        }
        try (Connection again = client()) {
            run(again, ADD);
            assertThat(count()).isEqualTo(2);
        }
    }

    @Test
    void losesAnAnswer() throws SQLException {
        try (Connection client = client()) {
            client.setNetworkTimeout(Runnable::run, SILENCE_MILLIS);
            proxy.faults().loseNextReply();
            assertThatThrownBy(() -> run(client, ADD)).hasCauseInstanceOf(SocketTimeoutException.class);
            assertThat(count()).isEqualTo(1);
        }
    }

    @Test
    void deliversAHeldRequestOfAClientThatHasGone() throws SQLException {
        try (Connection client = client();
                Connection other = client()) {
            client.setNetworkTimeout(Runnable::run, SILENCE_MILLIS);
            proxy.faults().holdNextRequest();
            assertThatThrownBy(() -> run(client, ADD)).hasCauseInstanceOf(SocketTimeoutException.class);
            run(other, "UPDATE counted SET n = n + 10");
            assertThat(count()).isEqualTo(10);
            proxy.faults().letGo();
            assertThat(Await.within(LIMIT, () -> count() == 11)).isTrue();
        }
    }

    @Test
    void knowsAStatementThatWasPreparedBefore() throws SQLException {
        try (Connection client = client();
                PreparedStatement add = client.prepareStatement("UPDATE counted SET n = n + ?")) {
            add.unwrap(PGStatement.class).setPrepareThreshold(1);
            add.setInt(1, 1);
            add.executeUpdate();
            proxy.forgetRequests();
            proxy.faults().cutNextReply();
            assertThatThrownBy(add::executeUpdate).isInstanceOf(SQLException.class);
            assertThat(proxy.requests()).containsExactly("UPDATE");
            assertThat(count()).isEqualTo(2);
        }
    }

    @Test
    void leavesUpkeepAndListenersAlone() throws SQLException {
        proxy.faults().cutNextReply();
        try (Connection listener = client()) {
            run(listener, "LISTEN news");
            run(listener, "SELECT pg_backend_pid()");
            run(listener, "SET application_name = 'me'");
            listener.setAutoCommit(false);
            listener.commit();
            listener.setAutoCommit(true);
            run(direct, "NOTIFY news, 'heard'");
            PGNotification[] heard = listener.unwrap(PGConnection.class).getNotifications((int) LIMIT.toMillis());
            assertThat(heard).extracting(PGNotification::getParameter).containsExactly("heard");
            assertThatThrownBy(() -> run(listener, ADD)).isInstanceOf(SQLException.class);
        }
    }

    private Connection client() throws SQLException {
        return DriverManager.getConnection(proxy.url());
    }

    private static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private int count() {
        try (Statement statement = direct.createStatement();
                ResultSet rows = statement.executeQuery("SELECT n FROM counted")) {
            rows.next();
            return rows.getInt(1);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
