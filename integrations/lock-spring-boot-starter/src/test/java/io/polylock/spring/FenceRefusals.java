// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.PATIENCE;
import static io.polylock.spring.RunningShop.assertRefused;
import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.servers.testing.Eventually;
import io.polylock.spring.internal.transaction.OpenTransaction;
import java.time.Duration;
import java.util.List;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** What the fence refuses, and what it says that it does not cover. */
record FenceRefusals(RunningShop shop) {

    void aRefusalAtTheBeginRunsNoWorkAndLeavesTheCallerIntact() {
        shop.methods.required(shop::increment);
        shop.outside.update("UPDATE polylock_fence SET token = 9007199254740991");
        long before = shop.count();

        assertRefused(() -> shop.methods.required(RunningShop::noWork));
        assertRefused(() -> shop.methods.plain(RunningShop::noWork));
        shop.transaction("first", () -> {
            assertRefused(() -> shop.methods.requiresNew(RunningShop::noWork));
            shop.increment();
        });
        assertRefused(() -> shop.transaction("first", () -> shop.methods.required(RunningShop::noWork)));
        assertRefused(() -> shop.transaction("second", () -> shop.methods.required(RunningShop::noWork)));

        assertThat(shop.count()).isEqualTo(before + 1);
        assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
        assertThat(OpenTransaction.all()).isEmpty();
        Eventually.until(
                PATIENCE,
                () -> shop.context
                                .getBean(HikariDataSource.class)
                                .getHikariPoolMXBean()
                                .getActiveConnections()
                        == 0);
        shop.outside.update("DELETE FROM polylock_fence");
    }

    /** No claim can renew a snapshot, so the fence lifts no refusal. */
    void aSnapshotIsRefusedBeforeTheMethod() {
        long before = shop.count();

        assertThatIllegalStateException()
                .isThrownBy(() -> shop.repeatableRead(() -> {
                    shop.read();
                    onOtherThread(() -> shop.methods.required(shop::increment));
                    shop.methods.required(RunningShop::noWork);
                }))
                .withMessageContainingAll("Methods.required", "snapshot", "READ_COMMITTED", "fenced = false");

        assertThat(shop.count()).isEqualTo(before + 1);
    }

    /** The method may still select a database that has the table, so it runs without a claim. */
    void aReadWithoutTheTableIsNeverWritten() {
        shop.outside.execute("DROP TABLE polylock_fence");

        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> shop.methods.plain(() -> {
                    long count = shop.read();
                    shop.requiresNew(() -> shop.write(count + 1));
                }))
                .withMessageContaining("no table polylock_fence");

        assertThat(shop.count()).isZero();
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

    void whatIsNotCoveredIsSaid() {
        shop.log.clear();
        shop.methods.plain(shop::increment);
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
                .allMatch(message -> message.contains("is not covered"))
                .satisfiesExactly(
                        outside -> assertThat(outside).contains("without a JDBC or JPA transaction", "@Transactional"),
                        listener -> assertThat(listener).contains("has finished", "REQUIRES_NEW"),
                        reactive -> assertThat(reactive).contains("R2DBC"));
    }
}
