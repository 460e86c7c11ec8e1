// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.internal.support.SafeLog;
import io.polylock.jdbc.internal.hosts.HostList;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.spi.BackendUrl;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/**
 * The database of a backend.
 *
 * @param product empty if only a connection tells it
 * @param server turns the name of the product into the description of the server in messages
 */
public record Target(ConnectionSource connections, Optional<Product> product, UnaryOperator<String> server) {

    /**
     * The database behind a data source of the application. Does not connect.
     *
     * @throws IllegalArgumentException if it is a HikariCP pool whose URL balances the load between servers
     */
    public static Target ofApplication(DataSource dataSource) {
        String type = dataSource.getClass().getSimpleName();
        String source = " (" + (type.isEmpty() ? "DataSource" : type) + ")";
        ConnectionSource ofApplication = ConnectionSource.ofApplication(dataSource, Product.syntaxes());
        Optional<Product> known = ofApplication.pool().url().flatMap(Product::ofUrl);
        ConnectionSource connections =
                known.map(product -> withOneWriter(product, ofApplication)).orElse(ofApplication);
        if (!connections.canListen()) {
            SafeLog.log(
                    Level.INFO,
                    "waiting calls poll for their locks: the pool has one connection, so none is left for release signals");
        }
        return new Target(connections, known, product -> product + source);
    }

    /** Replaces a pool whose driver would choose a host for each connection. */
    private static ConnectionSource withOneWriter(Product product, ConnectionSource ofApplication) {
        HikariDataSource pool = ofApplication.pool().hikari().orElseThrow();
        if (HostList.isSpreadBy(pool.getJdbcUrl())) {
            throw new IllegalArgumentException(
                    "the data source balances the load between servers, but locks need a single writer;"
                            + " open the manager with a URL that lists the hosts without a mode");
        }
        return HostList.isIn(pool.getJdbcUrl())
                ? ofApplication.openPoolLikeThis(
                        product.parse(BackendUrl.parse(HostList.urlLike(pool))).pool())
                : ofApplication;
    }

    /** The same database for a further backend. */
    public Target forAnotherBackend() {
        return new Target(connections.forAnotherBackend(), product, server);
    }
}
