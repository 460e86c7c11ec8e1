// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.ReleaseAfter.METHOD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.LockManager;
import io.polylock.ManagerState;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Locks that end with their method, although the transaction of the caller goes on. */
class ReleaseAfterMethodTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    PolylockAutoConfiguration.class,
                    DataSourceAutoConfiguration.class,
                    DataSourceTransactionManagerAutoConfiguration.class,
                    TransactionAutoConfiguration.class))
            .withPropertyValues("polylock.url=memory:ReleaseAfterMethodTest");

    static class Bank {
        @Locked(value = "bank", permits = "3", releaseAfter = METHOD)
        public <T> T call(Supplier<T> work) {
            return work.get();
        }

        @Locked(value = "bank", permits = "3")
        public String partition() {
            return "ran";
        }

        @Locked(value = "unfenced", fenced = false)
        public void unfenced() {}
    }

    private static List<String> held(LockManager manager) {
        return manager.describe().leases().stream()
                .map(ManagerState.Held::lockName)
                .toList();
    }

    @Test
    void onlyThisSettingReleasesBeforeTheCommitOfTheCaller() {
        runner.withBean(Bank.class).run(context -> {
            Bank bank = context.getBean(Bank.class);
            LockManager manager = context.getBean(LockManager.class);
            context.getBean(TransactionTemplate.class).executeWithoutResult(_ -> {
                assertThat(bank.call(() -> bank.call(() -> held(manager)))).containsExactly("bank");
                assertThat(held(manager)).isEmpty();
                assertThat(bank.partition()).isEqualTo("ran");
                bank.unfenced();
                assertThat(bank.call(() -> held(manager))).containsExactlyInAnyOrder("bank", "unfenced");
                assertThat(held(manager)).containsExactlyInAnyOrder("bank", "unfenced");
            });
            assertThat(held(manager)).isEmpty();
        });
    }

    @Test
    void aNestedCallThatNeedsTheLockLongerIsRefused() {
        runner.withBean(Bank.class).run(context -> {
            Bank bank = context.getBean(Bank.class);
            assertThatIllegalStateException()
                    .isThrownBy(() -> bank.call(bank::partition))
                    .withMessageContaining("set releaseAfter = METHOD on both methods");
        });
    }

    @Transactional
    static class WithTransaction {
        @Locked(value = "bank", permits = "3", releaseAfter = METHOD)
        public void call() {}
    }

    static class GuardingData {
        @Locked(value = "account", releaseAfter = METHOD)
        public void call() {}
    }

    @Test
    void aMethodWithATransactionOrALockThatGuardsDataStopsTheStart() {
        runner.withBean(WithTransaction.class)
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContaining("gives it a transaction"));
        runner.withBean(GuardingData.class)
                .run(context ->
                        assertThat(context.getStartupFailure()).rootCause().hasMessageContaining("set fenced = false"));
    }
}
