// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.transaction.support.TransactionTemplate;

/** A transfer keeps every update if the lock is held until the commit, and loses one if it is not. */
@TestInstance(Lifecycle.PER_CLASS)
class TransactionIT {

    private static final Duration WAIT = Duration.ofSeconds(30);

    private final AccountTable accounts = new AccountTable();
    private final LockManager locks = TestManagers.open(accounts.lockUrl());
    private final TransactionTemplate transaction = accounts.transactions();
    private final ExecutorService threads = Executors.newFixedThreadPool(2);

    @AfterAll
    void close() {
        threads.shutdownNow();
        locks.close();
        accounts.close();
    }

    void transfer(long customer, long from, long to, long cents) throws InterruptedException {
        locks.lock("customers/" + customer).run(Duration.ofSeconds(30), lease -> {
            transaction.executeWithoutResult(status -> {
                accounts.setBalance(from, accounts.balance(from) - cents);
                accounts.setBalance(to, accounts.balance(to) + cents);
            }); // commits
        }); // releases the lock
    }

    @Test
    void aLockAroundTheTransactionKeepsEveryUpdate() throws Exception {
        List<Future<?>> transfers = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            transfers.add(threads.submit(() -> {
                transfer(7, 1, 2, 10);
                return null;
            }));
        }
        for (Future<?> transfer : transfers) {
            transfer.get(60, TimeUnit.SECONDS);
        }

        assertThat(accounts.balance(1)).isEqualTo(600);
        assertThat(accounts.balance(2)).isEqualTo(1_400);
    }

    @ParameterizedTest
    @EnumSource
    void aTransferIsStoredOnceAndReportsTheLossOfItsLock(CommitFaults.Moment moment) {
        accounts.execute("INSERT INTO account VALUES (4, 1000), (5, 1000) ON CONFLICT DO NOTHING");
        long balance = accounts.balance(4);

        assertThat(accounts.failureAfterLoss(moment, () -> transfer(8, 4, 5, 10)))
                .containsInstanceOf(LeaseLostException.class);

        assertThat(accounts.balance(4)).isEqualTo(balance - 10);
    }

    @Test
    void aLockInsideTheTransactionLosesAnUpdate() throws Exception {
        CountDownLatch released = new CountDownLatch(1);
        CountDownLatch readByTheNextHolder = new CountDownLatch(1);

        Future<?> first = threads.submit(() -> transaction.executeWithoutResult(status -> {
            addOneCentUnderLock(() -> {});
            released.countDown();
            await(readByTheNextHolder);
        }));
        Future<?> second = threads.submit(() -> transaction.executeWithoutResult(status -> {
            await(released);
            addOneCentUnderLock(readByTheNextHolder::countDown);
        }));
        first.get(60, TimeUnit.SECONDS);
        second.get(60, TimeUnit.SECONDS);

        assertThat(accounts.balance(3)).as("two transactions have added a cent").isEqualTo(1_001);
    }

    /** Releases the lock before the transaction of its caller is committed. */
    private void addOneCentUnderLock(Runnable afterReading) {
        try (Lease lease = locks.lock("customers/7").acquireAsync(WAIT).join()) {
            assertThat(lease.isHeld()).isTrue();
            long cents = accounts.balance(3);
            afterReading.run();
            accounts.setBalance(3, cents + 1);
        }
    }

    private static void await(CountDownLatch latch) {
        try {
            assertThat(latch.await(WAIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
