// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.jdbc.internal.pool.ConnectionSource;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The database of a backend.
 *
 * @param product empty if only a connection tells it
 * @param server turns the name of the product into the description of the server in messages
 */
public record Target(ConnectionSource connections, Optional<Product> product, UnaryOperator<String> server) {

    /** The same database for a further backend. */
    public Target forAnotherBackend() {
        return new Target(connections.forAnotherBackend(), product, server);
    }
}
