// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.fence;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Fence;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.PolylockProperties;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;

/** The fence in the data source of a transaction manager. Thread-safe. */
final class FencedDatabase {

    private static final Log LOG = LogFactory.getLog(Locked.class);

    private final DataSource dataSource;
    private final Fence fence;
    private final BeanFactory beans;
    private final boolean isLazy;
    private volatile boolean isPrepared;
    private final Set<Object> writable = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    FencedDatabase(DataSource dataSource, String table, BeanFactory beans) {
        this.dataSource = dataSource;
        this.fence = Fence.of(dataSource).withTable(table);
        this.isLazy = LazyConnections.watch(dataSource, () -> FencedTransaction.beforeStatement(this));
        this.beans = beans;
    }

    DataSource dataSource() {
        return dataSource;
    }

    Fence fence() {
        return fence;
    }

    /** Whether a transaction selects its database only at its first statement. */
    boolean isLazy() {
        return isLazy;
    }

    /**
     * Returns whether the connection can only read. A "no" is remembered for the whole of a plain pool. Other data sources may route
     * to a replica, so there it is remembered for each physical connection.
     */
    boolean isReadOnly(Connection connection) throws SQLException {
        Object target = LazyConnections.isPlainPool(dataSource)
                ? dataSource
                : connection.getMetaData().getConnection().unwrap(Connection.class);
        if (!writable.contains(target) && !Fence.isReadOnly(connection)) {
            writable.add(target);
        }
        return !writable.contains(target);
    }

    /**
     * Claims the rows and commits at once, so that the fence refuses all earlier holders from now on. A failure of the database is
     * only logged, because the method's own transaction will meet it too.
     */
    void excludeEarlierHolders(Connection idle, Duration wait, List<Lease> leases) {
        try {
            if (Fence.supports(idle) && !isReadOnly(idle)) {
                claimAndCommit(idle, wait, leases);
            }
        } catch (SQLException | LockBackendException e) {
            LOG.debug("The fence was not claimed before the entities of open-in-view were compared", e);
        }
    }

    /**
     * An inner transaction may have committed under a claim that is now rolled back. This claims the rows again, so that the fence
     * still refuses snapshots from before that commit.
     */
    void claimAgain(Optional<Connection> idle, List<Lease> leases) {
        try {
            if (idle.isPresent()) {
                claimAndCommit(idle.get(), Duration.ZERO, leases);
            } else {
                try (Connection replacement = dataSource.getConnection()) {
                    claimAndCommit(replacement, Duration.ZERO, leases);
                }
            }
        } catch (SQLException | RuntimeException e) {
            LOG.warn(
                    "The fence may have no record of a REQUIRES_NEW transaction, so a stale snapshot can pass once: acquire the lock '"
                            + leases.getFirst().lockName() + "' before a transaction begins",
                    e);
        }
    }

    private void claimAndCommit(Connection connection, Duration wait, List<Lease> leases) throws SQLException {
        boolean autoCommit = connection.getAutoCommit();
        connection.setAutoCommit(true); // ends a snapshot
        connection.setAutoCommit(false);
        try {
            fence.claimFirst(connection, wait, leases);
            connection.commit();
        } finally {
            connection.rollback();
            connection.setAutoCommit(autoCommit);
        }
    }

    /** Creates the table if {@code polylock.create-table} is set. While the database is unreachable, each call tries again. */
    void prepare() {
        try {
            if (!isPrepared && beans.getBean(PolylockProperties.class).createTable()) {
                fence.createTable();
            }
            isPrepared = true;
        } catch (RuntimeException e) { // A routing data source may have no target.
            isPrepared = !(e instanceof LockBackendException failure && failure.outcome() == Outcome.UNKNOWN);
            LOG.warn("Polylock has not created the table of the fence: " + e.getMessage());
        }
    }
}
