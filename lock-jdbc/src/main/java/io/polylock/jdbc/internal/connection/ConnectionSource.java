// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.polylock.internal.support.DaemonThreads;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;
import javax.sql.DataSource;

/**
 * The connections of a backend.
 *
 * @param forOperations usually a pool
 * @param pool the size and state of that pool
 * @param forListening for the connection that receives notifications
 * @param onNoAnswer gets the {@link System#nanoTime} at which a statement was sent that got no answer for long
 * @param onClose closes what the backend has opened
 */
public record ConnectionSource(
        DataSource forOperations, PoolState pool, DataSource forListening, LongConsumer onNoAnswer, Runnable onClose) {

    private static final Duration CLOSE_TIME_LIMIT = Duration.ofSeconds(1);

    /** The least timeout that HikariCP accepts. Requests repeat their call of the pool until their own deadline. */
    static final int POOL_TIMEOUT_MILLIS = 250;

    /** The time in which the driver validates an idle connection of the pool. */
    static final int VALIDATION_TIMEOUT_MILLIS = 1_000;

    private static final long IDLE_MILLIS = 60_000;

    /** Prepares a new session of the backend's own pool, and returns its connection or a wrapper. */
    public interface SessionSetup {
        Connection apply(Connection opened) throws SQLException;
    }

    /**
     * The settings of the backend's own pool.
     *
     * @param config has the size and an isolation level. Without a level HikariCP reads it once, from its first connection, and if that
     *     answer is late, no connection ever works
     * @param hosts a data source without a pool for each host, in the order of the URL
     */
    public record Plan(HikariConfig config, Map<String, DataSource> hosts, Node.Reader nodes, SessionSetup setup) {}

    /**
     * The data source of an application, which stays open when the backend is closed.
     *
     * @param syntaxes the URLs of the supported databases
     */
    public static ConnectionSource ofApplication(DataSource dataSource, List<UrlSyntax> syntaxes) {
        return new ConnectionSource(dataSource, PoolState.of(dataSource, syntaxes), dataSource, sent -> {}, () -> {});
    }

    /** Creates a pool that opens no connection before the first request. */
    public static ConnectionSource openPool(Plan plan) {
        return openPool(plan, host -> host::getConnection);
    }

    /** Creates a pool with the login and the session settings of an application's pool, which it does not use. */
    public static ConnectionSource openPoolLike(HikariDataSource application, Plan plan) {
        plan.config.setConnectionInitSql(application.getConnectionInitSql());
        plan.config.setCatalog(application.getCatalog());
        return openPool(plan, host -> () -> DirectConnection.open(host, application));
    }

    private static ConnectionSource openPool(Plan plan, Function<DataSource, Connector> login) {
        Map<String, Connector> hosts = new LinkedHashMap<>();
        plan.hosts.forEach((name, host) -> hosts.put(name, login.apply(host)));
        Optional<SingleWriter> writer =
                hosts.size() == 1 ? Optional.empty() : Optional.of(new SingleWriter(new Hosts(hosts, plan.nodes)));
        Connector connector =
                writer.isPresent() ? writer.get() : hosts.values().iterator().next();
        RetryingDataSource retrying = new RetryingDataSource(connector, plan.setup);
        HikariDataSource pool = start(plan.config, retrying);
        PoolState state = PoolState.of(pool, retrying::failure, retrying::closesAtOnce);
        writer.ifPresent(present -> present.onMove(state::replaceConnections));
        return new ConnectionSource(
                pool,
                state,
                new RetryingDataSource(connector, opened -> opened),
                sent -> writer.ifPresent(present -> present.doubt(sent)),
                () -> {
                    writer.ifPresent(SingleWriter::close);
                    close(pool);
                });
    }

    private static HikariDataSource start(HikariConfig config, RetryingDataSource retrying) {
        config.setPoolName("polylock");
        config.setDataSource(retrying);
        config.setMinimumIdle(0);
        config.setIdleTimeout(IDLE_MILLIS);
        config.setConnectionTimeout(POOL_TIMEOUT_MILLIS);
        config.setValidationTimeout(VALIDATION_TIMEOUT_MILLIS);
        config.setInitializationFailTimeout(-1);
        HikariDataSource pool = new HikariDataSource(config);
        retrying.retryWhile(() -> !pool.isClosed() && pool.getHikariPoolMXBean().getThreadsAwaitingConnection() > 0);
        return pool;
    }

    /** False for a pool of one connection, because the operations need that one. */
    public boolean canListen() {
        return !forListening.equals(forOperations) || pool.size() > 1;
    }

    /** Closes a pool, but waits for at most 1 s, because the pool waits for the server. */
    private static void close(HikariDataSource pool) {
        Thread closing = DaemonThreads.create("polylock-jdbc-close", pool::close);
        closing.start();
        boolean interrupted = false;
        Deadline deadline = Deadline.in(CLOSE_TIME_LIMIT);
        while (closing.isAlive() && !deadline.hasPassed()) {
            try {
                closing.join(deadline.remainingMillis());
            } catch (InterruptedException e) {
                interrupted = true;
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
