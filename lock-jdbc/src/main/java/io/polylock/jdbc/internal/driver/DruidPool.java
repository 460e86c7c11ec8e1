// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import javax.sql.DataSource;

/**
 * A pool of Druid, which does not open another connection when it drops a closed one. A thread that already waits would go on waiting
 * until the next call of the pool, by default without a limit.
 */
record DruidPool(Class<?> type, DataSource pool) {

    private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();
    private static final Optional<Class<?>> TYPE = DriverClasses.find("com.alibaba.druid.pool.DruidDataSource");

    private static final List<DriverValue> POOL = List.of(
            DriverValue.of("com.alibaba.druid.pool.DruidPooledConnection", "getConnectionHolder", "getDataSource"));

    /** Empty for another pool, for one that a wrapper hides, and after the connection was returned. */
    static Optional<DruidPool> of(Connection lent) {
        return TYPE.flatMap(
                type -> DriverValue.read(POOL, lent, DataSource.class).map(pool -> new DruidPool(type, pool)));
    }

    /** Wakes the thread that opens connections if a borrower waits, as each new borrower does. Does not wait for the server. */
    void serveWaitingThreads() {
        boolean isTold = BestEffort.run("Druid was not told to replace a closed connection", () -> {
            Method signal = type.getDeclaredMethod("emptySignal");
            signal.setAccessible(true);
            Lock lock = (Lock) type.getMethod("getLock").invoke(pool);
            lock.lock();
            try {
                if ((int) type.getMethod("getNotEmptyWaitThreadCount").invoke(pool) > 0) {
                    signal.invoke(pool);
                }
            } finally {
                lock.unlock();
            }
        });
        if (!isTold && !HAS_WARNED.getAndSet(true)) {
            SafeLog.log(
                    Level.WARNING,
                    "this version of Druid cannot be told to replace a closed connection, so threads may wait for one in vain; set its maxWait, and upgrade Polylock");
        }
    }
}
