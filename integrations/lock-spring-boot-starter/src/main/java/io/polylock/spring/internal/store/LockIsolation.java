// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import com.zaxxer.hikari.HikariConfig;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Selects the isolation level of the pool of the locks by its database, without connecting. */
final class LockIsolation {

    private LockIsolation() {}

    /** Returns an empty result if the settings do not name the database. The level of the application applies then. */
    static Optional<String> of(HikariConfig pool) {
        return Stream.of(
                        // Only the subprotocols count, as in jdbc:p6spy:mysql, because a host may have any name.
                        Optional.ofNullable(pool.getJdbcUrl()).map(url -> url.replaceFirst("(?s)[^:]*([/?].*)?$", "")),
                        Optional.ofNullable(pool.getDataSourceClassName()),
                        Optional.ofNullable(pool.getDataSource())
                                .map(source -> source.getClass().getName()))
                .flatMap(Optional::stream)
                .flatMap(name -> ofDriver(name.toLowerCase(Locale.ROOT)).stream())
                .findFirst();
    }

    private static Optional<String> ofDriver(String name) {
        if (name.contains("mysql") || name.contains("mariadb")) {
            // These servers refuse to write with READ COMMITTED if binlog_format is STATEMENT.
            return Optional.of("TRANSACTION_REPEATABLE_READ");
        }
        return name.contains("postgres") ? Optional.of("TRANSACTION_READ_COMMITTED") : Optional.empty();
    }
}
