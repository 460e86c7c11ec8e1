// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.jdbc.internal.driver.UrlSyntax;
import io.polylock.jdbc.internal.mysql.MySqlDatabase;
import io.polylock.jdbc.internal.mysql.MySqlUrl;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.postgresql.PostgresDatabase;
import io.polylock.jdbc.internal.postgresql.PostgresUrl;
import io.polylock.jdbc.internal.table.DatabaseParts;
import io.polylock.jdbc.internal.table.DatabaseUrl;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.BackendUrl;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The supported databases. */
public enum Product {
    POSTGRESQL,
    /** MySQL and MariaDB, which run the same statements. */
    MYSQL;

    /** The URLs of all products. */
    public static List<UrlSyntax> syntaxes() {
        return Stream.of(values()).map(Product::syntax).toList();
    }

    /** The product that a JDBC URL names. */
    public static Optional<Product> ofUrl(String url) {
        return Stream.of(values())
                .filter(product -> product.syntax().isFor(url))
                .findAny();
    }

    /** The product behind a connection. Sends no request. */
    public static Optional<Product> of(Connection connection) throws SQLException {
        return ofName(connection.getMetaData().getDatabaseProductName());
    }

    /** The product with a name that a driver reports. */
    static Optional<Product> ofName(String name) {
        return switch (name) {
            case "PostgreSQL" -> Optional.of(POSTGRESQL);
            case "MySQL", "MariaDB" -> Optional.of(MYSQL);
            default -> Optional.empty();
        };
    }

    /**
     * Parses a URL of this product.
     *
     * @throws IllegalArgumentException if it is invalid; the message says why and contains no password
     */
    public DatabaseUrl parse(BackendUrl url) {
        return switch (this) {
            case POSTGRESQL -> new PostgresUrl(url);
            case MYSQL -> new MySqlUrl(url);
        };
    }

    /**
     * Creates the parts of a backend without connecting.
     *
     * @param server the description of the server in messages
     */
    DatabaseParts parts(OperationExecutor executor, TableSettings settings, String server) {
        return switch (this) {
            case POSTGRESQL -> PostgresDatabase.parts(executor, settings.table(), server);
            case MYSQL -> MySqlDatabase.parts(executor, settings, server);
        };
    }

    /** The name in messages. */
    String title() {
        return switch (this) {
            case POSTGRESQL -> "PostgreSQL";
            case MYSQL -> MySqlUrl.PRODUCTS;
        };
    }

    private UrlSyntax syntax() {
        return switch (this) {
            case POSTGRESQL -> PostgresUrl.SYNTAX;
            case MYSQL -> MySqlUrl.SYNTAX;
        };
    }
}
