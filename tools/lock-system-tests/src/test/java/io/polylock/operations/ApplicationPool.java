// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/** The HikariCP pool of an application, with the options that let its driver follow a failover. */
final class ApplicationPool {

    private static final int TIMEOUT_MILLIS = 5_000;

    private ApplicationPool() {}

    static HikariDataSource open(String url) {
        HikariDataSource pool = new HikariDataSource();
        // Each driver ignores the option of the other.
        pool.setJdbcUrl(
                url.contains(",")
                        ? url.replace("jdbc:mariadb:", "jdbc:mariadb:sequential:")
                                + "&targetServerType=primary&failOverReadOnly=false"
                        : url);
        pool.setMaximumPoolSize(4);
        pool.setMinimumIdle(1);
        return pool;
    }

    /**
     * The error of a write that would succeed without the locks. The drivers remember failed hosts by name for the whole JVM, so
     * the control uses a name that no manager has used.
     */
    static Optional<String> harm(String url) {
        return writeFailure(url)
                .filter(failure ->
                        writeFailure(url.replace("127.0.0.1", "localhost")).isEmpty());
    }

    private static Optional<String> writeFailure(String url) {
        try (HikariDataSource pool = open(url);
                Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, TIMEOUT_MILLIS);
            statement.execute("DELETE FROM polylock WHERE name = 'of the application'");
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of(e.toString());
        }
    }
}
