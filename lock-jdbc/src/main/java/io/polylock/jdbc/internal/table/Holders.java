// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** The statements of one database for the operations of {@link Inspection}. Implementations are thread-safe. */
public interface Holders {

    Optional<Holder> inspect(Connection connection, LockName name, Deadline deadline) throws SQLException;

    Inspection.Page list(Connection connection, Optional<String> after, int limit, Deadline deadline)
            throws SQLException;

    /** Revokes a lease whose owner begins with a text. */
    Optional<Holder> revoke(Connection connection, LockName name, String ownerHint, Deadline deadline)
            throws SQLException;
}
