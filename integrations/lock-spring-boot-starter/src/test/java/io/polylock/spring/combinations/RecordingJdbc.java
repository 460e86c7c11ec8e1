// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;

/** A database with the table {@code entry}. Records its updates, and the calls that end a transaction with an update. */
final class RecordingJdbc implements AutoCloseable {

    private static final Set<String> ENDS = Set.of("commit", "rollback", "setAutoCommit", "close");

    private final HikariDataSource pool = new HikariDataSource();
    private final Judge.Journals journals;
    final DataSource dataSource;

    RecordingJdbc(Judge.Journals journals, String url) {
        this.journals = journals;
        pool.setJdbcUrl(url);
        new JdbcTemplate(pool).execute("CREATE TABLE IF NOT EXISTS entry (id bigint)");
        dataSource = advised(
                DataSource.class,
                pool,
                call -> call.getMethod().getName().equals("getConnection")
                        ? recording(pool.getConnection())
                        : call.proceed());
    }

    private Connection recording(Connection connection) {
        AtomicBoolean uncommitted = new AtomicBoolean();
        AtomicBoolean finished = new AtomicBoolean();
        return advised(Connection.class, connection, call -> {
            String name = call.getMethod().getName();
            // The fence does not cover a callback on the connection of a finished transaction.
            if (name.equals("commit")
                    && uncommitted.get()
                    && !finished.get()
                    && pool.getJdbcUrl().startsWith("jdbc:postgresql")) {
                journals.current().recordFence(lockedFences(connection));
            }
            Object result = call.proceed();
            boolean isToSavepoint = name.equals("rollback") && call.getArguments().length > 0;
            if (name.equals("commit") || (name.equals("rollback") && !isToSavepoint)) {
                finished.set(true);
            }
            if (ENDS.contains(name) && !isToSavepoint && uncommitted.getAndSet(false)) {
                journals.current().record(name);
            }
            if (!(result instanceof Statement)) {
                return result;
            }
            return advised(call.getMethod().getReturnType(), result, execution -> {
                Object count = execution.proceed();
                if (execution.getMethod().getName().equals("executeUpdate")) {
                    journals.current().record("write");
                    uncommitted.set(!connection.getAutoCommit());
                }
                return count;
            });
        });
    }

    private static long lockedFences(Connection connection) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(
                        "SELECT count(*) FROM pg_locks WHERE relation = 'polylock_fence'::regclass AND pid = pg_backend_pid()");
                ResultSet count = query.executeQuery()) {
            count.next();
            return count.getLong(1);
        }
    }

    static <T> T advised(Class<T> type, Object target, MethodInterceptor advice) {
        ProxyFactory proxy = new ProxyFactory(type, advice);
        proxy.setTarget(target);
        return type.cast(proxy.getProxy());
    }

    @Override
    public void close() {
        pool.close();
    }
}
