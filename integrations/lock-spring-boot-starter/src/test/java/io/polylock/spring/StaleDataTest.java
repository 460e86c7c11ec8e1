// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Which calls the starter refuses for stale data. {@link StaleDataIT} checks that against real snapshots. */
@ExtendWith(OutputCaptureExtension.class)
class StaleDataTest {

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT = Application.start(
            Shop.class, "polylock.url=memory:StaleDataTest", "spring.datasource.generate-unique-name=true");

    private final Accounts accounts = CONTEXT.getBean(Accounts.class);

    @EnableAutoConfiguration
    @Import(Accounts.class)
    static class Shop {}

    interface Names {
        @Select("SELECT RANDOM_UUID()")
        String next();
    }

    static class Accounts {
        @Locked("accounts")
        @Transactional
        public void move(Runnable work) {
            work.run();
        }

        @Locked(value = "accounts", fenced = false)
        public void unfenced(Runnable work) {
            work.run();
        }

        @Locked(value = "partner", permits = "3")
        public void limited(Runnable work) {
            work.run();
        }

        @Locked(value = "partner", permits = "3")
        @Locked("accounts")
        public void limitedMove(Runnable work) {
            work.run();
        }

        @Locked("transfers")
        @Locked("accounts")
        @Transactional(isolation = Isolation.REPEATABLE_READ)
        public void transfer(Runnable work) {
            work.run();
        }
    }

    private static void inTransaction(Isolation isolation, Runnable work) {
        TransactionTemplate transaction = new TransactionTemplate(CONTEXT.getBean(PlatformTransactionManager.class));
        transaction.setIsolationLevel(isolation.value());
        transaction.executeWithoutResult(status -> work.run());
    }

    @Test
    void refusesEachCallUntilARemedyIsApplied(CapturedOutput log) {
        AtomicInteger runs = new AtomicInteger();
        Runnable move = () -> accounts.move(runs::incrementAndGet);
        for (int i = 0; i < 2; i++) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> inTransaction(Isolation.REPEATABLE_READ, move))
                    .withMessageContaining("Accounts.move");
        }
        assertThat(runs).hasValue(0);

        inTransaction(Isolation.READ_COMMITTED, move);
        accounts.transfer(move);

        assertThat(runs).hasValue(2);
        assertThat(log).doesNotContain("Accounts.");
    }

    @Test
    void aLockThatGuardsNoDataIsNeitherRefusedNorWarnedOf(CapturedOutput log) {
        AtomicInteger runs = new AtomicInteger();

        inTransaction(Isolation.REPEATABLE_READ, () -> {
            accounts.unfenced(runs::incrementAndGet);
            accounts.limited(runs::incrementAndGet);
        });

        assertThat(runs).hasValue(2);
        assertThat(log).doesNotContain("Accounts.");
    }

    @Test
    void oneLockThatGuardsDataIsEnoughForARefusal() {
        assertThatIllegalStateException()
                .isThrownBy(() -> inTransaction(Isolation.REPEATABLE_READ, () -> accounts.limitedMove(() -> {})))
                .withMessageContaining("Accounts.limitedMove");
    }

    @Test
    void anEarlierCallThatGuardsNoDataDoesNotExemptALaterOne() {
        inTransaction(Isolation.REPEATABLE_READ, () -> {
            accounts.unfenced(() -> {});

            assertThatIllegalStateException()
                    .isThrownBy(() -> accounts.move(() -> {}))
                    .withMessageContaining("Accounts.move");
        });
    }

    @Test
    void theRefusalOfAListenerNamesItsFinishedTransaction() {
        AtomicReference<Throwable> refusal = new AtomicReference<>();
        TransactionSynchronization listener = new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                refusal.set(catchThrowable(() -> accounts.limitedMove(() -> {})));
            }
        };

        inTransaction(
                Isolation.REPEATABLE_READ, () -> TransactionSynchronizationManager.registerSynchronization(listener));

        assertThat(refusal.get())
                .hasMessageContainingAll("a finished transaction", "REQUIRES_NEW")
                .hasMessageNotContaining("READ_COMMITTED");
    }

    @Test
    void clearsTheLocalCacheOfMyBatisWithoutAWarning(CapturedOutput log) throws Exception {
        SqlSessionFactoryBean factory = new SqlSessionFactoryBean();
        factory.setDataSource(CONTEXT.getBean(DataSource.class));
        SqlSessionTemplate sessions = new SqlSessionTemplate(factory.getObject());
        sessions.getConfiguration().addMapper(Names.class);
        Names names = sessions.getMapper(Names.class);
        inTransaction(Isolation.READ_COMMITTED, () -> {
            String cached = names.next();
            assertThat(names.next()).isEqualTo(cached);
            accounts.move(() -> assertThat(names.next()).isNotEqualTo(cached));
        });
        assertThat(log).doesNotContain("Accounts.");
    }
}
