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
import java.util.List;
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
    private volatile boolean isPrepared;

    FencedDatabase(DataSource dataSource, BeanFactory beans) {
        this.dataSource = dataSource;
        this.fence = Fence.of(dataSource);
        this.beans = beans;
    }

    DataSource dataSource() {
        return dataSource;
    }

    Fence fence() {
        return fence;
    }

    /** Changes the rows in a transaction of its own, so that the fence refuses the snapshots from before. */
    void claimAndCommit(List<Lease> leases) {
        if (leases.isEmpty()) {
            return;
        }
        try (Connection connection = dataSource.getConnection()) {
            boolean autoCommit = connection.getAutoCommit();
            connection.setAutoCommit(false);
            try {
                fence.claimFirst(connection, Duration.ZERO, leases);
                connection.commit();
            } finally {
                connection.rollback();
                connection.setAutoCommit(autoCommit);
            }
        } catch (SQLException | RuntimeException e) {
            LOG.warn(
                    "The fence may have no record of a REQUIRES_NEW transaction, so a stale snapshot can pass once: acquire the lock '"
                            + leases.get(0).lockName() + "' before a transaction begins",
                    e);
        }
    }

    /** Creates the table if the application wants that, until the database has answered once. */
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
