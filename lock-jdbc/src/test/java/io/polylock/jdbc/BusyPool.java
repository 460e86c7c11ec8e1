// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockMode;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** An application that holds all connections of its pool. */
public final class BusyPool implements AutoCloseable {

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(10);

    private final List<Connection> taken = new ArrayList<>();

    public BusyPool(HikariDataSource pool) throws SQLException {
        while (taken.size() < pool.getMaximumPoolSize()) {
            taken.add(pool.getConnection());
        }
    }

    /** Renews a writer and a reader, alone and in a batch, and finds out that a third lease is gone. */
    public static void assertRenews(LockBackend backend, HikariDataSource pool) throws SQLException {
        LockRequest writer = fresh("busy/writer").withAnswerWithin(ANSWER_WITHIN);
        LockRequest reader = fresh("busy/reader").withMode(LockMode.READ).withAnswerWithin(ANSWER_WITHIN);
        LockRequest gone = fresh("busy/gone").withAnswerWithin(ANSWER_WITHIN);
        granted(backend, writer);
        granted(backend, reader);
        try (var _ = new BusyPool(pool)) {
            assertThat(backend.renew(writer)).isEqualTo(Ownership.HELD);
            assertThat(backend.renew(reader)).isEqualTo(Ownership.HELD);
            assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(writer, reader, gone)))
                    .containsExactly(
                            new RenewResult.Answered(Ownership.HELD),
                            new RenewResult.Answered(Ownership.HELD),
                            new RenewResult.Answered(Ownership.ABSENT));
        }
        assertThat(List.of(backend.release(writer), backend.release(reader))).containsOnly(Ownership.HELD);
    }

    @Override
    public void close() throws SQLException {
        for (Connection each : taken) {
            each.close();
        }
    }
}
