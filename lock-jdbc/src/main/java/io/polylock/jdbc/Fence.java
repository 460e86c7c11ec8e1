// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.Lease;
import io.polylock.internal.ModuleVersions;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.fence.ClaimedLeases;
import io.polylock.jdbc.internal.fence.FenceConnection;
import io.polylock.jdbc.internal.fence.FenceMaintenance;
import io.polylock.jdbc.internal.fence.FenceName;
import io.polylock.jdbc.internal.fence.FenceTable;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * Keeps a transaction that reads and writes its data after its claim from losing an update, whatever the store of the locks does.
 * The database with the data has the table
 * {@code polylock_fence}, with a row for each lock name. A transaction claims that row with its fencing token before it reads what it
 * will change. The row stays locked until the transaction ends. A smaller token is refused, and so is a snapshot that lacks the commit of
 * the last holder. Works on PostgreSQL, MySQL and MariaDB, with locks in any store that has tokens. Thread-safe.
 *
 * <p>Keep one object for each database, because it deletes idle rows in the background. {@link FencedTransactions} acquires, claims and
 * commits in one call.
 */
public final class Fence {

    private final FenceMaintenance.Connections connections;
    private final FenceName name;
    private final FenceMaintenance maintenance;
    private final ClaimedLeases claimed;

    Fence(FenceMaintenance.Connections connections) {
        this(connections, FenceName.DEFAULT);
    }

    private Fence(FenceMaintenance.Connections connections, FenceName name) {
        ModuleVersions.requireEqual(Fence.class);
        BackendThreads threads = new BackendThreads("polylock-fence", LockClock.system());
        this.connections = connections;
        this.name = name;
        this.maintenance = new FenceMaintenance(connections, name, threads);
        this.claimed = new ClaimedLeases(threads, maintenance);
    }

    /**
     * Returns the fence of a database. Does not connect.
     *
     * @param dataSource lends the connections for {@link #createTable} and for the cleanup, also after an abort
     */
    public static Fence of(DataSource dataSource) {
        Objects.requireNonNull(dataSource, "dataSource");
        return new Fence(task -> {
            try (Connection connection = dataSource.getConnection()) {
                task.run(connection);
            }
        });
    }

    /**
     * Returns the fence with another table. Applications that use the same lock names in different stores, or with different prefixes,
     * need a table each.
     *
     * @param table {@code table} or {@code schema.table}, of lower-case letters, digits and underscores
     * @throws IllegalArgumentException if the name is invalid
     */
    public Fence withTable(String table) {
        return new Fence(connections, FenceName.of(table));
    }

    /**
     * Logs a warning if the database would keep the rows of a vanished machine for hours, or lets this user write although it is
     * {@linkplain #isReadOnly read-only}. Returns at once. The first claim does this too.
     */
    public void checkTimeouts() {
        maintenance.checkSettings();
    }

    /**
     * Creates the table if there is none. Call it outside a transaction. A migration can run {@code polylock-fence.sql} (PostgreSQL) or
     * {@code polylock-fence-mysql.sql} of this package instead.
     *
     * @throws io.polylock.LockBackendException if the table could not be created
     */
    public void createTable() {
        maintenance.createTable();
    }

    /**
     * Claims the rows of the leases, in the order of their names. The same lease may claim again. Leases that are not
     * {@linkplain Lease#isExclusive exclusive} claim nothing. After any exception the transaction must be rolled back.
     *
     * @param connection in the transaction that then reads and writes; the application ends it
     * @param wait the longest wait for rows that other transactions hold; rounded up to whole seconds, and to at least one
     * @return the claim
     * @throws ClaimRefusedException if a lease is outdated, or the snapshot of the transaction is stale
     * @throws io.polylock.LockTimeoutException if another transaction held a row until the end of the wait
     * @throws io.polylock.LockBackendException if the table is missing, the database is another product, or a statement failed
     * @throws IllegalArgumentException if a lease has no fencing token; nothing was sent
     * @throws IllegalStateException if the connection is in autocommit mode; nothing was sent
     */
    public Claim claim(Connection connection, Duration wait, Collection<Lease> leases) {
        return make(connection, wait, leases, Claim.Comparison.NOW);
    }

    /**
     * Like {@link #claim}, but compares the snapshot only in {@link Claim#confirm}, which must precede the commit. On MySQL and MariaDB the
     * comparison takes the snapshot of a transaction that has only written so far, which would then miss the commits for which it waits later.
     */
    public Claim reserve(Connection connection, Duration wait, Collection<Lease> leases) {
        return make(connection, wait, leases, Claim.Comparison.LATER);
    }

    /**
     * Like {@link #claim}, for a transaction that has not read yet. On MySQL and MariaDB it saves a statement, because it
     * does not check the snapshot. A transaction that has read already can then lose an update without an exception.
     */
    public Claim claimFirst(Connection connection, Duration wait, Collection<Lease> leases) {
        return make(connection, wait, leases, Claim.Comparison.NEVER);
    }

    private Claim make(Connection connection, Duration wait, Collection<Lease> leases, Claim.Comparison comparison) {
        Claim claim = new Claim(name, claimed, connection, leases, wait);
        if (!claim.isEmpty()) {
            claim.make(comparison);
            maintenance.afterClaim(connection);
        }
        return claim;
    }

    /**
     * Returns whether the database is PostgreSQL, MySQL or MariaDB.
     *
     * @throws SQLException as the driver throws it
     */
    public static boolean supports(Connection connection) throws SQLException {
        return Product.of(connection).isPresent();
    }

    /**
     * Returns whether the server, the session or the user of a {@linkplain #supports supported} database can only read, so that its
     * transactions need no claim.
     *
     * @throws SQLException as the driver throws it
     */
    public static boolean isReadOnly(Connection connection) throws SQLException {
        return FenceTable.of(connection, FenceName.DEFAULT)
                .isReadOnly(new FenceConnection(connection, Deadline.in(Claim.CHECK_TIME_LIMIT)));
    }
}
