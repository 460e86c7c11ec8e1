// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockBackendException;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.spi.LockBackend;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.BeanFactory;

/** Creates the table of the JDBC backend before other beans get the manager. */
final class JdbcStore {

    private static final Log LOG = LogFactory.getLog(JdbcStore.class);

    /** A bean that Spring Boot creates after Flyway, Liquibase and {@code spring.sql.init} have run. */
    record Migrations() {}

    private JdbcStore() {}

    static void prepare(LockBackend backend, PolylockProperties properties, BeanFactory beans) {
        if (!(backend instanceof JdbcLockBackend jdbc)) {
            return;
        }
        properties.requireNoKeyPrefix("lock-jdbc");
        runMigrations(beans);
        if (properties.createTable()) {
            try {
                jdbc.createTable();
            } catch (LockBackendException e) {
                LOG.warn("Polylock could not create its table (" + e.getMessage()
                        + "): correct the cause and restart, or run io/polylock/jdbc/polylock.sql on PostgreSQL,"
                        + " or io/polylock/jdbc/polylock-mysql.sql on MySQL and MariaDB");
            }
        }
    }

    /** A declared dependency would be a cycle in an application whose migrations use the manager. */
    private static void runMigrations(BeanFactory beans) {
        try {
            var unused = beans.getBean(Migrations.class);
        } catch (BeanCreationException e) {
            if (!e.contains(BeanCurrentlyInCreationException.class)) {
                throw e;
            }
            LOG.debug("The lock manager opens before the migrations, because they depend on it");
        }
    }
}
