// SPDX-License-Identifier: Apache-2.0
package com.example.guide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.example.recipes.CommitFaults;
import com.example.shop.ShopApplication;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.spring.CurrentLease;
import io.polylock.spring.LockTimeoutTranslator;
import io.polylock.spring.Locked;
import io.polylock.spring.LockedCalls;
import io.polylock.spring.ReactiveLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;

/** The code of the guides for Spring Boot and the fence, in a running application. */
class SpringGuideIT {

    @AutoClose
    private static final PostgresServer SERVER = PostgresServer.start();

    private static final CommitFaults FAULTS = new CommitFaults(SERVER.url());

    @AutoClose
    private final ConfigurableApplicationContext context = SpringApplication.run(
            Setup.class,
            "--polylock.fence=true",
            "--polylock.create-table=true",
            "--polylock.answer-within=30s",
            "--shop.locks=memory:guide");

    private final Bank bank = context.getBean(Bank.class);
    private final LockManager locks = context.getBean(LockManager.class);

    @EnableAutoConfiguration
    @EnableTransactionManagement
    @EnableResilientMethods
    @Import({Accounts.class, Bank.class})
    static class Setup {

        private final DataSource dataSource = FAULTS.dataSource();

        @Bean
        JdbcClient database() {
            JdbcClient database = JdbcClient.create(dataSource);
            database.sql("DROP TABLE IF EXISTS account; CREATE TABLE account AS SELECT 1 AS id, 1000 AS cents")
                    .update();
            return database;
        }

        @Bean
        JdbcTransactionManager transactions() {
            return new JdbcTransactionManager(dataSource);
        }

        @Bean
        LockManager locks(
                ManagerOptions options, Environment environment) { // the options have the listeners and metrics
            return LockManager.open(environment.getRequiredProperty("shop.locks"), options);
        }

        @Bean
        LockTimeoutTranslator busy() {
            return (timeout, method, arguments) -> new IllegalStateException(method.getName() + " is busy", timeout);
        }
    }

    static class Bank {

        private final JdbcClient database;
        private final LockedCalls locked;
        private final TransactionTemplate transaction;

        Bank(JdbcClient database, LockedCalls locked, JdbcTransactionManager transactions) {
            this.database = database;
            this.locked = locked;
            this.transaction = new TransactionTemplate(transactions);
        }

        // snippet: stale
        @Locked(value = "accounts", key = "#id")
        @Transactional
        public void withdrawWrongly(long id, long balance, long cents) { // wrong: the caller has read before the lock
            setBalance(id, balance - cents);
        }

        @Locked(value = "accounts", key = "#id")
        @Transactional
        public void withdraw(long id, long cents) { // right: gets an id, and reads under the lock
            setBalance(id, balance(id) - cents);
        }
        // end

        // snippet: locked-calls
        public void deposit(long id, long cents) { // locked is the bean io.polylock.spring.LockedCalls
            locked.run(List.of("accounts/" + id), Duration.ofSeconds(30), () -> {
                transaction.executeWithoutResult(status -> setBalance(id, balance(id) + cents)); // claims and commits
            }); // releases the lock
        }
        // end

        // snippet: retry
        @Retryable(
                includes = {LockTimeoutException.class, LockBackendException.class},
                delay = 100)
        @Locked(value = "accounts", key = "#id")
        @Transactional
        public void chargeFee(long id) {
            setBalance(id, balance(id) - 50);
        }
        // end

        @Locked(value = "card-terminal", fenced = false)
        public void useTerminal(Runnable payment) {
            payment.run();
        }

        // snippet: reactive
        @Locked(value = "statements", key = "#id", waitFor = "0s")
        public Mono<String> statement(long id) {
            return ReactiveLease.get().map(lease -> "written under " + lease.lockName());
        }
        // end

        public long balance(long id) {
            return database.sql("SELECT cents FROM account WHERE id = ?")
                    .param(id)
                    .query(Long.class)
                    .single();
        }

        private void setBalance(long id, long cents) {
            database.sql("UPDATE account SET cents = ? WHERE id = ?")
                    .params(cents, id)
                    .update();
        }
    }

    @Test
    void onlyAReadUnderTheLockKeepsEveryUpdate() {
        long readEarly = bank.balance(1);
        bank.withdraw(1, 100);
        bank.deposit(1, 10);
        bank.useTerminal(() -> bank.chargeFee(1));
        context.getBean(Accounts.class).withdraw(1, 1);
        assertThat(bank.balance(1)).isEqualTo(859);

        bank.withdrawWrongly(1, readEarly, 1);

        assertThat(bank.balance(1)).isEqualTo(999);
        assertThat(context.getBean(JdbcClient.class)
                        .sql("SELECT name FROM polylock_fence")
                        .query(String.class)
                        .list())
                .containsExactly("accounts/1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"false", "true"})
    void eachExampleBooksOnceOrNotAtAllIfTheStoreLosesItsData(String fence) {
        try (RedisServer redis = RedisServer.start();
                var onRedis = SpringApplication.run(
                        Setup.class,
                        "--polylock.fence=" + fence,
                        "--polylock.answer-within=30s",
                        "--shop.locks=" + redis.url())) {
            Bank losing = onRedis.getBean(Bank.class);
            List<ThrowingCallable> examples = List.of(
                    () -> losing.chargeFee(1),
                    () -> losing.withdraw(1, 50),
                    () -> losing.deposit(1, -50),
                    () -> onRedis.getBean(Accounts.class).withdraw(1, 50));
            for (ThrowingCallable example : examples) {
                for (CommitFaults.Moment moment : CommitFaults.Moment.values()) {
                    long before = bank.balance(1);

                    Optional<Throwable> failure = FAULTS.failureOf(moment, () -> redis.ask("FLUSHALL"), example);

                    boolean isRolledBack = moment == CommitFaults.Moment.BEFORE;
                    assertThat(bank.balance(1)).isEqualTo(isRolledBack ? before : before - 50);
                    assertThat(failure.map(Throwable::getClass))
                            .isEqualTo(
                                    fence.equals("true") && !isRolledBack
                                            ? Optional.empty()
                                            : Optional.of(LeaseLostException.class));
                }
            }
        }
    }

    @Test
    void aReactiveMethodGetsItsLeaseOrTheExceptionOfTheApplication() throws InterruptedException {
        assertThat(bank.statement(1).block()).isEqualTo("written under statements/1");
        locks.lock("statements/2")
                .run(
                        Duration.ZERO,
                        lease -> assertThatIllegalStateException()
                                .isThrownBy(bank.statement(2)::block)
                                .withMessage("statement is busy"));
    }

    @Test
    void aUnitTestProvidesTheLease() throws InterruptedException {
        // snippet: unit-test
        try (LockManager inMemory = LockManager.open("memory:test");
                Lease lease = inMemory.lock("orders/42").acquire(Duration.ZERO)) {
            CurrentLease.Scope scope = CurrentLease.use(lease);
            try (scope) {
                assertThat(CurrentLease.get()).isSameAs(lease); // call your method here
            }
        }
        // end
    }

    @Test
    void theFirstApplicationLeavesALockThatTheReaderCanSee() {
        try (RedisServer redis = RedisServer.start()) {
            ShopApplication.main(new String[] {"--polylock.url=" + redis.url(), "--polylock.answer-within=30s"});

            assertThat(redis.ask("PTTL", "lock:orders/42"))
                    .singleElement()
                    .asString()
                    .matches("[0-9]+");
        }
    }
}
