// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Format version 1 on MySQL and MariaDB, as literal values. Every later version must read and write them. */
@Tag("mysql")
class MySqlStoredFormatIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    private static final String OWNER = "0123456789abcdef0123456789abcdef";
    private static final String ROW = "SELECT HEX(name), owner, label, token, expires, has_waiters FROM polylock";

    private final LockRequest lease = new LockRequest(
            new LockName("z\u00fc/1"), OwnerToken.of(OWNER), "host 7", Duration.ofSeconds(30), ANSWER_WITHIN);

    @BeforeEach
    void createTheTableOfVersion1() {
        DATABASE.execute("""
                DROP TABLE polylock;
                CREATE TABLE polylock (name VARBINARY(1020) NOT NULL PRIMARY KEY, owner VARBINARY(32) NOT NULL, label VARBINARY(1020),
                  token BIGINT NOT NULL CHECK (token < 9007199254740992), expires BIGINT NOT NULL, has_waiters TINYINT NOT NULL DEFAULT 0)
                ENGINE = InnoDB ROW_FORMAT = DYNAMIC""");
    }

    @Test
    void writesTheseRows() throws SQLException {
        JdbcLockBackend backend = backendWithStoppedClock();

        token(backend.tryAcquire(lease));
        assertThat(DATABASE.row(ROW)).isEqualTo("7AC3BC2F31 " + OWNER + " host 7 1800000000000000 1800000030000000 0");

        backend.renew(lease.withTtl(Duration.ofMinutes(1)));
        assertThat(DATABASE.row(ROW)).isEqualTo("7AC3BC2F31 " + OWNER + " host 7 1800000000000000 1800000060000000 0");

        backend.release(lease);
        assertThat(DATABASE.row(ROW)).isEqualTo("7AC3BC2F31 " + OWNER + " host 7 1800000000000000 0 0");
    }

    @Test
    void readsTheseRows() throws SQLException {
        DATABASE.execute("INSERT INTO polylock VALUES (x'7AC3BC2F31', '" + OWNER
                + "', 'host 7', 1900000000000000, 1800000005000000, 1)");
        JdbcLockBackend backend = backendWithStoppedClock();

        assertThat(backend.feature(Inspection.class).orElseThrow().inspect(lease.name(), ANSWER_WITHIN))
                .contains(new Holder(
                        "z\u00fc/1",
                        OWNER,
                        Optional.of("host 7"),
                        Optional.of(Duration.ofSeconds(5)),
                        OptionalLong.of(1900000000000000L)));
        assertThat(backend.release(lease)).isEqualTo(Ownership.HELD);
        assertThat(token(backend.tryAcquire(fresh("z\u00fc/1")))).isEqualTo(1900000000000001L);
        assertThat(DATABASE.number("SELECT has_waiters FROM polylock")).isZero();
    }

    private static JdbcLockBackend backendWithStoppedClock() throws SQLException {
        return DATABASE.backend(DATABASE.pool("", "SET timestamp = 1800000000"));
    }
}
