// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import java.util.Objects;
import org.apache.kafka.clients.producer.MockProducer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.kafka.mock.MockProducerFactory;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Locked methods within the transaction of a listener container. The producer is Kafka's own stand-in, because nothing is sent. */
class KafkaBatchTest {

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:KafkaBatchTest");

    private final Stock stock = CONTEXT.getBean(Stock.class);
    private final TransactionTemplate batch = new TransactionTemplate(CONTEXT.getBean(KafkaTransactionManager.class));
    private final TransactionTemplate database = new TransactionTemplate(CONTEXT.getBean(JdbcTransactionManager.class));

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Stock.class)
    static class Setup {

        @Bean
        @Primary
        JdbcTransactionManager database() {
            return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }

        @Bean
        KafkaTransactionManager<String, String> kafka() {
            return new KafkaTransactionManager<>(new MockProducerFactory<String, String>(
                    (transactional, id) -> {
                        MockProducer<String, String> producer = new MockProducer<>();
                        producer.initTransactions();
                        return producer;
                    },
                    "shop-"));
        }
    }

    static class Stock {

        @Locked("stock")
        @Transactional
        public void sell() {}

        @Locked(value = "stock", releaseAfter = ReleaseAfter.OWN_TRANSACTION)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void sellAndRelease() {}

        @Locked("stock")
        public void run(Runnable work) {
            work.run();
        }
    }

    @Test
    void theBatchDoesNotKeepTheLockOfACommittedTransaction() {
        assertThat(isFreeAfter(stock::sell)).isTrue();
        assertThat(isFreeAfter(stock::sellAndRelease)).isTrue();
        assertThat(isFreeAfter(() -> stock.run(() -> database.executeWithoutResult(inner -> {}))))
                .isTrue();
        assertThat(isFreeAfter(() -> database.executeWithoutResult(outer -> stock.sell())))
                .isTrue();
    }

    @Test
    void theBatchKeepsTheLockOfAMethodThatHasNoOtherTransaction() {
        assertThat(isFreeAfter(() -> stock.run(() -> {}))).isFalse();
        assertThat(isFreeAfter(() -> {})).isTrue();
    }

    private boolean isFreeAfter(Runnable record) {
        return Objects.requireNonNull(batch.execute(status -> {
            record.run();
            return Application.isFree(CONTEXT.getBean(LockManager.class), "stock");
        }));
    }
}
