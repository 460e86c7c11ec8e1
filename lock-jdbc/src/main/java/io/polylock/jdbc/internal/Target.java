// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.engine.internal.support.SafeLog;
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

    /** The database behind a data source of the application. Does not connect. */
    public static Target ofApplication(DataSource dataSource) {
        String type = dataSource.getClass().getSimpleName();
        String source = " (" + (type.isEmpty() ? "DataSource" : type) + ")";
        ConnectionSource connections = ConnectionSource.ofApplication(
                dataSource,
                Product.syntaxes(),
                url -> Product.ofUrl(url)
                        .map(product -> product.parse(BackendUrl.parse(url)).pool()));
        Optional<Product> known = connections.pool().url().flatMap(Product::ofUrl);
        if (!connections.canListen()) {
            SafeLog.log(
                    Level.INFO,
                    "waiting calls poll for their locks: the pool has one connection, so none is left for release signals");
        }
        return new Target(connections, known, product -> product + source);
    }

    /** The same database, on the application's data source as it is. */
    public Target shared() {
        return new Target(connections.shared(), product, server);
    }

    /** The same database for a further backend. */
    public Target forAnotherBackend() {
        return new Target(connections.forAnotherBackend(), product, server);
    }
}
