// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.ManagerOptions;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.RetryingDataSource;
import io.polylock.servers.LogCapture;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockClock;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.logging.Level;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Settings in a URL, and the secrets that no message may contain. */
class PostgresUrlTest {

    @ParameterizedTest
    @CsvSource({
        "jdbc:postgresql://me:p%40ss@db:5433/shop, me, p@ss, PostgreSQL at db:5433/shop",
        "jdbc:postgres://me:pa%2Fss+1@db/shop, me, pa/ss+1, PostgreSQL at db:5432/shop",
        "jdbc:postgresql://me:pass@[::1]:5433/shop, me, pass, PostgreSQL at [::1]:5433/shop",
        "'jdbc:postgresql://me:pass@a:1,b:2/shop', me, pass, 'PostgreSQL at a:1,b:2/shop'",
        "jdbc:postgresql://me@db/shop?password=p@ss, me, p@ss, PostgreSQL at db:5432/shop",
        "jdbc:postgresql://db/shop?user=me@tenant&password=pass, me@tenant, pass, PostgreSQL at db:5432/shop",
        "jdbc:postgresql:shop?user=me&password=pass, me, pass, PostgreSQL at localhost:5432/shop"
    })
    void readsUserAndPassword(String url, String user, String password, String server) {
        PostgresUrl read = read(url);
        PGSimpleDataSource connections = firstHost(read);
        assertThat(connections.getUser()).isEqualTo(user);
        assertThat(connections.getPassword()).isEqualTo(password);
        assertThat(read.server()).isEqualTo(server);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "jdbc:postgresql://me:hush/er@db:5432/shop",
                "jdbc:postgresql://me:hush?er@db:5432/shop",
                "jdbc:postgresql://me:12?hush=er@db/shop",
                "jdbc:postgresql://me:hush@er@db:5432:1/shop",
                "jdbc:postgresql://me:hush@db:port/shop",
                "jdbc:postgresql://db:hush/shop",
                "jdbc:postgresql://me:hush@db/shop?user=you&password=hush",
                "jdbc:postgresql:me:hush@db/shop",
                "jdbc:postgresql:/me:hush@db/shop",
                "jdbc:postgresql://me:%zhush@db/shop",
                "jdbc:postgresql://me:hush@db:99999/shop",
                "jdbc:postgresql://me:hush@db/shop/more",
                "jdbc:postgresq://me:hush@db/shop",
                "jdbc:mysql://me:hush@db/shop",
                "jdbc:me:hush@db"
            })
    void theMessageContainsNothingOfAnInvalidUrl(String url) {
        try (LogCapture log = LogCapture.of("org.postgresql", Level.ALL)) {
            Throwable refusal = catchThrowable(() -> read(url));
            assertThat(refusal).isInstanceOf(IllegalArgumentException.class);
            StringWriter trace = new StringWriter();
            refusal.printStackTrace(new PrintWriter(trace, true));
            assertThat(trace.toString()).doesNotContain("hush");
            assertThat(log.records()).map(new SimpleFormatter()::format).noneMatch(line -> line.contains("hush"));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', 2, 2, 10",
        "?connectTimeout=20, 20, 20, 30",
        "?loginTimeout=20, 2, 20, 30",
        "?connectTimeout=3&loginTimeout=20, 3, 20, 30",
        "?connectTimeout=1&loginTimeout=1&socketTimeout=0, 1, 1, 0",
        "?connectTimeout=0&loginTimeout=0, 0, 0, 610"
    })
    void timeoutsOfTheUrlApply(String options, int connect, int login, int socket) throws Exception {
        PGSimpleDataSource connections = firstHost(read("jdbc:postgresql://db/shop" + options));
        new RetryingDataSource(connections::getConnection, opened -> opened, LockClock.system())
                .setLoginTimeout(7); // HikariCP calls this
        assertThat(connections.getConnectTimeout()).isEqualTo(connect);
        assertThat(connections.getLoginTimeout()).isEqualTo(login);
        assertThat(connections.getSocketTimeout()).isEqualTo(socket);
    }

    @Test
    void theDriverDoesNotGetTheOptionsOfPolylock() {
        PostgresUrl read =
                read("jdbc:postgresql://db/shop?polylock.pool=3&ApplicationName=mine&polylock.table=ops.locks");
        assertThat(firstHost(read).getURL()).contains("ApplicationName=mine").doesNotContain("polylock");
        assertThat(read.common().settings().table()).hasToString("ops.locks");
    }

    private static PGSimpleDataSource firstHost(PostgresUrl url) {
        return (PGSimpleDataSource) url.connections(url.hosts().get(0));
    }

    private static PostgresUrl read(String url) {
        return new PostgresUrl(BackendUrl.parse(url));
    }

    /** HikariCP would otherwise read it once, and return no connection for ever if that one answer is late. */
    @Test
    void thePoolDoesNotDependOnTheFirstAnswerForItsIsolationLevel() {
        try (HikariDataSource pool = (HikariDataSource) ConnectionSource.openPool(
                        read("jdbc:postgresql://localhost/orders").pool())
                .forOperations()) {
            assertThat(pool.getTransactionIsolation()).isEqualTo("TRANSACTION_READ_COMMITTED");
        }
    }

    @Test
    void aHostThatIsOffLeavesTimeForTheNextOne() {
        PGSimpleDataSource source = firstHost(read("jdbc:postgresql://a,b/db"));

        assertThat(Duration.ofSeconds(source.getConnectTimeout())).isLessThan(ManagerOptions.DEFAULTS.answerWithin());
        assertThat(source.getServerNames()).containsExactly("a");
    }
}
