// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

@Tag("mysql")
class MySqlFenceIT {

    @AutoClose
    private static final MySqlServer SERVER = MySqlServer.start();

    private interface Scenario {
        void run(FenceFixture db, Connection connection, List<Lease> leases) throws Exception;
    }

    @TestFactory
    Stream<DynamicTest> rules() {
        return FenceScenarios.on(SERVER.url());
    }

    @TestFactory
    Stream<DynamicTest> aHolderThatRepeatsItsWriteInANewSessionIsRefused() {
        return withDriversThatReconnect((db, connection, leases) -> assertThatThrownBy(() ->
                        db.fence.run(connection, PATIENCE, leases, transaction -> {
                            long seen = FenceFixture.read(transaction);
                            endSession(db, sessionOf(transaction));
                            db.overtake("a");
                            for (int attempt = 0; attempt < 2; attempt++) {
                                BestEffort.quietly(() -> FenceFixture.write(transaction, seen + 100));
                            }
                        }))
                .isInstanceOfAny(LeaseLostException.class, SQLException.class));
    }

    @TestFactory
    Stream<DynamicTest> aSessionThatEndsAfterTheConfirmationCommitsNothing() {
        return withDriversThatReconnect((db, connection, leases) -> {
            db.fence.claim(connection, PATIENCE, leases);
            connection.setAutoCommit(false);
            long session = sessionOf(connection);
            FenceFixture.write(connection, 100);
            db.fence.confirm(connection, leases);
            endSession(db, session);
            db.overtake("a");

            assertThatThrownBy(connection::commit).isInstanceOf(SQLException.class);
            BestEffort.quietly(connection::rollback);
        });
    }

    /** Without a pool, because HikariCP would close the connection at the first error. Only the next holder may change the counter. */
    private static Stream<DynamicTest> withDriversThatReconnect(Scenario scenario) {
        return Stream.of(
                        "mysql://$1/$U&autoReconnect=true",
                        "mysql://$1,$2/$U&autoReconnect=true&failOverReadOnly=false",
                        "mysql:loadbalance://$1,$2/$U&autoReconnect=true",
                        "mysql:replication://$1,$2/$U&autoReconnect=true",
                        "mariadb:sequential://$1,$2/$U",
                        "mariadb:sequential://$1,$2/$U&transactionReplay=true")
                .map(form -> DynamicTest.dynamicTest(form, () -> {
                    String url = "jdbc:"
                            + form.replace("$1", "127.0.0.1:" + SERVER.port())
                                    .replace("$2", "localhost:" + SERVER.port())
                                    .replace("$U", "polylock?user=polylock&sslMode=DISABLED");
                    Connection connection = DriverManager.getConnection(url);
                    try (FenceFixture db = new FenceFixture(SERVER.url())) {
                        scenario.run(db, connection, List.of(db.lease("a")));
                        assertThat(db.counter()).isOne();
                    } finally {
                        BestEffort.quietly(connection::close); // Connector/J throws if it has not reconnected.
                    }
                }));
    }

    private static long sessionOf(Connection connection) throws SQLException {
        return PlainSql.query(connection, "SELECT CONNECTION_ID()", row -> row.getLong(1))
                .getFirst();
    }

    private static void endSession(FenceFixture db, long session) {
        db.execute("KILL " + session);
        Eventually.until(
                PATIENCE,
                () -> db.number("SELECT count(*) FROM information_schema.PROCESSLIST WHERE ID = " + session) == 0);
    }
}
