// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockBackendException;
import io.polylock.jdbc.Fence;
import javax.sql.DataSource;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactory;

/** The fence in the data source of a transaction manager. Thread-safe. */
final class FencedDatabase {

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

    /** Creates the table if the application wants that, until the database has answered once. */
    void prepare() {
        try {
            if (!isPrepared && beans.getBean(PolylockProperties.class).createTable()) {
                fence.createTable();
            }
            isPrepared = true;
        } catch (LockBackendException e) {
            isPrepared = e.outcome() == LockBackendException.Outcome.REFUSED;
            LogFactory.getLog(Locked.class).warn("Polylock has not created the table of the fence: " + e.getMessage());
        }
    }
}
