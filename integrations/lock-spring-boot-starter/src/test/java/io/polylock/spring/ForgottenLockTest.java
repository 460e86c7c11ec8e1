// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A writing transaction asks the store before its commit. The TTL is so long that the manager sends no renewal of its own. */
class ForgottenLockTest {

    private static final MemoryStore STORE = MemoryStore.on(LockClock.system());
    /** The number of locks in each request for a renewal. */
    private static final List<Integer> RENEWALS = new CopyOnWriteArrayList<>();

    private static final DriverManagerDataSource DATABASE =
            new DriverManagerDataSource("jdbc:h2:mem:ForgottenLockTest;DB_CLOSE_DELAY=-1");

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT = Application.start(Setup.class, "polylock.ttl=1h");

    private final Orders orders = CONTEXT.getBean(Orders.class);
    private final JdbcTemplate sql = new JdbcTemplate(DATABASE);
    private final TransactionTemplate transaction =
            new TransactionTemplate(CONTEXT.getBean(JdbcTransactionManager.class));

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Orders.class)
    static class Setup {
        @Bean
        LockManager locks(ManagerOptions options) {
            return LockManager.of(new CountedRenewals(MemoryLockBackend.of(STORE)), options);
        }

        @Bean
        JdbcTransactionManager transactions() {
            return new JdbcTransactionManager(DATABASE);
        }
    }

    private record CountedRenewals(LockBackend real) implements LockBackend, BatchRenewal {
        @Override
        public Acquisition tryAcquire(LockRequest request) {
            return real.tryAcquire(request);
        }

        @Override
        public Ownership renew(LockRequest request) {
            RENEWALS.add(1);
            return real.renew(request);
        }

        @Override
        public List<RenewResult> renewAll(List<LockRequest> requests) {
            RENEWALS.add(requests.size());
            return real.feature(BatchRenewal.class).orElseThrow().renewAll(requests);
        }

        @Override
        public Ownership release(LockRequest request) {
            return real.release(request);
        }

        @Override
        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
            return type == BatchRenewal.class ? Optional.of(type.cast(this)) : real.feature(type);
        }

        @Override
        public void close() {
            real.close();
        }
    }

    static class Orders {
        @Locked(value = "orders", key = "#id")
        @Transactional
        public void place(int id, Runnable afterWrite) {
            new JdbcTemplate(DATABASE).update("INSERT INTO orders VALUES (?)", id);
            afterWrite.run();
        }

        @Locked("report")
        @Transactional(readOnly = true)
        public void report() {}

        @Locked(value = "partner", fenced = false)
        @Transactional
        public void askPartner() {}
    }

    @BeforeEach
    void reset() {
        STORE.setNetwork(MemoryStore.Network.UP);
        RENEWALS.clear();
        sql.execute("DROP TABLE IF EXISTS orders");
        sql.execute("CREATE TABLE orders (id int)");
    }

    private List<Integer> stored() {
        return sql.queryForList("SELECT id FROM orders", Integer.class);
    }

    @Test
    void aTransactionIsRolledBackIfTheStoreHasForgottenItsLock() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> orders.place(1, () -> STORE.evict("orders/1")))
                .extracting(LeaseLostException::lossCause)
                .isEqualTo(LossCause.REVOKED);

        assertThat(stored()).isEmpty();
    }

    @Test
    void theTransactionOfTheCallerIsRolledBackForTheLockOfAnEarlierCall() {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(_ -> {
                    orders.place(1, () -> {});
                    orders.place(2, () -> {});
                    STORE.evict("orders/1");
                }))
                .withMessageContaining("orders/1");

        assertThat(stored()).isEmpty();
    }

    @Test
    void anInnerTransactionIsRolledBackForALockThatTheOuterOneKeeps() {
        TransactionTemplate inner = new TransactionTemplate(CONTEXT.getBean(JdbcTransactionManager.class));
        inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> transaction.executeWithoutResult(_ -> {
                    orders.place(1, () -> {});
                    inner.executeWithoutResult(_ -> orders.place(1, () -> STORE.evict("orders/1")));
                }));

        assertThat(stored()).isEmpty();
    }

    @Test
    void manyLocksShareOneRequest() {
        transaction.executeWithoutResult(_ -> IntStream.range(0, 50).forEach(id -> orders.place(id, () -> {})));

        assertThat(RENEWALS).containsExactly(50);
        assertThat(stored()).hasSize(50);
    }

    @Test
    void theValidityDecidesIfTheStoreDoesNotAnswer() {
        orders.place(1, () -> {
            STORE.setNetwork(MemoryStore.Network.LOSES_REQUESTS);
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                    STORE.setNetwork(MemoryStore.Network.UP);
                }
            });
        });

        assertThat(RENEWALS).containsExactly(1);
        assertThat(stored()).containsExactly(1);
    }

    @Test
    void onlyTheCommitOfAWriteUnderALockThatGuardsDataAsksTheStore() {
        orders.report();
        orders.askPartner();
        transaction.executeWithoutResult(status -> orders.place(1, status::setRollbackOnly));
        assertThat(RENEWALS).isEmpty();

        orders.place(2, () -> {});

        assertThat(RENEWALS).containsExactly(1);
    }
}
