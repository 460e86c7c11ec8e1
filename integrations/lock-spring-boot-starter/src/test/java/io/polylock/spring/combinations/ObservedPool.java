// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;

/** A pool that counts the connections of each thread, and can lose the answer to a commit. */
final class ObservedPool implements AutoCloseable {

    final DataSource dataSource;
    final AtomicInteger mostOfAThread = new AtomicInteger();
    final Set<Thread> losingNextAnswer = ConcurrentHashMap.newKeySet();

    private final HikariDataSource pool = new HikariDataSource();
    private final Map<Thread, Integer> lent = new ConcurrentHashMap<>();

    ObservedPool(String url, int size) {
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(size);
        dataSource = RecordingJdbc.advised(
                DataSource.class,
                pool,
                call -> call.getMethod().getName().equals("getConnection") ? lend() : call.proceed());
    }

    private Connection lend() throws SQLException {
        Connection connection = pool.getConnection();
        Thread thread = Thread.currentThread();
        mostOfAThread.accumulateAndGet(lent.merge(thread, 1, Integer::sum), Math::max);
        return RecordingJdbc.advised(Connection.class, connection, call -> {
            Object result = call.proceed();
            if (call.getMethod().getName().equals("close")) {
                lent.merge(thread, -1, Integer::sum);
            } else if (call.getMethod().getName().equals("commit") && losingNextAnswer.remove(thread)) {
                throw new SQLException("the answer to COMMIT was lost", "08007");
            }
            return result;
        });
    }

    @Override
    public void close() {
        pool.close();
    }
}
