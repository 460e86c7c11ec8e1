// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.operation.Dialect;
import io.polylock.jdbc.internal.operation.DialectSource;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Operations on the only connection of a pool that the backend has created. */
class OperationExecutorIT {

    private PostgresServer server;
    private HikariDataSource pool;
    private OperationExecutor executor;

    @BeforeEach
    void open() {
        server = PostgresServer.start();
        pool = new HikariDataSource();
        pool.setJdbcUrl(server.url());
        pool.setMaximumPoolSize(1);
        LockTable table = LockTable.of("polylock");
        PostgresErrors errors = new PostgresErrors(table, "PostgreSQL");
        Dialect dialect = new PostgresDialect(errors, new PostgresTable(table, errors.general()));
        executor = new OperationExecutor(Internals.asOwn(pool), new DialectSource() {
            @Override
            public Optional<Dialect> known() {
                return Optional.of(dialect);
            }

            @Override
            public Dialect of(Connection connection) {
                return dialect;
            }

            @Override
            public SqlErrors errors() {
                return errors.general();
            }

            @Override
            public int mostSharedRequests() {
                return 1;
            }
        });
    }

    @AfterEach
    void close() {
        executor.close();
        pool.close();
        server.close();
    }

    @Test
    void anOperationRunsOnTheCallersThreadIfTheConnectionIsIdle() {
        assertThat(threadOfAnOperation()).isNotSameAs(Thread.currentThread());
        assertThat(threadOfAnOperation()).isSameAs(Thread.currentThread());
    }

    @Test
    void theConnectionIsReplacedAfterAStackOverflowOnTheCallersThread() {
        threadOfAnOperation();
        assertThatThrownBy(() -> executor.run(deadline(), connection -> {
                    throw new StackOverflowError("of the caller");
                }))
                .isInstanceOf(StackOverflowError.class);

        assertThat(threadOfAnOperation()).isNotNull();
    }

    @Test
    @Tag("gate")
    void anOperationOnTheCallersThreadEndsAtItsDeadlineAlthoughEachAnswerComesInTime() {
        threadOfAnOperation();
        AtomicInteger statements = new AtomicInteger();

        assertThatThrownBy(() -> executor.run(Deadline.in(Duration.ofSeconds(2)), connection -> {
                    while (statements.incrementAndGet() < 100) {
                        PostgresSession.execute(connection.jdbc(), "SELECT pg_sleep(0.2)");
                    }
                    return Thread.currentThread();
                }))
                .isInstanceOf(LockBackendException.class);

        assertThat(statements).hasValueLessThan(100);
        assertThat(threadOfAnOperation()).isNotNull();
    }

    @Test
    void anOperationWhoseTimeEndsInTheValidationIsNotApplied() {
        threadOfAnOperation();
        executor.validateConnections();
        server.pause();
        try {
            assertThatThrownBy(() -> executor.run(Deadline.in(Duration.ofMillis(200)), connection -> true))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        } finally {
            server.resume();
        }
    }

    @Test
    void aClosedExecutorRefusesOperations() {
        executor.close();

        assertThatThrownBy(this::threadOfAnOperation)
                .isInstanceOf(IllegalStateException.class)
                .hasMessage("the backend PostgreSQL, table public.polylock is closed");
    }

    private Thread threadOfAnOperation() {
        return executor.run(deadline(), connection -> Thread.currentThread());
    }

    private static Deadline deadline() {
        return Deadline.in(Duration.ofSeconds(30));
    }
}
