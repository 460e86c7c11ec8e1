// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.NameMatchMethodPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The order of locks, transactions and other annotations, in an application that Spring Boot configures alone. */
class LockAndTransactionTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final ConfigurableApplicationContext CONTEXT = Application.start(
            Shop.class,
            "polylock.url=memory:LockAndTransactionTest",
            "polylock.wait-for=30s",
            "spring.datasource.generate-unique-name=true");
    private static final LockManager MANAGER = CONTEXT.getBean(LockManager.class);

    private final Ledger ledger = CONTEXT.getBean(Ledger.class);
    private final JdbcTemplate database = CONTEXT.getBean(JdbcTemplate.class);
    private final TransactionTemplate transaction = CONTEXT.getBean(TransactionTemplate.class);

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableAsync
    @EnableCaching
    static class Shop {

        @Bean
        Ledger ledger(JdbcTemplate database) {
            database.execute("CREATE TABLE entries (id bigint)");
            return new Ledger(database);
        }

        @Bean
        CacheManager caches() {
            return new ConcurrentMapCacheManager();
        }

        /** Denies calls like the annotations of Spring Security, which have this order. */
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static DefaultPointcutAdvisor permissions() {
            NameMatchMethodPointcut denied = new NameMatchMethodPointcut();
            denied.setMappedName("denied");
            DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(denied, (MethodInterceptor) call -> {
                throw new IllegalStateException("denied, and the lock is free: " + isFree("denied"));
            });
            advisor.setOrder(200);
            return advisor;
        }
    }

    static class Ledger {

        private final JdbcTemplate database;

        Ledger(JdbcTemplate database) {
            this.database = database;
        }

        @Locked("ledger")
        @Transactional
        public void write(long id, Runnable body) {
            database.update("INSERT INTO entries VALUES (?)", id);
            body.run();
        }

        @Locked("account")
        public CompletableFuture<String> async(CompletableFuture<String> work) {
            return work;
        }

        @Locked(value = "numbers", releaseAfter = ReleaseAfter.OWN_TRANSACTION)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void writeAlone(long id) {
            database.update("INSERT INTO entries VALUES (?)", id);
        }

        @Locked(value = "stock", key = "#item", waitFor = "0s")
        public CompletableFuture<String> reserve(int item, CompletableFuture<String> work) {
            return work;
        }

        @Locked(value = "items", key = "#id")
        public void item(int id) {}

        @Locked("denied")
        public void denied() {}

        @Async
        @Locked("mail")
        public CompletableFuture<String> mail() {
            return CompletableFuture.completedFuture(CurrentLease.get().lockName() + " on "
                    + Thread.currentThread().getName());
        }

        @Cacheable("prices")
        @Locked(value = "price", waitFor = "0s")
        public String price() {
            return "12";
        }
    }

    @AfterAll
    static void close() {
        CONTEXT.close();
    }

    private static boolean isFree(String lockName) {
        return Application.isFree(MANAGER, lockName);
    }

    private int entries(long id) {
        return database.queryForList("SELECT id FROM entries WHERE id = ?", id).size();
    }

    @Test
    void releasesTheLockAfterTheCommit() {
        List<String> steps = new ArrayList<>();
        ledger.write(
                1,
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        steps.add("committed, and the lock is free: " + isFree("ledger"));
                    }
                }));

        assertThat(steps).containsExactly("committed, and the lock is free: false");
        assertThat(isFree("ledger")).isTrue();
        assertThat(entries(1)).isOne();
    }

    @Test
    void keepsTheLockUntilTheTransactionOfTheCallerEnds() {
        transaction.executeWithoutResult(status -> {
            ledger.write(2, () -> {});
            assertThat(isFree("ledger")).isFalse();
            ledger.write(3, () -> assertThat(CurrentLease.get().isHeld()).isTrue());
        });
        assertThat(isFree("ledger")).isTrue();

        transaction.executeWithoutResult(status -> {
            ledger.write(4, () -> {});
            status.setRollbackOnly();
        });
        assertThat(isFree("ledger")).isTrue();
        assertThat(entries(4)).isZero();
    }

    @Test
    void keepsTheLockUntilBothTheTransactionAndTheFutureEnd() {
        CompletableFuture<String> work = new CompletableFuture<>();
        transaction.executeWithoutResult(
                status -> assertThat(ledger.async(work)).isNotDone());
        assertThat(isFree("account")).isFalse();

        work.complete("done");
        Eventually.until(PATIENCE, () -> isFree("account"));
    }

    @Test
    void rollsTheTransactionBackIfTheLockIsLost() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> ledger.write(5, LockAndTransactionTest::loseTheLock));
        assertThat(entries(5)).isZero();

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(
                        status -> ledger.write(6, LockAndTransactionTest::loseTheLock)));
        assertThat(entries(6)).isZero();

        ledger.write(7, () -> {});
        assertThat(entries(7)).isOne();
    }

    @Test
    void checksTheLocksOfEarlierCallsAtTheCommitAfterAnInnerTransaction() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(status -> {
                    List<Lease> leases = new ArrayList<>();
                    ledger.write(10, () -> leases.add(CurrentLease.get()));
                    ledger.writeAlone(11);
                    leases.get(0).release();
                }));
        assertThat(List.of(entries(10), entries(11))).containsExactly(0, 1);
    }

    @Test
    void anInnerTransactionKeepsOnlyItsOwnLocks() {
        TransactionTemplate inner = new TransactionTemplate(CONTEXT.getBean(PlatformTransactionManager.class));
        inner.setPropagationBehavior(Propagation.REQUIRES_NEW.value());
        transaction.executeWithoutResult(outer -> {
            ledger.item(1);
            inner.executeWithoutResult(status -> ledger.item(2));
            ledger.item(3);
            assertThat(List.of(isFree("items/1"), isFree("items/2"), isFree("items/3")))
                    .containsExactly(false, true, false);
        });
        assertThat(isFree("items/1") && isFree("items/3")).isTrue();
    }

    @Test
    void theLocksOfATransactionShareOneSynchronization() {
        transaction.executeWithoutResult(status -> {
            IntStream.range(100, 200).forEach(ledger::item);
            assertThat(TransactionSynchronizationManager.getSynchronizations()).hasSize(1);
        });
    }

    private static void loseTheLock() {
        Application.lose(MANAGER, CurrentLease.get());
    }

    @Test
    void acquiresNoLockForACallWithoutPermission() {
        assertThatIllegalStateException().isThrownBy(ledger::denied).withMessage("denied, and the lock is free: true");
    }

    @Test
    void acquiresTheLockOnTheThreadOfAnAsynchronousMethod() throws Exception {
        assertThat(ledger.mail().get(10, TimeUnit.SECONDS))
                .startsWith("mail on ")
                .doesNotEndWith(" on " + Thread.currentThread().getName());
    }

    /** The documentation says so, and recommends to cache at the caller. */
    @Test
    void acquiresTheLockAlsoForACachedResult() throws Exception {
        assertThat(ledger.price()).isEqualTo("12");
        try (Lease other = MANAGER.lock("price").acquire(PATIENCE)) {
            assertThatExceptionOfType(LockTimeoutException.class)
                    .isThrownBy(ledger::price)
                    .satisfies(failure -> assertThat(failure.lockName()).isEqualTo(other.lockName()));
        }
    }

    @Test
    void aMethodWithANewTransactionCanReleaseAfterItsOwnCommit() {
        transaction.executeWithoutResult(caller -> {
            ledger.writeAlone(90);
            assertThat(isFree("numbers")).isTrue();
            caller.setRollbackOnly();
        });

        assertThat(entries(90)).isOne();
    }

    @Test
    void futuresOfOneTransactionExcludeEachOther() {
        CompletableFuture<String> work = new CompletableFuture<>();
        transaction.executeWithoutResult(caller -> {
            assertThat(ledger.reserve(1, work).cancel(true)).isTrue();

            assertThatExceptionOfType(LockTimeoutException.class)
                    .isThrownBy(() -> ledger.reserve(1, work))
                    .withMessageContaining("work of an earlier call");
            assertThat(ledger.reserve(2, work)).isNotDone();
            work.complete("done");
            assertThat(ledger.reserve(1, work)).isCompletedWithValue("done");
        });

        assertThat(isFree("stock/1")).isTrue();
    }
}
