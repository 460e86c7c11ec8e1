// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.jdbc.internal.driver.SqlErrors;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** The dialect of a database whose product may be unknown until the first connection. Implementations are thread-safe. */
public interface DialectSource {

    /** Empty before the first connection. */
    Optional<Dialect> known();

    /** Selects the dialect unless it is known. Sends no request. */
    Dialect of(Connection connection) throws SQLException;

    /** Returns the factory of error messages. It is replaced when the database product becomes known. */
    SqlErrors errors();

    /** The largest number of requests in a shared statement. Before the first connection it suits each product. */
    int mostSharedRequests();
}
