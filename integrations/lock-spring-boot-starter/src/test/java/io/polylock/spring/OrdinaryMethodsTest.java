// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import jakarta.persistence.Access;
import jakarta.persistence.AccessType;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.data.domain.PageImpl;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** Plain methods, which must work without a warning. */
class OrdinaryMethodsTest {

    private static final AtomicLong IDS = new AtomicLong();
    private static final AtomicLong READS = new AtomicLong();

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:OrdinaryMethodsTest");

    private final Shop shop = CONTEXT.getBean(Shop.class);
    private final EntityManager entities =
            SharedEntityManagerCreator.createSharedEntityManager(CONTEXT.getBean(EntityManagerFactory.class));
    private final TransactionTemplate transaction =
            new TransactionTemplate(CONTEXT.getBean(JpaTransactionManager.class));

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Shop.class)
    static class Setup {

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory() {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:OrdinaryMethodsTest;DB_CLOSE_DELAY=-1"));
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Article.class.getName()));
            factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "update"));
            return factory;
        }

        @Bean
        JpaTransactionManager transactions(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Entity(name = "article")
    static class Article {
        @Id
        long id = IDS.incrementAndGet();

        private int stock;

        @Access(AccessType.PROPERTY)
        public int getStock() {
            READS.incrementAndGet();
            return stock;
        }

        public void setStock(int stock) {
            this.stock = stock;
        }
    }

    record Saved(long id) {}

    static class Shop {

        @Locked("shop")
        public Object locked(Supplier<?> work) {
            return work.get();
        }

        @Locked("shop")
        @Transactional
        public Object inTransaction(Supplier<?> work) {
            return work.get();
        }

        @Locked("shop")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public Object inNewTransaction(Supplier<?> work) {
            return work.get();
        }

        @TransactionalEventListener
        @Locked(value = "index", key = "#event.id()")
        public void index(Saved event) {}
    }

    @TestFactory
    Stream<DynamicTest> methods() {
        return Stream.of(
                quiet("without a transaction", () -> shop.locked(() -> "done")),
                quiet("with a transaction", () -> shop.inTransaction(this::save)),
                quiet("around a transaction", () -> shop.locked(() -> transaction.execute(status -> save()))),
                quiet(
                        "in the transaction of the caller",
                        () -> transaction.execute(status -> shop.inTransaction(this::save))),
                quiet("in a new transaction", () -> transaction.execute(status -> shop.inNewTransaction(this::save))),
                quiet("nested", () -> shop.inTransaction(() -> shop.inTransaction(this::save))),
                quiet("returning a page", () -> shop.inTransaction(() -> new PageImpl<>(List.of(save())))),
                quiet(
                        "returning a response",
                        () -> shop.inTransaction(() -> ResponseEntity.ok(Map.of("a", Optional.of(save()))))),
                quiet("returning a future", () -> shop.locked(() -> CompletableFuture.completedStage("done"))));
    }

    @Test
    void theListenersOfAnImportDoNotCompareEveryEntity() {
        int articles = 200;
        READS.set(0);

        transaction.executeWithoutResult(status -> IntStream.range(0, articles).forEach(each -> save()));

        assertThat(READS.get()).isLessThanOrEqualTo(10L * articles);
    }

    private Saved save() {
        Article article = new Article();
        entities.persist(article);
        CONTEXT.publishEvent(new Saved(article.id));
        return new Saved(article.id);
    }

    private static DynamicTest quiet(String name, Runnable call) {
        return DynamicTest.dynamicTest(name, () -> {
            try (Warnings warnings = new Warnings()) {
                call.run();

                assertThat(warnings.messages()).isEmpty();
                assertThat(Application.isFree(CONTEXT.getBean(LockManager.class), "shop"))
                        .isTrue();
            }
        });
    }
}
