// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/**
 * The backend of one database. All have the same features, because a backend on a data source must declare them before it knows its
 * database. Release signals are absent if the pool has a single connection.
 */
public interface TableBackend extends LockBackend {

    /** See {@link io.polylock.spi.AsyncRequests#tryAcquire}. */
    CompletionStage<Acquisition> tryAcquireAsync(LockRequest request);

    /** See {@link io.polylock.spi.AsyncRequests#release}. */
    CompletionStage<Ownership> releaseAsync(LockRequest request);

    /** See {@link io.polylock.spi.ReadLeases#holdBackReaders}. */
    void holdBackReaders(LockRequest request);

    /** Creates the table if there is none. */
    void createTable();

    /** Deletes the rows of locks that were unused for this time, and returns their number. */
    long deleteIdleRows(Duration retention);
}
