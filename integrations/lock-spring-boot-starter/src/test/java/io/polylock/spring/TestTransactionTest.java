// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A test of an application, around which Spring's test framework puts a transaction with a snapshot. */
@SpringJUnitConfig(TestTransactionTest.Setup.class)
@TestPropertySource(properties = {"polylock.url=memory:TestTransactionTest", Application.PATIENT_REQUESTS})
@Transactional(isolation = Isolation.REPEATABLE_READ)
@DirtiesContext
class TestTransactionTest {

    private final Orders orders;
    private final TransactionTemplate transaction;

    @Autowired
    TestTransactionTest(ApplicationContext context) {
        orders = context.getBean(Orders.class);
        transaction = new TransactionTemplate(context.getBean(JdbcTransactionManager.class));
    }

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Orders.class)
    static class Setup {
        @Bean
        JdbcTransactionManager transactions() {
            return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }
    }

    static class Orders {
        @Locked("orders")
        @Transactional
        public String place() {
            return CurrentLease.get().lockName();
        }
    }

    @Test
    void theTransactionOfTheTestIsExempt() {
        assertThat(orders.place()).isEqualTo("orders");
    }

    @Test
    void aTransactionThatTheApplicationBeginsIsNotExempt() {
        transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
        transaction.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);

        assertThatIllegalStateException()
                .isThrownBy(() -> transaction.executeWithoutResult(_ -> orders.place()))
                .withMessageContaining("keeps the snapshot");
    }
}
