// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.spi.Fencing;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalLong;

/** The statements of one database for the operations of {@link Inspection}. Implementations are thread-safe. */
public interface Holders {

    Optional<Holder> inspect(TimedConnection connection, LockName name) throws SQLException;

    Inspection.Page list(TimedConnection connection, Optional<String> after, int limit) throws SQLException;

    /** Empty for a value that no lease of Polylock can have. */
    static OptionalLong tokenIfValid(long token) {
        return token > 0 && token < Fencing.TOKEN_LIMIT ? OptionalLong.of(token) : OptionalLong.empty();
    }

    /** Revokes a lease whose owner begins with a text. */
    Optional<Holder> revoke(TimedConnection connection, LockName name, String ownerHint) throws SQLException;
}
