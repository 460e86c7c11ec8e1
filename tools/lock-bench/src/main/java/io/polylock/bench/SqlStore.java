// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.Stream;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * A database with the tables of all candidates.
 *
 * @param url a JDBC URL with at least one option, so that others can be appended
 * @param usageQuery returns the two components of {@link ServerUsage}
 */
record SqlStore(String url, String usageQuery, Runnable onClose) implements RunningStore {

    /** Creates the missing tables: that of Polylock, and the others by scripts on the class path. */
    SqlStore withTables(String... scripts) {
        try {
            LockBackend.open(BackendUrl.parse(url + "&polylock.createTable=true"))
                    .close();
            ResourceDatabasePopulator tables = new ResourceDatabasePopulator();
            tables.setContinueOnError(true); // a table may exist; if one is missing, its candidate fails
            Stream.of(scripts).map(ClassPathResource::new).forEach(tables::addScript);
            tables.execute(new DriverManagerDataSource(url));
            return this;
        } catch (RuntimeException e) {
            close();
            throw e;
        }
    }

    @Override
    public ServerUsage usage() {
        try (Connection connection = DriverManager.getConnection(url);
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(usageQuery)) {
            row.next();
            return new ServerUsage(row.getLong(1), row.getLong(2));
        } catch (SQLException e) {
            throw new IllegalStateException("this database cannot count statements: " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        onClose.run();
    }
}
