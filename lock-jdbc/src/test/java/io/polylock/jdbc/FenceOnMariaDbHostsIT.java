// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import io.polylock.Lease;
import io.polylock.jdbc.internal.driver.DriverValue;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.MySqlServer;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** With several hosts, MariaDB's driver avoids a host on which a statement has lost its connection. */
@Tag("mysql")
class FenceOnMariaDbHostsIT {

    private static final List<DriverValue> LOCK = List.of(DriverValue.of("org.mariadb.jdbc.Connection", "lock"));

    @AutoClose
    private final MySqlServer server = MySqlServer.start();

    @AutoClose
    private final FenceFixture db = new FenceFixture(server.url());

    @Test
    void newConnectionsKeepTheirHostAfterTheAbortOfAHolderInALoop() throws Exception {
        try (Connection connection = connect()) {
            Optional<String> firstHost = LentConnection.host(connection);
            Lease lease = db.lease("a");
            connection.setAutoCommit(false);
            Claim.Watch watch =
                    db.fence.claimFirst(connection, PATIENCE, List.of(lease)).abortOnLoss();
            Future<Boolean> loop = db.inBackground(() -> loopUntilConnectionFails(connection));

            assertThat(db.locks.revoke("a")).isPresent();
            assertThatException().isThrownBy(() -> db.locks.lock("a").extend(lease));
            // The watch stays open, so only the abort can free the row.
            FencedTransactions.of(db.jdbi).run(db.locks.lock("a"), PATIENCE, FenceFixture::increment);
            watch.close();

            assertThat(loop).succeedsWithin(PATIENCE).isEqualTo(true);
            assertThat(db.number("SELECT n FROM counter")).isOne();
            try (Connection next = connect()) {
                assertThat(LentConnection.host(next)).isPresent().isEqualTo(firstHost);
            }
        }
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
                    if (e.getErrorCode() != 1317) { // cancelled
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
        return DriverManager.getConnection(
                "jdbc:mariadb:sequential://127.0.0.1:$P,localhost:$P/polylock".replace("$P", "" + server.port())
                        + "?user=polylock&sslMode=disable&allowPublicKeyRetrieval=true");
    }
}
