// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Locks that are lost while a fenced call runs. */
record FencedLosses(RunningShop shop) {

    void aCommittedCallReturnsAlthoughItsLockIsGone() {
        long before = shop.count();
        Runnable unnoticedLoss = () -> {
            shop.increment();
            try (LockManager operator = LockManager.open("memory:FenceTest")) {
                assertThat(operator.revoke("a")).isPresent();
            }
        };

        shop.methods.required(unnoticedLoss);
        shop.methods.plain(() -> shop.transaction("first", unnoticedLoss));

        assertThat(shop.count()).isEqualTo(before + 2);
        assertThat(shop.log.messages())
                .anyMatch(message -> message.contains("outside that transaction was not protected"));
        shop.log.clear();
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.unfenced(() -> shop.transaction("first", unnoticedLoss)));
    }

    void aLossThatTheMethodCouldSeeIsThrown() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.plain(() -> {
                    shop.transaction("first", shop::increment);
                    lose();
                }));
    }

    void aHolderThatHangsLosesItsTransaction() {
        long before = shop.count();

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.methods.required(this::hangUntilAborted));

        assertThat(shop.count()).isEqualTo(before + 1);
    }

    void theTransactionOfACallerReportsTheLossThatHasAbortedIt() {
        long before = shop.count();
        AtomicLong rollbacks = new AtomicLong();
        shop.context
                .getBean("first", AbstractPlatformTransactionManager.class)
                .addListener(new TransactionExecutionListener() {
                    @Override
                    public void afterRollback(TransactionExecution transaction, @Nullable Throwable failure) {
                        rollbacks.incrementAndGet();
                    }
                });

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> shop.transaction("first", () -> shop.methods.required(this::hangUntilAborted)));

        assertThat(rollbacks).as("seen by a later listener").hasValue(1);

        assertThat(shop.count()).isEqualTo(before + 1);
    }

    void openInViewGetsANewConnectionAfterAnAbort() {
        EntityManagerFactory entities = shop.context.getBean(EntityManagerFactory.class);
        long before = shop.count();
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            aHolderThatHangsLosesItsTransaction();
            shop.methods.required(shop::increment);
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
        assertThat(shop.count()).isEqualTo(before + 2);
    }

    /** The statement waits for a row that stays locked until the next holder has claimed. */
    void aHolderThatHangsInAStatementLosesItsRow() throws SQLException {
        try (Connection blocker = DriverManager.getConnection(shop.url);
                var statement = blocker.createStatement()) {
            blocker.setAutoCommit(false);
            statement.execute("SELECT n FROM tally FOR UPDATE");

            assertThatExceptionOfType(LeaseLostException.class)
                    .isThrownBy(() -> shop.methods.required(() -> {
                        lose();
                        shop.increment();
                    }));

            shop.methods.required(shop::assertRowIsLocked);
        }
    }

    /** The next holder adds one, for which it needs the row of this transaction. */
    private void hangUntilAborted() {
        shop.increment();
        lose();
        onOtherThread(() -> shop.methods.required(shop::increment));
        shop.increment();
    }

    /** The pool lends a thread its last connection again, and the statement outlasts the grace of the fence. */
    void aLossLeavesTheNextUserOfTheConnectionAlone() {
        assertThatExceptionOfType(LeaseLostException.class).isThrownBy(() -> shop.methods.required(this::lose));

        assertThatCode(() -> shop.sql.execute(shop.isPostgres() ? "SELECT pg_sleep(1.3)" : "SELECT SLEEP(1.3)"))
                .doesNotThrowAnyException();
    }

    private void lose() {
        Application.lose(shop.context.getBean(LockManager.class), CurrentLease.get());
    }
}
