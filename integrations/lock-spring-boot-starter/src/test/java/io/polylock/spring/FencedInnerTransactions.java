// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.assertRefused;
import static io.polylock.spring.RunningShop.inBackground;
import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.jdbc.ClaimRefusedException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Transactions, savepoints and callbacks within a transaction that has claimed a row. */
record FencedInnerTransactions(RunningShop shop) {

    private static final Duration PATIENCE = Duration.ofSeconds(60);

    void innerTransactionsUseTheRowOfTheirCaller() {
        long before = shop.count();
        shop.methods.required(() -> {
            shop.requiresNew(() -> shop.requiresNew(shop::increment));
            shop.methods.requiresNew(shop::increment);
            shop.transaction("second", shop::assertRowIsLocked);
        });
        shop.transaction("second", () -> {
            shop.methods.required(shop::increment);
            shop.assertRowIsLocked(); // The caller may have written under the lock too.
        });
        shop.transaction("first", () -> {
            shop.methods.required(shop::assertRowIsLocked);
            shop.requiresNew(() -> shop.methods.required(shop::increment));
        });
        assertThat(shop.count()).isEqualTo(before + 4);
    }

    /** The failed rollback of the caller would hide an assertion error of its work, so the work only records. */
    void anInnerTransactionRollsBackIfItsCallerHasLostTheRow() {
        long before = shop.count();
        List<Optional<Throwable>> failures = new ArrayList<>();
        assertThatRuntimeException()
                .isThrownBy(() -> shop.methods.required(() -> {
                    Runnable endOfCaller = endOfSession();
                    failures.add(Optional.ofNullable(catchThrowable(() -> shop.requiresNew(() -> {
                        shop.increment();
                        endOfCaller.run();
                    }))));
                    failures.add(Optional.ofNullable(catchThrowable(() -> shop.requiresNew(shop::assertRowIsLocked))));
                }));
        assertThat(failures.get(0)).containsInstanceOf(LockBackendException.class);
        assertThat(failures.get(1)).as("a later transaction claims by itself").isEmpty();
        assertThat(shop.count()).isEqualTo(before);
    }

    private Runnable endOfSession() {
        boolean isPostgres = shop.isPostgres();
        Long id =
                shop.sql.queryForObject(isPostgres ? "SELECT pg_backend_pid()" : "SELECT CONNECTION_ID()", Long.class);
        return () ->
                shop.outside.execute((isPostgres ? "SELECT pg_terminate_backend(%d, 30000)" : "KILL %d").formatted(id));
    }

    void callbacksClaimAgain() {
        shop.methods.required(shop::increment);
        AtomicLong callbacks = new AtomicLong();
        Runnable register =
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        shop.requiresNew(shop::assertRowIsLocked);
                        callbacks.incrementAndGet();
                    }
                });
        shop.methods.required(register);
        shop.transaction("first", () -> shop.methods.required(register));
        assertThatExceptionOfType(ArithmeticException.class)
                .isThrownBy(() -> shop.methods.required(() ->
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public int getOrder() {
                                return 1;
                            }

                            @Override
                            public void beforeCommit(boolean readOnly) {
                                throw new ArithmeticException();
                            }

                            @Override
                            public void afterCompletion(int status) {
                                shop.requiresNew(shop::assertRowIsLocked);
                                callbacks.incrementAndGet();
                            }
                        })));
        assertThat(callbacks).hasValue(3);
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

    private void nestedWithRollback(Runnable work) {
        TransactionTemplate nested = shop.template("first");
        nested.setPropagationBehavior(PROPAGATION_NESTED);
        nested.executeWithoutResult(status -> {
            work.run();
            status.setRollbackOnly();
        });
    }

    void aRollbackToASavepointLeavesNoCallWithoutItsRow() {
        shop.methods.required(shop::increment);
        AtomicLong token = new AtomicLong();
        shop.transaction("first", () -> {
            nestedWithRollback(() -> shop.methods.required(shop::increment));
            shop.methods.required(
                    () -> token.set(CurrentLease.get().fencingToken().orElseThrow()));
        });
        assertThat(shop.outside.queryForObject("SELECT token FROM polylock_fence", Long.class))
                .isEqualTo(token.get());
    }
}
