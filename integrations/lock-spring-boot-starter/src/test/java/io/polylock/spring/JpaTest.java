// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.spring.internal.support.OpenInView;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.LockModeType;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.PreUpdate;
import java.net.URL;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hibernate.annotations.DynamicUpdate;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Locked transactions with Hibernate, an entity manager that is open as in a web request, and the application's own transaction manager. */
class JpaTest {

    private static final String URL = "jdbc:h2:mem:JpaTest;DB_CLOSE_DELAY=-1";

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:JpaTest");

    private final EntityManagerFactory factory = CONTEXT.getBean(EntityManagerFactory.class);
    private final Bank bank = CONTEXT.getBean(Bank.class);
    private final JdbcTemplate otherProcess = new JdbcTemplate(new DriverManagerDataSource(URL));

    @AutoClose
    private final EntityManager entities = factory.createEntityManager();

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Bank.class)
    static class Setup {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory() {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(new DriverManagerDataSource(URL));
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Account.class.getName(), Card.class.getName()));
            factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "update"));
            return factory;
        }

        @Bean
        JdbcTransactionManager reports() {
            return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }

        @Bean
        @Primary
        JpaTransactionManager transactions(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Entity(name = "account")
    @DynamicUpdate
    static class Account {
        @Id
        long id;

        long balance;

        @ManyToOne
        @Nullable
        Account parent;

        @OneToMany(mappedBy = "parent", cascade = CascadeType.ALL, orphanRemoval = true)
        List<Account> children = new ArrayList<>();

        @OneToMany(cascade = CascadeType.ALL, orphanRemoval = true)
        @JoinColumn(name = "account_id")
        Set<Card> cards = new HashSet<>();

        @Nullable
        Instant changed;

        transient Runnable duringFlush = () -> {};

        @PreUpdate
        void flushing() {
            duringFlush.run();
        }
    }

    @Entity(name = "card")
    static class Card {
        @Id
        long id;

        long uses;

        @Override
        public boolean equals(Object other) {
            return other instanceof Card card && card.id == id && card.uses == uses;
        }

        @Override
        public int hashCode() {
            return Objects.hash(id, uses);
        }
    }

    static class Bank {
        @Locked(value = "partner", permits = "2")
        public void limited(Runnable work) {
            work.run();
        }

        @Locked("accounts")
        @Transactional
        public void close(List<Account> accounts) {
            accounts.clear();
        }

        @Locked("accounts")
        @Transactional
        public void run(Runnable work) {
            work.run();
        }
    }

    @BeforeEach
    void openInView() {
        otherProcess.update("DELETE FROM card");
        otherProcess.update("DELETE FROM account");
        otherProcess.update("INSERT INTO account (id, balance, parent_id) VALUES (1, 0, NULL), (2, 0, 1)");
        TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
    }

    @AfterEach
    void endRequest() {
        TransactionSynchronizationManager.unbindResource(factory);
    }

    private Account account(long id) {
        return entities.find(Account.class, id);
    }

    private List<Long> balances() {
        return otherProcess.queryForList("SELECT balance FROM account ORDER BY id", Long.class);
    }

    @Test
    void entitiesFromBeforeTheLockAreCurrentAndStillManaged() {
        Account before = account(1);
        assertThat(before.children).hasSize(1);
        otherProcess.update("INSERT INTO account (id, balance, parent_id) VALUES (3, 0, 1)");
        otherProcess.update("UPDATE account SET balance = 100");

        bank.run(() -> {
            before.balance++;
            account(1).children.forEach(child -> child.balance += 2);
        });

        assertThat(balances()).containsExactly(101L, 102L, 102L);
    }

    @Test
    void anEntityThatWasDeletedBeforeTheLockIsGone() {
        Account parent = account(1);
        assertThat(parent.children).hasSize(1);
        otherProcess.update("DELETE FROM account WHERE id = 2");
        otherProcess.update("UPDATE account SET balance = 100");

        bank.run(() -> {
            assertThat(account(2)).isNull();
            assertThat(parent.children).isEmpty();
            parent.balance++;
        });

        assertThat(balances()).containsExactly(101L);
    }

    @Test
    void theChildOfADeletedEntityStaysManaged() {
        Account child = account(1).children.get(0);
        otherProcess.update("UPDATE account SET balance = 100, parent_id = NULL");
        otherProcess.update("DELETE FROM account WHERE id = 1");

        bank.run(() -> child.balance++);

        assertThat(balances()).containsExactly(101L);
    }

    @Test
    void aSetFindsAnElementWhoseHashCodeHasChanged() {
        otherProcess.update("INSERT INTO card (id, uses, account_id) VALUES (1, 0, 1)");
        Set<Card> cards = account(1).cards;
        assertThat(cards).hasSize(1);
        otherProcess.update("UPDATE card SET uses = 1");

        bank.run(() -> cards.remove(cards.iterator().next()));

        assertThat(otherProcess.queryForList("SELECT id FROM card")).isEmpty();
    }

    @Test
    void aPendingChangeOfTheCallerIsKept() {
        account(1).children.get(0).balance = 7;

        bank.run(() -> account(1).balance++);

        assertThat(balances()).containsExactly(1L, 7L);
    }

    @Test
    void aPendingRemovalFromACollectionIsKept() {
        account(1).children.remove(0);

        bank.run(() -> account(1).balance++);

        assertThat(balances()).containsExactly(1L);
    }

    @Test
    void aCollectionThatTheMethodGetsStaysManaged() {
        bank.close(account(1).children);

        assertThat(balances()).containsExactly(0L);
    }

    @Test
    void aTimeThatTheDatabaseHasRoundedIsNotOutdated() {
        bank.run(() -> account(1).changed = Instant.ofEpochSecond(1, 123_456_789));
        account(2).balance = 7;

        bank.run(() -> account(1).balance++);

        assertThat(balances()).containsExactly(1L, 7L);
    }

    @Test
    void aPendingChangeOfAnOutdatedEntityIsRefused() {
        account(1).balance = 7;
        otherProcess.update("UPDATE account SET balance = 100 WHERE id = 1");

        assertThatExceptionOfType(OptimisticLockingFailureException.class)
                .isThrownBy(() -> bank.run(() -> account(1).balance++))
                .withMessageContaining("spring.jpa.open-in-view=false");
        assertThat(balances()).containsExactly(100L, 0L);
        assertThat(CONTEXT.getBean(LockManager.class).holder("accounts")).isEmpty();
    }

    private static void inTransaction(Runnable work) {
        new TransactionTemplate(CONTEXT.getBean(JpaTransactionManager.class)).executeWithoutResult(_ -> work.run());
    }

    private Account outdatedAccount() {
        Account account = account(1);
        otherProcess.update("UPDATE account SET balance = 100 WHERE id = 1");
        return account;
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void theEntitiesOfTheTransactionOfTheCallerAreMadeCurrent(CapturedOutput log) {
        inTransaction(() -> {
            Account account = outdatedAccount();
            account(2).balance = 7;
            bank.run(() -> account.balance++);
        });

        assertThat(balances()).containsExactly(101L, 7L);
        assertThat(log).doesNotContain("Bank.");
    }

    @Test
    void aRowOfWhichTheCallerHasWrittenOtherColumnsIsMadeCurrent() {
        inTransaction(() -> {
            Account account = outdatedAccount();
            account.changed = Instant.EPOCH;
            entities.flush();
            bank.run(() -> account.balance++);
        });

        assertThat(balances()).containsExactly(101L, 0L);
    }

    @Test
    void aRowThatTheCallerHasLockedAfterLoadingItIsMadeCurrent() {
        inTransaction(() -> {
            Account account = outdatedAccount();
            entities.lock(account, LockModeType.PESSIMISTIC_WRITE);
            bank.run(() -> {
                assertThat(entities.getLockMode(account)).isEqualTo(LockModeType.PESSIMISTIC_WRITE);
                account.balance++;
            });
        });

        assertThat(balances()).containsExactly(101L, 0L);
    }

    @Test
    void theEntitiesOfOpenInViewAreMadeCurrentInATransactionOfAnotherManager() {
        Account account = outdatedAccount();

        new TransactionTemplate(CONTEXT.getBean(JdbcTransactionManager.class))
                .executeWithoutResult(_ -> bank.run(() -> account.balance++));

        assertThat(balances()).containsExactly(101L, 0L);
    }

    @Test
    void aRefusedCallIsRefusedAgainAlthoughItsTransactionKeepsTheLock() {
        inTransaction(() -> {
            Account account = outdatedAccount();
            account.balance = 7;
            for (int attempt = 0; attempt < 2; attempt++) {
                assertThatExceptionOfType(OptimisticLockingFailureException.class)
                        .isThrownBy(() -> bank.run(() -> account.balance++))
                        .withMessageContaining("unsaved change");
            }
            account.balance = 0; // The caller gives up its change.
        });

        assertThat(balances()).containsExactly(100L, 0L);
    }

    @Test
    void aLockThatGuardsNoDataLeavesTheEntitiesAlone() {
        Account account = outdatedAccount();
        account.changed = Instant.EPOCH;
        List<Long> seen = new ArrayList<>();

        bank.limited(() -> seen.add(account.balance));
        inTransaction(() -> bank.limited(() -> seen.add(account.balance)));

        assertThat(seen).containsExactly(0L, 0L);
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aListenerThatMayReadTheEntitiesOfItsFinishedTransactionGetsAWarning(CapturedOutput log) {
        inTransaction(() -> {
            account(1);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    bank.run(() -> {});
                }
            });
        });

        assertThat(log).contains("Bank.run may read the old entities of a finished transaction");
    }

    @Test
    void aLeaseThatEndsDuringTheFlushRollsTheTransactionBack() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> bank.run(() -> {
                    account(1).balance++;
                    account(1).duringFlush = CurrentLease.get()::release;
                }));

        assertThat(balances()).containsExactly(0L, 0L);
    }

    @Test
    void onlyAnEntityManagerThatOutlastsItsTransactionsIsWatched() {
        bank.run(() -> assertThat(OpenInView.isActive()).isTrue());

        Object ofRequest = TransactionSynchronizationManager.unbindResource(factory);
        assertThat(OpenInView.isActive()).isFalse();
        bank.run(() -> assertThat(OpenInView.isActive()).isFalse());

        TransactionSynchronizationManager.bindResource(factory, ofRequest);
        assertThat(OpenInView.isActive()).isTrue();
    }
}
