// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.jdbc.internal.connection.Decision;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** The statements of one database for the leases of one mode. Implementations are thread-safe. */
public interface LeaseStatements {

    Acquisition acquire(Connection connection, LockRequest request, Deadline deadline) throws SQLException;

    Ownership renew(Connection connection, LockRequest request, Deadline deadline) throws SQLException;

    ReleaseResult release(Connection connection, LockRequest request, Deadline deadline) throws SQLException;

    /** The shared statement of {@link #acquire}. */
    Map<String, Decision<Acquisition>> acquireAll(Connection connection, List<LockRequest> requests, Deadline deadline)
            throws SQLException;

    /** The shared statement of {@link #release}. */
    Map<String, Decision<ReleaseResult>> releaseAll(
            Connection connection, List<LockRequest> requests, Deadline deadline) throws SQLException;

    /** The statements for exclusive leases. */
    interface OfWriters extends LeaseStatements {

        /** Replaces the owner {@code giver} by the owner of the request. */
        Acquisition handOver(Connection connection, OwnerToken giver, LockRequest heir, Deadline deadline)
                throws SQLException;
    }

    /** The statements for read leases. */
    interface OfReaders extends LeaseStatements {

        /** See {@link io.polylock.spi.ReadLeases#holdBackReaders}. */
        void holdBack(Connection connection, LockRequest request, Deadline deadline) throws SQLException;
    }
}
