// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.support.TransactionTemplate;

/** A payment whose lock is lost after the commit is answered with its receipt, and is not made twice. */
@TestInstance(Lifecycle.PER_CLASS)
class LossAfterCommitIT {

    private final AccountTable accounts = new AccountTable();
    private final LockManager locks = TestManagers.open(accounts.lockUrl());
    private final TransactionTemplate transaction = accounts.transactions();
    private final JdbcClient database = accounts.database();

    record Receipt(long orderId, long cents) {}

    LossAfterCommitIT() {
        accounts.execute("CREATE TABLE receipt (order_id bigint PRIMARY KEY, cents bigint NOT NULL)");
    }

    @AfterAll
    void close() {
        locks.close();
        accounts.close();
    }

    Receipt pay(long order, long cents) throws InterruptedException {
        try {
            return locks.lock("orders/" + order)
                    .call(Duration.ofSeconds(30), lease -> transaction.execute(status -> payOnce(order, cents)));
        } catch (LeaseLostException lost) { // the work had ended: the database knows its result
            return findReceipt(order).orElseThrow(() -> lost);
        }
    }

    private Receipt payOnce(long order, long cents) {
        return findReceipt(order).orElseGet(() -> charge(order, cents));
    }

    private Optional<Receipt> findReceipt(long order) {
        return database.sql("SELECT order_id, cents FROM receipt WHERE order_id = ?")
                .param(order)
                .query(Receipt.class)
                .optional();
    }

    private Receipt charge(long order, long cents) {
        accounts.setBalance(1, accounts.balance(1) - cents);
        database.sql("INSERT INTO receipt VALUES (?, ?)")
                .param(order)
                .param(cents)
                .update();

        return new Receipt(order, cents);
    }

    @ParameterizedTest
    @EnumSource
    void theClientGetsTheReceiptAlthoughTheLockWasLost(CommitFaults.Moment moment) throws Exception {
        long balance = accounts.balance(1);
        long order = moment.name().hashCode();
        Receipt receipt = new Receipt(order, 100);

        assertThat(accounts.failureAfterLoss(
                        moment, () -> assertThat(pay(order, 100)).isEqualTo(receipt)))
                .isEmpty();
        assertThat(pay(order, 100)).as("the client asks again").isEqualTo(receipt);

        assertThat(accounts.balance(1)).as("paid once").isEqualTo(balance - 100);
    }

    @Test
    void withoutTheRecipeTheClientGetsAnErrorForAPaymentThatWasMade() {
        assertThat(accounts.failureAfterLoss(
                        CommitFaults.Moment.AFTER,
                        () -> locks.lock("orders/43")
                                .run(
                                        Duration.ofSeconds(30),
                                        lease -> transaction.executeWithoutResult(status -> charge(43, 100)))))
                .containsInstanceOf(LeaseLostException.class);

        assertThat(findReceipt(43)).isPresent();
    }
}
