// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.jdbc.internal.connection.Dialect;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * The parts of a backend that differ between databases.
 *
 * @param description of the server and the table in messages
 * @param batches gets requests of one mode, at least one
 * @param beforeRepetition see {@link RunningRenewals}
 * @param tableCreation creates the table if there is none
 */
public record DatabaseParts(
        String description,
        Dialect dialect,
        LeaseStatements.OfWriters writers,
        LeaseStatements.OfReaders readers,
        BatchRenewal batches,
        BiConsumer<List<LockRequest>, Deadline> beforeRepetition,
        TableSignals signals,
        Holders holders,
        IdleRowCleanup.Step deletion,
        Runnable tableCreation) {}
