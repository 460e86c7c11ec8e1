// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.fence;

import io.polylock.spring.internal.hibernate.Tenants;
import io.polylock.spring.internal.store.LockConnections;
import io.polylock.spring.internal.support.PolylockProperties;
import io.polylock.spring.internal.transaction.EntityManagers;
import io.polylock.spring.internal.transaction.SpringTransactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Finds a connection on which a claim can commit, and which leads to the same table as the transactions of one manager. Thread-safe.
 *
 * <p>A thread that needs a second connection must not take it from the pool of the application, because all others may belong to threads
 * that wait for its lock. It takes one from a small copy of that pool.
 */
final class ClaimConnections {

    interface Work {
        void run(Connection connection) throws SQLException;
    }

    private static final boolean HAS_HIKARI =
            ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource", ClaimConnections.class.getClassLoader());

    private final DataSource dataSource;
    private final Supplier<Optional<Tenants>> tenants;
    private final BeanFactory beans;
    private final Map<DataSource, Optional<DataSource>> copies = new ConcurrentHashMap<>();

    ClaimConnections(Object manager, DataSource dataSource, BeanFactory beans) {
        this.dataSource = dataSource;
        this.beans = beans;
        // Asked late, because Hibernate may still be starting.
        this.tenants = SingletonSupplier.of(
                () -> SpringTransactions.HAS_JPA ? EntityManagers.tenantsOf(manager) : Optional.empty());
    }

    /** Returns true if all connections lead to the same table. */
    boolean haveOneTarget() {
        return LazyConnections.isPlainPool(dataSource) && tenants.get().isEmpty();
    }

    /** Returns false if a router or Hibernate finds no tenant for this thread. It borrows no connection. */
    boolean haveTarget() {
        try {
            tenants.get().ifPresent(Tenants::requireCurrent);
            var _ = dataSource.isWrapperFor(Connection.class); // A router passes the question to its target.
            return true;
        } catch (SQLException ofTarget) {
            return true;
        } catch (RuntimeException noTarget) {
            return false;
        }
    }

    /** Borrows as a new transaction does, unless open-in-view has a connection already. */
    void outsideTransaction(Work work) throws SQLException {
        Optional<Connection> ofView = SpringTransactions.HAS_JPA
                ? EntityManagers.sessionsOn(dataSource)
                        .flatMap(session -> session.connection().stream())
                        .findAny()
                : Optional.empty();
        if (ofView.isPresent() && ofView.get().getAutoCommit()) {
            work.run(ofView.get());
        } else if (ofView.isPresent()) {
            besideTransaction(work);
        } else {
            borrow(work);
        }
    }

    /** Borrows from the copy. Without one, it takes the idle connection of a scope such as {@code SUPPORTS}, or one of the pool itself. */
    void besideTransaction(Work work) throws SQLException {
        Optional<DataSource> spare = spare();
        if (spare.isPresent()) {
            try (Connection connection = spare.get().getConnection()) {
                work.run(connection);
            }
        } else if (ofThread().isPresent() && !areInTransaction()) {
            work.run(ofThread().orElseThrow());
        } else {
            borrow(work);
        }
    }

    /** Returns the connection that Spring has bound to this thread. Empty also if the dialect of JPA does not show it. */
    Optional<Connection> ofThread() {
        return TransactionSynchronizationManager.getResource(dataSource) instanceof ConnectionHolder holder
                        && holder.getConnectionHandle() != null
                ? Optional.of(holder.getConnection())
                : Optional.empty();
    }

    /** Returns true if the thread has a connection without auto-commit, even if its transaction has finished. */
    boolean areInTransaction() {
        return ofThread().filter(ClaimConnections::lacksAutoCommit).isPresent();
    }

    static boolean lacksAutoCommit(Connection connection) {
        try {
            return !connection.getAutoCommit();
        } catch (SQLException e) {
            return false; // Nothing can write on this connection.
        }
    }

    private void borrow(Work work) throws SQLException {
        if (tenants.get().isPresent()) {
            tenants.get().get().withConnection(work::run);
            return;
        }
        try (Connection connection = dataSource.getConnection()) {
            work.run(connection);
        }
    }

    /** Returns true if only the pool of the application has a second connection, and the application has not chosen to share it. */
    boolean lackSpare() {
        return !beans.getBean(PolylockProperties.class).sharePool() && spare().isEmpty();
    }

    private Optional<DataSource> spare() {
        return tenants.get().isPresent() || !HAS_HIKARI
                ? Optional.empty()
                : copies.computeIfAbsent(currentTarget(), beans.getBean(LockConnections.class)::copyOf);
    }

    /** A router passes the question to the data source that it selects for this thread. */
    private DataSource currentTarget() {
        try {
            return dataSource.isWrapperFor(AbstractRoutingDataSource.class)
                    ? LockConnections.poolBehind(dataSource)
                    : dataSource;
        } catch (SQLException | RuntimeException noPool) {
            return dataSource;
        }
    }
}
