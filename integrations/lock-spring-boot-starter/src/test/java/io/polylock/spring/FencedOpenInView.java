// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.spring.RunningShop.onOtherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.jdbc.ClaimRefusedException;
import io.polylock.servers.testing.Eventually;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.orm.ObjectOptimisticLockingFailureException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The fence with an entity manager that outlasts its transactions. */
record FencedOpenInView(RunningShop shop) {

    /** The last holder has lost its lock, and commits while the claim waits for it. */
    void theEntitiesOfOpenInViewShowACommitForWhichTheClaimHasWaited() throws SQLException {
        behindTheLastHolder(Runnable::run, shop.methods::required);
        assertThat(shop.count()).isEqualTo(11);

        behindTheLastHolder(shop.methods::plain, change -> shop.transaction("first", change));
        assertThat(shop.count()).isEqualTo(22);
        assertThat(shop.log.messages())
                .anyMatch(message -> message.contains("loads entities before its first transaction"));
    }

    private void behindTheLastHolder(Consumer<Runnable> aroundAll, Consumer<Runnable> aroundChange)
            throws SQLException {
        shop.methods.required(() -> {});
        EntityManagerFactory entities = shop.context.getBean(EntityManagerFactory.class);
        try (EntityManager ofRequest = entities.createEntityManager();
                Connection ofLast = DriverManager.getConnection(shop.url)) {
            JdbcTemplate last = new JdbcTemplate(new SingleConnectionDataSource(ofLast, true));
            Stream.of("BEGIN", "UPDATE polylock_fence SET token = token", "UPDATE tally SET n = n + 10")
                    .forEach(last::execute);
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));

            String waiting = shop.isPostgres()
                    ? "SELECT 1 FROM pg_locks WHERE NOT granted"
                    : "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE '%ON DUPLICATE%' AND ID <> CONNECTION_ID()";
            new Thread(() -> {
                        Eventually.until(
                                Duration.ofSeconds(30),
                                () -> !shop.outside.queryForList(waiting).isEmpty());
                        last.execute("COMMIT");
                    })
                    .start();

            aroundAll.accept(() -> {
                FencedShop.Tally tally = ofRequest.find(FencedShop.Tally.class, 1L);
                aroundChange.accept(() -> {
                    tally.n++;
                    shop.assertRowIsLocked();
                });
            });
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
    }

    void entitiesFromUnderTheLockAreNotCompared() {
        EntityManagerFactory entities = shop.context.getBean(EntityManagerFactory.class);
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            shop.methods.plain(() -> {
                shop.transaction("first", () -> {
                    ofRequest.find(FencedShop.Tally.class, 1L);
                    shop.increment();
                });
                ofRequest.find(FencedShop.Tally.class, 1L).n = 100;
                shop.transaction("first", () -> {});
            });
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
        assertThat(shop.count()).isEqualTo(100);
    }

    /** The other writer has no lock, so only the version can refuse what the method has decided from the old row. */
    void aVersionFromUnderTheLockStillRefusesAnOutdatedWrite() {
        EntityManagerFactory entities = shop.context.getBean(EntityManagerFactory.class);
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            assertThatThrownBy(() -> shop.methods.plain(() -> {
                        Object tally = ofRequest.find(FencedShop.VersionedTally.class, 1L);
                        shop.outside.execute("UPDATE tally SET n = 7");
                        shop.transaction("first", () -> ofRequest.remove(tally));
                    }))
                    .isInstanceOf(ObjectOptimisticLockingFailureException.class);
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }

        assertThat(shop.count()).isEqualTo(7);
    }

    /** MySQL refuses the call. PostgreSQL has no snapshot by default. */
    void theSnapshotOfOpenInViewLosesNoUpdate() {
        EntityManagerFactory entities = shop.context.getBean(EntityManagerFactory.class);
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            ofRequest.createNativeQuery("SELECT n FROM tally").getSingleResult();
            onOtherThread(() -> shop.methods.required(shop::increment));
            shop.methods.required(shop::increment);
            assertThat(shop.count()).isEqualTo(2);
        } catch (ClaimRefusedException e) {
            assertThat(shop.url).doesNotStartWith("jdbc:postgresql");
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
    }
}
