// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.PATIENCE;
import static io.polylock.spring.RunningShop.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockTimeoutException;
import io.polylock.jdbc.Fence;
import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.UncategorizedSQLException;

/** Each failure of the fence reaches the listeners, the meters and the log. The log is throttled, so each check needs a new shop. */
record FenceReports(RunningShop shop) {

    static final class Events implements LockListener {

        private final List<String> seen = new CopyOnWriteArrayList<>();

        @Override
        public void timedOut(LockEvent.TimedOut event) {
            seen.add("timeout " + event.lockName());
        }

        @Override
        public void failed(LockEvent.Failed event) {
            seen.add("failed " + event.lockName());
        }
    }

    void aBusyRowEndsTheWait() throws SQLException {
        shop.methods.required(shop::increment);
        try (Connection paused = shop.database.getConnection();
                Statement statement = paused.createStatement()) {
            paused.setAutoCommit(false);
            statement.execute("UPDATE polylock_fence SET token = token + 1");
            assertReported(
                    "timeout",
                    "polylock_fence",
                    () -> assertThatExceptionOfType(LockTimeoutException.class)
                            .isThrownBy(() -> shop.methods.withoutWait(RunningShop::noWork))
                            .withMessageContaining("polylock_fence")
                            .satisfies(timeout ->
                                    assertThat(timeout.getSuppressed()).isEmpty()));
            paused.rollback();
        }
    }

    void aMissingTable() {
        shop.outside.execute("DROP TABLE polylock_fence");

        assertReported(
                "failed",
                "no table polylock_fence",
                () -> assertThatExceptionOfType(LockBackendException.class)
                        .isThrownBy(() -> shop.methods.required(RunningShop::noWork))
                        .withMessageContaining("polylock.create-table=true"));
    }

    void aLargerToken() {
        shop.methods.required(shop::increment);
        shop.outside.update("UPDATE polylock_fence SET token = 9007199254740991");

        assertReported(
                "failed", "has a larger one", () -> assertRefused(() -> shop.methods.required(RunningShop::noWork)));
    }

    void aRefusedCommit() {
        assertReported("failed", "lock 'a'", () -> new RivalHolder(shop).assertOvertakes(shop.methods::required));
    }

    void aFailedConfirmation() {
        assertReported(
                "failed",
                "its confirmation in polylock_fence failed",
                () -> assertThatExceptionOfType(UncategorizedSQLException.class)
                        .isThrownBy(() -> shop.methods.required(() -> {
                            shop.increment();
                            shop.outside.execute("DROP TABLE polylock_fence");
                        })));

        assertThat(shop.count()).isZero();
    }

    /** PostgreSQL has aborted the transaction, so its commit is a rollback. */
    void aCaughtErrorIsNoFailureOfTheFence() {
        shop.methods.required(() -> {
            assertThatExceptionOfType(DuplicateKeyException.class)
                    .isThrownBy(() -> shop.sql.update("INSERT INTO tally VALUES (1, 5)"));
        });

        assertThat(shop.count()).isZero();
        assertThat(shop.context.getBean(Events.class).seen).isEmpty();
    }

    void aTransactionThatOnlyReadsNeedsNoTable() {
        shop.outside.execute("DROP TABLE polylock_fence");

        shop.methods.readOnly(shop::read);
        shop.readOnly(() -> shop.methods.readOnly(shop::read));

        assertThat(shop.context.getBean(Events.class).seen).isEmpty();
        assertThatExceptionOfType(LeaseLostException.class)
                .as("a write of what was read without a claim")
                .isThrownBy(() -> shop.methods.plain(() -> {
                    long count = shop.read();
                    Fence.of(shop.database).createTable();
                    shop.transaction("first", () -> shop.write(count + 1));
                }));
        assertThat(shop.count()).isZero();
    }

    /** Only a router without a target may fail without stopping the method. */
    void aDataSourceThatThrowsAnUncheckedException() {
        assertReported(
                "failed",
                "no connection",
                () -> assertThatExceptionOfType(LockBackendException.class)
                        .isThrownBy(() -> shop.methods.plain(RunningShop::noWork))
                        .withMessageContaining("select it before the lock"));
    }

    /** The method would read without a claim if it ran, and could write that after the next transaction has claimed. */
    void aPoolWithoutConnections() {
        shop.context.getBean(HikariDataSource.class).close();

        assertReported(
                "failed",
                "no connection",
                () -> assertThatExceptionOfType(LockBackendException.class)
                        .isThrownBy(() -> shop.methods.plain(RunningShop::noWork)));
    }

    private void assertReported(String outcome, String warning, Runnable failure) {
        Logger logger = Logger.getLogger("io.polylock");
        Level before = logger.getLevel();
        List<String> log = new CopyOnWriteArrayList<>();
        logger.setLevel(Level.WARNING);
        logger.setFilter(line -> !log.add(line.getMessage()));
        try {
            failure.run();
            Eventually.until(PATIENCE, () -> log.stream().anyMatch(line -> line.contains(warning)));
        } finally {
            logger.setFilter(null);
            logger.setLevel(before);
        }
        List<String> events = shop.context.getBean(Events.class).seen;
        Eventually.until(PATIENCE, () -> !events.isEmpty());
        assertThat(events).containsExactly(outcome + " a");
        MeterRegistry meters = shop.context.getBean(MeterRegistry.class);
        Eventually.until(
                PATIENCE,
                () -> meters.find("polylock.acquire").tag("outcome", outcome).timers().stream()
                        .anyMatch(timer -> timer.count() == 1));
    }
}
