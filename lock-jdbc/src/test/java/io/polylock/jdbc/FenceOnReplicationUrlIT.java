// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.jdbc.internal.driver.DriverValue;
import io.polylock.jdbc.internal.driver.FailoverProxy;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.operation.BorrowedConnection;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.tomcat.jdbc.pool.XADataSource;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With {@code jdbc:mysql:replication}, a connection and its statements take the locks of Connector/J in opposite order. */
@Tag("mysql")
class FenceOnReplicationUrlIT {

    private static final List<DriverValue> OUTER_LOCK =
            List.of(DriverValue.of("com.mysql.cj.jdbc.JdbcConnection", "getConnectionLock"));

    @AutoClose
    private static final MySqlServer SERVER = MySqlServer.start();

    @AutoClose
    private final FenceFixture db = new FenceFixture(SERVER.url());

    /** HikariCP closes a broken connection on a thread of its own. */
    @Test
    void aPoolCanCloseAnAbortedConnectionWhileTheHolderClosesItsStatement() throws Exception {
        Connection connection = connect("(type=source,host=$A),(type=replica,host=$B)");
        ReentrantLock outer =
                DriverValue.read(OUTER_LOCK, connection, ReentrantLock.class).orElseThrow();
        Statement statement = connection.createStatement();
        Claim.Watch watch = abortedClaim(connection);

        Future<Boolean> pool = db.inBackground(() -> {
            outer.lock(); // The pool's call has got this far.
            try {
                var _ = db.inBackground(() -> {
                    statement.close();
                    return true;
                });
                Eventually.until(PATIENCE, outer::hasQueuedThreads);
                assertThatException().isThrownBy(() -> connection.setNetworkTimeout(Runnable::run, 15_000));
                connection.close();
                return true;
            } finally {
                outer.unlock();
            }
        });

        assertThat(pool).succeedsWithin(PATIENCE);
        watch.close();
    }

    @Test
    void setReadOnlyDoesNotReconnectAnAbortedHolder() throws Exception {
        Connection connection = connect("(type=source,host=$A),(type=replica,host=$B)");
        Claim.Watch watch = abortedClaim(connection);

        try (watch) {
            assertThatException().isThrownBy(() -> {
                connection.setReadOnly(false);
                PlainSql.execute(connection, "UPDATE counter SET n = 100");
                connection.commit();
            });
        }

        assertThat(db.number("SELECT n FROM counter")).isOne();
    }

    @Test
    void aPoolCanAbortAnAbortedConnectionAgain() throws Exception {
        Connection connection = connect("(type=source,host=$A),(type=replica,host=$B)");
        abortedClaim(connection).close();

        assertThatNoException().isThrownBy(() -> connection.abort(Runnable::run));
    }

    @Test
    void anAbortedConnectionLeavesNoSessionOnAnotherHost() throws Exception {
        Connection connection = connect("(type=source,host=$A),(type=source,host=$B),(type=replica,host=$A)");
        connection.setAutoCommit(false);
        Set<Long> sessions = new HashSet<>();
        for (int i = 0; i < 100 && sessions.size() < 2; i++) {
            sessions.add(sessionOf(connection));
            connection.commit(); // The driver then picks a source at random.
        }
        connection.setReadOnly(true);
        sessions.add(sessionOf(connection));
        connection.setReadOnly(false);
        assertThat(sessions).hasSize(3);

        abortedClaim(connection).close();

        for (long session : sessions) {
            String query = "SELECT count(*) FROM information_schema.PROCESSLIST WHERE ID = " + session;
            Eventually.until(PATIENCE, () -> db.number(query) == 0);
        }
    }

    @Test
    void aConnectionGroupChangesItsHostsWhileAnAbortedHolderKeepsItsConnection() throws Exception {
        String hosts = "(type=source,host=$A),(type=replica,host=$A)";
        String replica = "localhost:" + SERVER.port();
        try (Connection aborted = connect(hosts, "sslMode=DISABLED&replicationConnectionGroup=shop");
                Connection healthy = connect(hosts, "sslMode=DISABLED&replicationConnectionGroup=shop")) {
            Claim.Watch watch = abortedClaim(aborted);

            Class.forName("com.mysql.cj.jdbc.ha.ReplicationConnectionGroupManager")
                    .getMethod("addReplicaHost", String.class, String.class)
                    .invoke(null, "shop", replica);

            assertThat(healthy.getClass()
                            .getMethod("isHostReplica", String.class)
                            .invoke(healthy, replica))
                    .isEqualTo(true);
            watch.close();
        }
    }

    /** A socket with TLS waits at its close for the server, up to its timeout. */
    @Test
    void theAbortDoesNotWaitForASilentReplica() throws Exception {
        try (MySqlServer replica = MySqlServer.start()) {
            Connection connection = connect(
                    "(type=source,host=$A),(type=replica,host=127.0.0.1,port=" + replica.port() + ")",
                    "socketTimeout=600000");
            replica.pause();
            try {
                assertThat(db.inBackground(() -> {
                            abortedClaim(connection).close();
                            return true;
                        }))
                        .succeedsWithin(PATIENCE);
            } finally {
                replica.resume();
            }
        }
    }

    @Test
    void aLateHolderOnAnXaDataSourceIsNotReconnected() throws Exception {
        Class<?> type = Class.forName("com.mysql.cj.jdbc.MysqlXADataSource");
        Object source = type.getConstructor().newInstance();
        type.getMethod("setUrl", String.class)
                .invoke(
                        source,
                        "jdbc:mysql:loadbalance://127.0.0.1:" + SERVER.port() + ",localhost:" + SERVER.port()
                                + "/polylock?user=polylock&sslMode=DISABLED&autoReconnect=true");
        XADataSource pool = new XADataSource();
        pool.setDataSource(source);
        try (Connection connection = pool.getConnection()) {
            assertThat(FailoverProxy.physical(connection).getClass().getSimpleName())
                    .isEqualTo("ConnectionImpl");
            abortedClaim(connection).close();

            assertThatException().isThrownBy(() -> PlainSql.execute(connection, "UPDATE counter SET n = 100"));
            assertThat(db.number("SELECT n FROM counter")).isOne();
        } finally {
            pool.close();
        }
    }

    /** A holder has that lock while the driver reads its stream. The other aborts of its lease would wait too. */
    @Test
    void theAbortDoesNotWaitForTheLockOfTheConnection() throws Exception {
        try (Connection connection = DriverManager.getConnection(
                "jdbc:mysql://127.0.0.1:" + SERVER.port() + "/polylock?user=polylock&sslMode=DISABLED")) {
            Lease lease = db.lease("a");
            connection.setAutoCommit(false);
            Claim.Watch watch =
                    db.fence.claimFirst(connection, PATIENCE, List.of(lease)).abortOnLoss();
            ReentrantLock ofDriver = DriverValue.read(OUTER_LOCK, connection, ReentrantLock.class)
                    .orElseThrow();
            ofDriver.lock();
            try {
                awaitAbort(lease);

                assertThat(db.inBackground(() -> {
                            watch.close(); // waits for the end of the abort
                            return true;
                        }))
                        .succeedsWithin(PATIENCE);
            } finally {
                ofDriver.unlock();
            }
        }
    }

    /** The driver's {@code close} rolls back on each host to which it has a connection. */
    @Test
    void anAbortedHolderDoesNotWaitForASilentHostOfALoadBalancedUrl() throws Exception {
        try (MySqlServer other = MySqlServer.start()) {
            Connection connection = DriverManager.getConnection("jdbc:mysql:loadbalance://127.0.0.1:" + SERVER.port()
                    + ",127.0.0.1:" + other.port() + "/polylock?user=polylock&socketTimeout=600000");
            connection.setAutoCommit(false);
            commitUntilOn(other, connection);
            long session = sessionOf(connection);
            commitUntilOn(SERVER, connection);
            other.pause();
            try {
                assertThat(db.inBackground(() -> {
                            abortedClaim(connection).close();
                            return true;
                        }))
                        .succeedsWithin(PATIENCE);
            } finally {
                other.resume();
            }

            Jdbi observer = Jdbi.create(other.url());
            String query = "SELECT count(*) FROM information_schema.PROCESSLIST WHERE ID = " + session;
            Eventually.until(PATIENCE, () -> observer.withHandle(handle -> FenceFixture.number(handle, query)) == 0);
            connection.close();
        }
    }

    /** The driver picks a host at random after each commit. */
    private static void commitUntilOn(MySqlServer server, Connection connection) throws SQLException {
        for (int i = 0; i < 100 && !PlainSql.isTrue(connection, "SELECT @@port = " + server.port()); i++) {
            connection.commit();
        }
    }

    @Test
    void aPoolCanAbortAConnectionOnWhichTheBackendRunsStatements() throws Exception {
        for (int i = 0; i < 50; i++) {
            Connection connection = connect("(type=source,host=$A),(type=replica,host=$B)");
            Connection ofBackend = new BorrowedConnection(connection).connection();
            CountDownLatch running = new CountDownLatch(3);
            var _ = db.inBackground(() -> {
                while (!connection.isClosed()) {
                    PlainSql.execute(ofBackend, "DO 1");
                    running.countDown();
                }
                return true;
            });

            assertThat(abortAfter(running, connection)).succeedsWithin(PATIENCE);
        }
    }

    /** With this option the driver picks a source after each statement with autocommit, and copies the settings to it. */
    @Test
    void theBackendRestoresAutocommitAfterTheDriverHasChangedTheHost() throws Exception {
        for (String mode : List.of("replication", "loadbalance")) {
            try (HikariDataSource pool = new HikariDataSource()) {
                String hosts = "(type=source,host=127.0.0.1,port=$P),(type=source,host=localhost,port=$P)"
                        .replace("$P", "" + SERVER.port());
                pool.setJdbcUrl("jdbc:mysql:" + mode + "://"
                        + (mode.equals("loadbalance") ? hosts.replace("type=source,", "") : hosts)
                        + "/polylock?user=polylock&sslMode=DISABLED&loadBalanceAutoCommitStatementThreshold=1");
                pool.setAutoCommit(false);
                pool.setMaximumPoolSize(1);
                for (int i = 0; i < 50; i++) {
                    BorrowedConnection borrowed = new BorrowedConnection(pool.getConnection());
                    borrowed.prepare(Deadline.in(PATIENCE));
                    PlainSql.execute(borrowed.connection(), "DO 1");
                    borrowed.giveBack();

                    try (Connection ofApplication = pool.getConnection()) {
                        assertThat(ofApplication.getAutoCommit()).as(mode).isFalse();
                    }
                }
            }
        }
    }

    /** A pool aborts its connections at the shutdown, when the fence may be cancelling a statement or deleting rows. */
    @Test
    void aPoolCanAbortAConnectionOnWhichTheFenceRunsStatements() throws Exception {
        Connection transaction = db.begin().getConnection();
        List<Lease> leases = List.of(db.lease("a"));
        for (int i = 0; i < 50; i++) {
            Connection connection = connect("(type=source,host=$A),(type=replica,host=$B)");
            CountDownLatch running = new CountDownLatch(3);
            Fence fence = new Fence(cleanup -> {
                while (!connection.isClosed()) {
                    cleanup.run(connection);
                    running.countDown();
                }
            });
            fence.claim(transaction, PATIENCE, leases);

            assertThat(abortAfter(running, connection)).succeedsWithin(PATIENCE);
        }
    }

    private Future<Boolean> abortAfter(CountDownLatch running, Connection connection) {
        return db.inBackground(() -> {
            running.await();
            connection.abort(Runnable::run);
            return true;
        });
    }

    private Claim.Watch abortedClaim(Connection connection) throws SQLException, InterruptedException {
        Lease lease = db.lease("a");
        connection.setAutoCommit(false);
        Claim.Watch watch =
                db.fence.claimFirst(connection, PATIENCE, List.of(lease)).abortOnLoss();
        awaitAbort(lease);
        return watch;
    }

    private void awaitAbort(Lease lease) throws InterruptedException {
        assertThat(db.locks.revoke("a")).isPresent();
        assertThatException().isThrownBy(() -> db.locks.lock("a").extend(lease));
        FencedTransactions.of(db.jdbi).run(db.locks.lock("a"), PATIENCE, FenceFixture::increment);
    }

    private static long sessionOf(Connection connection) throws SQLException {
        return PlainSql.query(connection, "SELECT CONNECTION_ID()", row -> row.getLong(1))
                .get(0);
    }

    private static Connection connect(String hosts) throws SQLException {
        return connect(hosts, "sslMode=DISABLED");
    }

    private static Connection connect(String hosts, String options) throws SQLException {
        return DriverManager.getConnection("jdbc:mysql:replication://"
                + hosts.replace("$A", "127.0.0.1,port=" + SERVER.port())
                        .replace("$B", "localhost,port=" + SERVER.port())
                + "/polylock?user=polylock&" + options);
    }
}
