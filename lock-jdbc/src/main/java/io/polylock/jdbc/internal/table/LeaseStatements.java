// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.sql.SQLException;

/** The statements of one database for the leases of one mode. Implementations are thread-safe. */
public interface LeaseStatements {

    Acquisition acquire(TimedConnection connection, LockRequest request) throws SQLException;

    Ownership renew(TimedConnection connection, LockRequest request) throws SQLException;

    ReleaseResult release(TimedConnection connection, LockRequest request) throws SQLException;

    /** The statements for exclusive leases. */
    interface OfWriters extends LeaseStatements {

        /** Replaces the owner {@code giver} by the owner of the request. */
        Acquisition handOver(TimedConnection connection, OwnerToken giver, LockRequest heir) throws SQLException;
    }

    /** The statements for read leases. */
    interface OfReaders extends LeaseStatements {

        /** See {@link io.polylock.spi.ReadLeases#holdBackReaders}. */
        void holdBack(TimedConnection connection, LockRequest request) throws SQLException;
    }
}
