// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.operation.Dialect;
import io.polylock.jdbc.internal.queue.StatementQueue.SharedStatement;
import io.polylock.spi.Acquisition;

/**
 * The parts of a backend that differ between databases.
 *
 * @param mostSharedRequests the largest number of requests in a shared statement. Its readers must fit into one group
 * @param tableCreation creates the table if there is none
 */
public record DatabaseParts(
        Dialect dialect,
        SqlErrors errors,
        LeaseStatements.OfWriters writers,
        LeaseStatements.OfReaders readers,
        SharedStatement<Acquisition> acquireAll,
        SharedStatement<ReleaseResult> releaseAll,
        int mostSharedRequests,
        BatchStatements batches,
        TableSignals signals,
        Holders holders,
        IdleRowCleanup.Step deletion,
        Runnable tableCreation) {}
