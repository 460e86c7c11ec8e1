// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.spi.LockBackend;
import io.polylock.tck.LockBackendTck;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The test kit on a backend with a defect in its SQL. The build does not run it, because its name matches no pattern: {@link
 * WrongStatementsIT} does.
 */
class WrongStatementTck extends LockBackendTck {

    /** The defect. Static, because the test kit creates a new instance of this class for every rule. */
    static volatile Optional<WrongStatement> seeded = Optional.empty();

    static volatile @Nullable HikariDataSource pool;

    @Override
    protected LockBackend createBackend() {
        DataSource correct = Objects.requireNonNull(pool);
        return JdbcLockBackend.of(seeded.map(wrong -> wrong.in(correct)).orElse(correct));
    }
}
