// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.assertRefused;
import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_READ_COMMITTED;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockTimeoutException;
import io.polylock.servers.testing.Eventually;
import io.polylock.spring.internal.transaction.OpenTransaction;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** What the fence refuses, and what it says that it does not cover. */
record FenceRefusals(RunningShop shop) {

    void aRefusalAtTheBeginRunsNoWorkAndLeavesTheCallerIntact() {
        shop.methods.required(shop::increment);
        shop.outside.update("UPDATE polylock_fence SET token = 9007199254740991");
        long before = shop.count();

        assertRefused(() -> shop.methods.required(RunningShop::noWork));
        shop.methods.plain(() -> assertRefused(() -> shop.transaction("first", RunningShop::noWork)));
        shop.transaction("first", () -> {
            assertRefused(() -> shop.methods.requiresNew(RunningShop::noWork));
            shop.increment();
        });
        assertRefused(
                () -> shop.transaction("second", () -> shop.methods.required(RunningShop::noWork)));

        assertThat(shop.count()).isEqualTo(before + 1);
        assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
        assertThat(OpenTransaction.all()).isEmpty();
        Eventually.until(
                Duration.ofSeconds(30),
                () -> shop.context
                                .getBean(HikariDataSource.class)
                                .getHikariPoolMXBean()
                                .getActiveConnections()
                        == 0);
        shop.outside.update("DELETE FROM polylock_fence");
    }

    void aLockInsideATransactionWithASnapshotWarnsBeforeAnyRefusal() {
        TransactionTemplate readCommitted = shop.template("first");
        readCommitted.setIsolationLevel(ISOLATION_READ_COMMITTED);
        readCommitted.executeWithoutResult(status -> shop.methods.required(shop::increment));
        shop.methods.plain(() -> shop.repeatableRead(() -> shop.methods.required(shop::increment)));
        assertThat(shop.log.messages()).isEmpty();

        shop.repeatableRead(() -> {
            shop.read();
            shop.methods.required(() -> assertThat(shop.log.messages())
                    .singleElement()
                    .asString()
                    .contains("Methods.required", "before the transaction begins", "READ_COMMITTED", "fenced = false"));
        });
    }

    /** Spring names a transaction after the method that begins it. */
    void aRepositoryThatWritesInItsOwnTransactionCausesAWarning() {
        TransactionTemplate save = shop.template("first");
        save.setName("org.springframework.data.jpa.repository.support.SimpleJpaRepository.save");
        shop.log.clear();

        shop.methods.required(() -> save.executeWithoutResult(status -> shop.increment()));
        assertThat(shop.log.messages()).isEmpty();
        shop.methods.plain(() -> save.executeWithoutResult(status -> shop.increment()));

        assertThat(shop.log.messages()).singleElement().asString().contains("is not covered", "repository");
    }

    void theWarningOfLockedCallsNamesItsCallerAndItsFirstLock() {
        shop.log.clear();

        for (String name : List.of("orders/1", "orders/2")) {
            shop.context.getBean(LockedCalls.class).run(List.of(name), Duration.ofSeconds(30), () -> {});
        }

        assertThat(shop.log.messages())
                .singleElement()
                .asString()
                .contains("FenceRefusals", "orders/1", "LockManager")
                .doesNotContain("fenced = false", "@");
    }

    void aBusyRowEndsTheWait() throws SQLException {
        try (Connection paused =
                        Objects.requireNonNull(shop.outside.getDataSource()).getConnection();
                var statement = paused.createStatement()) {
            paused.setAutoCommit(false);
            statement.execute("UPDATE polylock_fence SET token = token + 1");
            assertThatExceptionOfType(LockTimeoutException.class)
                    .isThrownBy(() -> shop.methods.withoutWait(RunningShop::noWork))
                    .withMessageContaining("polylock_fence")
                    .satisfies(timeout -> assertThat(timeout.getSuppressed()).isEmpty());
            paused.rollback();
        }
    }

    void sharedLeasesAndReadOnlyTransactionsClaimNothing() {
        shop.outside.update("DELETE FROM polylock_fence");
        shop.methods.readOnly(shop::read);
        shop.methods.reader(shop::increment);
        shop.methods.permit(shop::increment);
        assertThat(shop.outside.queryForList("SELECT * FROM polylock_fence")).isEmpty();
    }

    void whatIsNotCoveredIsSaid() {
        shop.methods.plain(shop::increment);
        shop.methods.plain(() -> {
            TransactionTemplate readOnly = shop.template("first");
            readOnly.setReadOnly(true);
            readOnly.executeWithoutResult(status -> shop.read());
            shop.transaction("first", shop::increment);
        });
        TransactionTemplate readingCaller = shop.template("first");
        readingCaller.setReadOnly(true);
        readingCaller.setIsolationLevel(ISOLATION_READ_COMMITTED);
        readingCaller.executeWithoutResult(status -> shop.methods.required(() -> shop.requiresNew(shop::increment)));
        shop.transaction(
                "second",
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        shop.methods.plain(() -> {});
                    }
                }));
        assertThat(shop.methods.reactive().block()).isEqualTo("result");
        assertThat(shop.log.messages())
                .filteredOn(message -> message.contains("is not covered"))
                .satisfiesExactly(
                        outside -> assertThat(outside).contains("without a JDBC or JPA transaction", "@Transactional"),
                        apart -> assertThat(apart).contains("reads in one transaction and writes in another"),
                        joined -> assertThat(joined).contains("Methods.required", "reads in one transaction"),
                        listener -> assertThat(listener).contains("has finished", "REQUIRES_NEW"),
                        reactive -> assertThat(reactive).contains("R2DBC"));

        shop.outside.execute("DROP TABLE polylock_fence");
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> shop.methods.required(RunningShop::noWork))
                .withMessageContaining("polylock.create-table=true");
    }
}
