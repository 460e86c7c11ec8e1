// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import io.polylock.Lease;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.jdbc.internal.driver.DriverValue;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Deadline;
import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import javax.sql.ConnectionEvent;
import javax.sql.ConnectionEventListener;
import javax.sql.ConnectionPoolDataSource;
import javax.sql.PooledConnection;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** How the fence aborts a connection of MariaDB's driver. */
@Tag("mysql")
class FenceOnMariaDbDriverIT {

    private static final String ONE_HOST = "//127.0.0.1:$P";
    private static final String TWO_HOSTS = "sequential://127.0.0.1:$P,localhost:$P";
    private static final int CANCELLED = 1317;
    private static final List<DriverValue> LOCK = List.of(DriverValue.of("org.mariadb.jdbc.Connection", "lock"));

    @AutoClose
    private final MySqlServer server = MySqlServer.start();

    @AutoClose
    private final FenceFixture db = new FenceFixture(server.url());

    /** With several hosts, the driver avoids a host on which a statement has lost its connection. */
    @Test
    void newConnectionsKeepTheirHostAfterTheAbortOfAHolderInALoop() throws Exception {
        try (Connection connection = connect()) {
            Optional<String> firstHost = LentConnection.host(connection);
            Lease lease = db.lease("a");
            Claim.Watch watch = claim(connection, lease);
            Future<Boolean> loop = db.inBackground(() -> loopUntilConnectionFails(connection));

            awaitAbort(lease);
            watch.close();

            assertThat(loop).succeedsWithin(PATIENCE).isEqualTo(true);
            assertThat(db.number("SELECT n FROM counter")).isOne();
            try (Connection next = connect()) {
                assertThat(LentConnection.host(next)).isPresent().isEqualTo(firstHost);
            }
        }
    }

    /** From 3.5.1 to 3.5.6 the driver's pool would lend the connection again, and its holder could go on writing. */
    @Test
    void theAbortDoesNotReturnTheConnectionToItsPool() throws Exception {
        ConnectionPoolDataSource source = Class.forName("org.mariadb.jdbc.MariaDbDataSource")
                .asSubclass(ConnectionPoolDataSource.class)
                .getConstructor(String.class)
                .newInstance(url(ONE_HOST, server.port()));
        PooledConnection pooled = source.getPooledConnection();
        AtomicInteger returns = new AtomicInteger();
        pooled.addConnectionEventListener(new ConnectionEventListener() {
            @Override
            public void connectionClosed(ConnectionEvent event) {
                returns.incrementAndGet();
            }

            @Override
            public void connectionErrorOccurred(ConnectionEvent event) {}
        });
        try (Connection connection = pooled.getConnection()) {
            Lease lease = db.lease("a");
            Claim.Watch watch = claim(connection, lease);

            awaitAbort(lease);
            watch.close();

            assertThat(returns).hasValue(0);
            assertThat(connection.isClosed()).isTrue();
        } finally {
            pooled.close();
        }
    }

    /** A batch goes on after a cancellation, and a silent server would be asked twice. */
    @Test
    void withOneHostTheAbortCancelsNoStatementFirst() throws Exception {
        try (Connection connection = DriverManager.getConnection(url(ONE_HOST, server.port()))) {
            Lease lease = db.lease("a");
            Claim.Watch watch = claim(connection, lease);
            Future<Optional<Integer>> errorCode = startLongStatement(connection);

            awaitAbort(lease);
            watch.close();

            assertThat(errorCode.get(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .isPresent()
                    .isNotEqualTo(Optional.of(CANCELLED));
        }
    }

    @Test
    void theAbortDoesNotWaitForACancellationWithoutAnswer() throws Exception {
        try (FaultProxy proxy = FaultProxy.on(
                        new ServerSocket(),
                        () -> new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()),
                        () -> FenceOnMariaDbDriverIT::cancellationsAsWork);
                Connection connection =
                        DriverManager.getConnection(url(TWO_HOSTS, proxy.port()) + "&connectTimeout=600000")) {
            Lease lease = db.lease("a");
            Claim.Watch watch = claim(connection, lease);
            var _ = startLongStatement(connection);
            proxy.holdNextRequest();
            try {
                awaitAbort(lease);
            } finally {
                proxy.cut();
                watch.close();
            }

            assertThat(db.number("SELECT n FROM counter")).isOne();
        }
    }

    /** A batch outlasts its cancellation, so the driver reconnects and repeats the transaction. */
    @Test
    void aTransactionThatTheDriverHasRepeatedDoesNotKeepTheRow() throws Exception {
        try (Connection connection =
                        DriverManager.getConnection(url(TWO_HOSTS, server.port()) + "&transactionReplay=true");
                Statement batch = connection.createStatement()) {
            Lease lease = db.lease("a");
            Claim.Watch watch = claim(connection, lease);
            for (int i = 0; i < 60; i++) {
                batch.addBatch("DO SLEEP(0.1)");
            }
            assertThat(db.locks.revoke("a")).isPresent();
            assertThatException().isThrownBy(() -> db.locks.lock("a").extend(lease));
            BestEffort.quietly(batch::executeBatch);
            watch.close();

            FencedTransactions.of(db.jdbi).run(db.locks.lock("a"), PATIENCE, FenceFixture::increment);

            assertThat(connection.isClosed()).isTrue();
        }
    }

    /** The proxy holds only requests that count as work. */
    private static RequestReader.Kind cancellationsAsWork(InputStream in, OutputStream copy) throws IOException {
        byte[] packet = new byte[4096];
        int length = in.read(packet);
        if (length < 0) {
            return RequestReader.Kind.END;
        }
        copy.write(packet, 0, length);
        return new String(packet, ISO_8859_1).contains("KILL QUERY")
                ? RequestReader.Kind.WORK
                : RequestReader.Kind.UPKEEP;
    }

    private Claim.Watch claim(Connection connection, Lease lease) throws SQLException {
        connection.setAutoCommit(false);
        return db.fence.claimFirst(connection, PATIENCE, List.of(lease)).abortOnLoss();
    }

    /** The watch stays open, so only the abort can free the row for the next holder. */
    private void awaitAbort(Lease lease) throws InterruptedException {
        assertThat(db.locks.revoke("a")).isPresent();
        assertThatException().isThrownBy(() -> db.locks.lock("a").extend(lease));
        FencedTransactions.of(db.jdbi).run(db.locks.lock("a"), PATIENCE, FenceFixture::increment);
    }

    /** Returns the error code of the statement, if it fails. */
    private Future<Optional<Integer>> startLongStatement(Connection connection) {
        String sleep = "SELECT SLEEP(600)";
        Future<Optional<Integer>> errorCode = db.inBackground(() -> {
            try {
                PlainSql.execute(connection, sleep);
                return Optional.empty();
            } catch (SQLException e) {
                return Optional.of(e.getErrorCode());
            }
        });
        String running = "SELECT count(*) FROM information_schema.PROCESSLIST WHERE INFO = '" + sleep + "'";
        Eventually.until(PATIENCE, () -> db.number(running) == 1);
        return errorCode;
    }

    /** The driver's lock is unfair, so on a busy machine a loop takes it again before a waiting thread wakes. This loop keeps it. */
    private static boolean loopUntilConnectionFails(Connection connection) {
        Lock ofDriver = DriverValue.read(LOCK, connection, Lock.class).orElseThrow();
        ofDriver.lock();
        try {
            Deadline deadline = Deadline.in(PATIENCE);
            while (!deadline.hasPassed()) {
                try {
                    PlainSql.execute(connection, "UPDATE counter SET n = n + 100");
                } catch (SQLException e) {
                    if (e.getErrorCode() != CANCELLED) {
                        return true;
                    }
                }
            }
            return false;
        } finally {
            ofDriver.unlock();
        }
    }

    private Connection connect() throws SQLException {
        return DriverManager.getConnection(url(TWO_HOSTS, server.port()));
    }

    private static String url(String hosts, int port) {
        return "jdbc:mariadb:" + hosts.replace("$P", "" + port)
                + "/polylock?user=polylock&sslMode=disable&allowPublicKeyRetrieval=true";
    }
}
