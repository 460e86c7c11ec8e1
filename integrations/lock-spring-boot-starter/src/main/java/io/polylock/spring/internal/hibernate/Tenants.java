// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.hibernate;

import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.PersistenceException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.hibernate.JDBCException;
import org.hibernate.Session;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.engine.spi.SessionFactoryImplementor;

/** A factory of Hibernate that selects a schema or a database for each tenant, so that its data source does not lead there. */
public record Tenants(SessionFactoryImplementor factory) {

    /** Uses a connection. */
    public interface Work {
        void run(Connection connection) throws SQLException;
    }

    public static Optional<Tenants> of(EntityManagerFactory entityManagers) {
        try {
            SessionFactoryImplementor factory = entityManagers.unwrap(SessionFactoryImplementor.class);
            SessionFactoryOptions options = factory.getSessionFactoryOptions();
            return options.isMultiTenancyEnabled() || options.getTenantSchemaMapper() != null
                    ? Optional.of(new Tenants(factory))
                    : Optional.empty();
        } catch (PersistenceException anotherProvider) {
            return Optional.empty();
        }
    }

    /** Throws what the application or Hibernate throws if this thread has no tenant. */
    public void requireCurrent() {
        factory.openSession().close();
    }

    /** Lends the connection that a new session gets for the tenant of this thread. */
    public void withConnection(Work work) throws SQLException {
        try (Session session = factory.openSession()) {
            session.doWork(work::run);
        } catch (JDBCException e) {
            throw e.getSQLException();
        }
    }
}
