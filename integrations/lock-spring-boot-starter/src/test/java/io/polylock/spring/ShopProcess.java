// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LeaseLostException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** An application in a process of its own, which also ends when its standard input ends. */
final class ShopProcess {

    private ShopProcess() {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Shop {

        @Bean
        Accounts accounts(JdbcTemplate database) {
            return new Accounts(database);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @Profile("job")
    static class Jobs {

        @Scheduled(fixedDelay = 1, timeUnit = TimeUnit.HOURS)
        @Locked(value = "nightly-report", ifLocked = IfLocked.SKIP)
        public void report() throws InterruptedException {
            System.out.println("job started");
            var _ = new CountDownLatch(1).await(1500, TimeUnit.MILLISECONDS);
            System.out.println("job ended");
        }
    }

    static class Accounts {

        private final JdbcTemplate database;

        Accounts(JdbcTemplate database) {
            this.database = database;
        }

        /** Loses an update if another transfer runs between the reads and the commit. */
        @Locked(value = "accounts", key = "{#from, #to}")
        @Transactional
        public void transfer(int from, int to) {
            long balanceFrom = balance(from);
            long balanceTo = balance(to);
            database.update("UPDATE accounts SET balance = ? WHERE id = ?", balanceFrom - 1, from);
            database.update("UPDATE accounts SET balance = ? WHERE id = ?", balanceTo + 1, to);
        }

        @Locked(value = "accounts", key = "#id", ttl = "1s")
        @Transactional
        public void empty(int id) {
            database.update("UPDATE accounts SET balance = 0 WHERE id = ?", id);
            System.out.println("in the transaction");
            readLine();
        }

        private long balance(int id) {
            return database.queryForList("SELECT balance FROM accounts WHERE id = ?", Long.class, id)
                    .get(0);
        }
    }

    /** Arguments: what to do, how often, and the properties of the application. */
    public static void main(String[] arguments) {
        SpringApplication application = new SpringApplication(Shop.class, Jobs.class);
        try (ConfigurableApplicationContext context =
                application.run(Arrays.copyOfRange(arguments, 2, arguments.length))) {
            Accounts accounts = context.getBean(Accounts.class);
            TransactionTemplate caller = context.getBean(TransactionTemplate.class);
            int times = Integer.parseInt(arguments[1]);
            switch (arguments[0]) {
                case "transfer" -> {
                    System.out.println("ready");
                    readLine();
                    for (int i = 0; i < times; i++) {
                        accounts.transfer(1, 2);
                        caller.executeWithoutResult(status -> accounts.transfer(2, 3));
                    }
                }
                case "empty" -> {
                    try {
                        accounts.empty(1);
                    } catch (LeaseLostException e) {
                        System.out.println("failed: " + e);
                    }
                }
                default -> readLine();
            }
        }
        System.out.println("closed");
    }

    private static void readLine() {
        try {
            for (int read = System.in.read(); read >= 0 && read != '\n'; ) {
                read = System.in.read();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
