// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.jdbc.HostListScenarios;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("mysql")
class MySqlHostListIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TestFactory
    Stream<DynamicTest> scenarios() {
        return HostListScenarios.on(() -> new MySql(MySqlServer.start()));
    }

    @ParameterizedTest
    @CsvSource({
        "mariadb, createDatabaseIfNotExist, true",
        "mariadb, initSql, CREATE TABLE IF NOT EXISTS logins (n int)",
        "mysql, createDatabaseIfNotExist, true"
    })
    void anOptionThatWritesAtTheLoginHidesNoReplica(String driver, String option, String value) throws Exception {
        try (MySql first = new MySql(MySqlServer.start());
                MySql second = new MySql(MySqlServer.start());
                HikariDataSource pool = new HikariDataSource()) {
            Stream.of(first, second)
                    .forEach(host -> LockManager.open(host.url() + "&polylock.createTable=true")
                            .close());
            second.demote();
            String url = "jdbc:" + driver + "://127.0.0.1:" + first.server().port() + ",127.0.0.1:"
                    + second.server().port() + "/polylock?user=polylock&sslMode=DISABLED";
            pool.setJdbcUrl(url);
            pool.addDataSourceProperty(option, value);
            try (LockManager byUrl = TestManagers.open(url + "&" + option + "=" + value.replace(" ", "%20"));
                    LockManager onPool = LockManager.of(JdbcLockBackend.of(pool))) {
                byUrl.lock("before").acquire(PATIENCE).close();
                onPool.lock("before").acquire(PATIENCE).close();
                first.kill();
                second.promote();

                assertThat(byUrl.lock("a").acquire(PATIENCE).release()).isEqualTo(ReleaseOutcome.RELEASED);
                assertThat(onPool.lock("b").acquire(PATIENCE).release()).isEqualTo(ReleaseOutcome.RELEASED);
            }
        }
    }

    private record MySql(MySqlServer server) implements HostListScenarios.Server {

        @Override
        public String url() {
            return server.url();
        }

        @Override
        public void demote() {
            server.execute("SET GLOBAL read_only = ON");
        }

        @Override
        public void promote() {
            server.execute("SET GLOBAL read_only = OFF");
        }

        @Override
        public void kill() {
            server.kill();
        }

        @Override
        public void restart() {
            server.restart();
        }

        @Override
        public void close() {
            server.close();
        }
    }
}
