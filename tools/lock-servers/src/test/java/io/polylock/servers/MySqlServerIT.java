// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("mysql")
@Tag("tools")
class MySqlServerIT {

    @Test
    void startsWithItsOptionsAndUsers() throws SQLException {
        try (MySqlServer server = MySqlServer.start("innodb_flush_log_at_trx_commit=1", "--bind-address=127.0.0.2")) {
            assertThat(ask(server.url(), "SELECT @@innodb_flush_log_at_trx_commit"))
                    .isEqualTo("1");
            assertThat(ask(server.url(), "SELECT @@bind_address")).isEqualTo("127.0.0.1");
            assertThat(ask(server.url(), "SELECT VERSION()").contains("MariaDB"))
                    .isEqualTo(server.isMariaDb());
            assertThat(ask(server.adminUrl(), "SELECT CURRENT_USER()")).startsWith("root@");
            assertThat(ask(server.urlWithPassword(MySqlServer.PASSWORD), "SELECT DATABASE()"))
                    .isEqualTo("polylock");
            assertThatThrownBy(() -> ask(server.urlWithPassword("wrong"), "SELECT 1"))
                    .hasMessageContaining("Access denied");
            assertThatThrownBy(() -> ask(server.url().replace("user=polylock", "user=root"), "SELECT 1"))
                    .hasMessageContaining("Access denied");
            assertThat(ask(
                            server.adminUrl(),
                            "SELECT COUNT(*) FROM mysql.user WHERE user = 'root' AND authentication_string = ''"))
                    .isEqualTo("0");
            assertThatIllegalStateException().isThrownBy(() -> server.execute("DO 0; DROP TABLE missing"));

            server.execute("SET GLOBAL read_only = 1");
            assertThatThrownBy(() -> ask(server.url(), "CREATE TABLE kept (id INT)"))
                    .hasMessageContaining("read-only");
        }
    }

    @Test
    void aRestartKeepsCommittedRowsUnlessItIsEmpty() throws SQLException {
        try (MySqlServer server = MySqlServer.start()) {
            server.execute("CREATE TABLE kept (id INT); INSERT INTO kept VALUES (7)");
            server.kill();
            assertThatThrownBy(() -> ask(server.url(), "SELECT 1")).isInstanceOf(SQLException.class);

            server.restart();
            assertThat(ask(server.url(), "SELECT id FROM kept")).isEqualTo("7");

            server.kill();
            server.restartEmpty();
            assertThatThrownBy(() -> ask(server.url(), "SELECT id FROM kept")).hasMessageContaining("doesn't exist");
        }
    }

    @Test
    void closingAPausedServerLeavesNothingBehind() {
        long pid;
        Path directory;
        try (MySqlServer server = MySqlServer.start()) {
            pid = server.pid();
            directory = server.lifecycle().directory();
            server.pause();
            assertThat(ProcessState.of(pid)).isEqualTo(ProcessState.STOPPED);
        }

        assertThat(ProcessState.of(pid)).isEqualTo(ProcessState.ENDED);
        assertThat(directory).doesNotExist();
    }

    @Test
    void anotherPlatformGetsTheNameOfTheSetting() {
        assertThatIllegalStateException()
                .isThrownBy(() -> MariaDbArtifact.requirePlatform("Mac OS X", "aarch64"))
                .withMessageContaining("POLYLOCK_MYSQL_HOME");
    }

    /** Returns the first value of the result. */
    private static String ask(String url, String query) throws SQLException {
        try (Connection connection = DriverManager.getConnection(url + "&socketTimeout=30000");
                Statement statement = connection.createStatement()) {
            statement.execute(query);
            try (ResultSet rows = statement.getResultSet()) {
                assertThat(rows.next()).isTrue();
                return rows.getString(1);
            }
        }
    }
}
