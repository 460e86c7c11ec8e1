// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.spi.LockBackend;
import io.polylock.spring.internal.support.PolylockProperties;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.util.ReflectionUtils;

/** Creates the table of the JDBC backend before other beans get the manager, or else when a request needs it. */
public final class JdbcStore {

    private static final Log LOG = LogFactory.getLog("io.polylock.spring.internal.store.JdbcStore");
    private static final Executor THREADS = new SimpleAsyncTaskExecutor("polylock-table-");

    /** A bean that Spring Boot creates after Flyway, Liquibase and {@code spring.sql.init} have run. */
    public record Migrations() {}

    private volatile boolean hasTable;

    private JdbcStore() {}

    static void prepare(ReopeningBackend backend, PolylockProperties properties, BeanFactory beans) {
        if (!(backend.opened() instanceof JdbcLockBackend jdbc)) {
            return;
        }
        properties.requireNoKeyPrefix("lock-jdbc");
        runMigrations(beans);
        if (properties.createTable()) {
            try {
                jdbc.createTable();
            } catch (LockBackendException e) {
                backend.sendWith(new JdbcStore()::send);
                LOG.warn("Polylock could not create its table (" + e.getMessage()
                        + "), and tries again when a lock needs it: correct the cause, or run io/polylock/jdbc/polylock.sql on PostgreSQL,"
                        + " or io/polylock/jdbc/polylock-mysql.sql on MySQL and MariaDB");
            }
        }
    }

    /** Only a refusal starts the creation, whose longer timeout would delay each request to a database that is down. */
    private Object send(LockBackend backend, Supplier<Object> request) {
        if (hasTable) {
            return request.get();
        }
        Function<Throwable, Object> again = failure -> {
            Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
            if (!(cause instanceof LockBackendException refusal && refusal.outcome() == Outcome.REFUSED)) {
                ReflectionUtils.rethrowRuntimeException(failure);
            }
            ((JdbcLockBackend) backend).createTable();
            hasTable = true;
            return request.get();
        };
        try {
            Object answer = request.get();
            return answer instanceof CompletionStage<?> stage
                    ? stage.<Object>thenApply(result -> result)
                            .exceptionallyComposeAsync(
                                    failure -> ((CompletionStage<?>) again.apply(failure)).thenApply(result -> result),
                                    THREADS)
                    : answer;
        } catch (LockBackendException e) {
            return again.apply(e);
        }
    }

    /** A declared dependency would be a cycle in an application whose migrations use the manager. */
    private static void runMigrations(BeanFactory beans) {
        try {
            var _ = beans.getBean(Migrations.class);
        } catch (BeanCreationException e) {
            if (!e.contains(BeanCurrentlyInCreationException.class)) {
                throw e;
            }
            LOG.debug("The lock manager opens before the migrations, because they depend on it");
        }
    }
}
