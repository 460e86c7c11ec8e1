// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;

import com.zaxxer.hikari.HikariDataSource;
import java.util.List;
import java.util.function.Consumer;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Transactions, savepoints and callbacks within a fenced transaction. */
record FencedInnerTransactions(RunningShop shop) {

    void innerTransactionsNeitherWaitForTheirCallerNorGetItRefused() {
        long before = shop.count();
        shop.methods.plain(() -> shop.repeatableRead(() -> {
            shop.read();
            shop.requiresNew(() -> shop.requiresNew(shop::increment));
            shop.methods.requiresNew(shop::increment);
            shop.transaction("second", () -> {});
        }));
        shop.transaction("second", () -> shop.methods.required(shop::increment));
        shop.transaction("first", () -> {
            shop.methods.required(() -> {});
            shop.requiresNew(() -> shop.methods.required(shop::increment));
        });
        assertThat(shop.count()).isEqualTo(before + 4);
    }

    void theClaimOutlastsTheRollbackOfItsCall() {
        new RivalHolder(shop).assertIsRefusedBy(rival -> {
            assertThatExceptionOfType(ArithmeticException.class)
                    .isThrownBy(() -> shop.methods.required(() -> {
                        shop.requiresNew(shop::increment);
                        throw new ArithmeticException();
                    }));
            rival.run();
        });
    }

    /** The caller may write what the method has read. */
    void theCallerConfirmsAfterTheMethodHasEnded() {
        for (String manager : List.of("first", "second")) {
            new RivalHolder(shop)
                    .assertOvertakes(rival -> shop.readCommitted(manager, () -> {
                        shop.methods.required(shop::read);
                        rival.run();
                    }));
        }
    }

    void theTransactionsOfCallbacksConfirmToo() {
        List<Consumer<Runnable>> calls =
                List.of(shop.methods::required, work -> shop.transaction("first", () -> shop.methods.required(work)));
        for (Consumer<Runnable> call : calls) {
            new RivalHolder(shop)
                    .assertOvertakes(rival -> call.accept(() ->
                            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                                @Override
                                public void afterCommit() {
                                    rival.run();
                                    shop.requiresNew(shop::increment);
                                }
                            })));
        }
    }

    /** Connector/J refuses other statements while it streams a result. */
    void anInnerTransactionSendsNothingOnTheConnectionOfItsCaller() {
        long before = shop.count();
        JdbcTemplate streaming = new JdbcTemplate(shop.context.getBean(HikariDataSource.class));
        streaming.setFetchSize(shop.url.startsWith("jdbc:mysql") ? Integer.MIN_VALUE : 1);
        shop.methods.required(() -> streaming.query("SELECT 1 UNION SELECT 2", row -> {
            shop.requiresNew(shop::increment);
        }));
        assertThat(shop.count()).isEqualTo(before + 2);
    }

    void aFailureAfterASavepointLetsTheCallerCommit() {
        long before = shop.count();
        shop.methods.required(() -> nestedWithRollback(() -> {
            assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> shop.sql.execute("SELECT missing"));
            shop.requiresNew(shop::increment);
        }));
        assertThat(shop.count()).isEqualTo(before + 1);
    }

    void theClaimOutlastsARollbackToASavepoint() {
        new RivalHolder(shop)
                .assertIsRefusedBy(rival -> shop.readCommitted("first", () -> {
                    nestedWithRollback(() -> shop.methods.required(shop::increment));
                    rival.run();
                    shop.methods.required(shop::increment);
                }));
    }

    private void nestedWithRollback(Runnable work) {
        TransactionTemplate nested = shop.template("first");
        nested.setPropagationBehavior(PROPAGATION_NESTED);
        nested.executeWithoutResult(status -> {
            work.run();
            status.setRollbackOnly();
        });
    }
}
