// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static io.polylock.jdbc.ClaimRefusedException.Reason.OUTDATED_LEASE;
import static io.polylock.jdbc.ClaimRefusedException.Reason.STALE_SNAPSHOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatRuntimeException;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_READ_COMMITTED;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_REPEATABLE_READ;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.jdbc.ClaimRefusedException;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spring.internal.transaction.OpenTransaction;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** {@code polylock.fence} on each database, with JDBC and with JPA. */
class FenceTest {

    private static void noWork() {
        throw new AssertionError("the work has run");
    }

    @Test
    @Tag("gate")
    void onPostgreSql() throws SQLException {
        try (PostgresServer server = PostgresServer.start()) {
            check(server.url());
        }
    }

    @Test
    @Tag("mysql")
    void onMySql() throws SQLException {
        try (MySqlServer server = MySqlServer.start()) {
            check(server.url());
        }
    }

    private static void check(String url) throws SQLException {
        for (String access : List.of("jdbc=true", "jpa=true")) {
            try (Shop shop = new Shop(url, access)) {
                shop.aRefusalAtTheBeginRunsNoWorkAndLeavesTheCallerIntact();
                shop.aStaleSnapshotIsRefusedAndCannotCommit();
                shop.aBusyRowEndsTheWait();
                shop.innerTransactionsUseTheRowOfTheirCaller();
                shop.theCommitOfAnInnerTransactionOutlastsARollback();
                shop.anInnerTransactionRollsBackIfItsCallerHasLostTheRow();
                shop.sharedLeasesAndReadOnlyTransactionsClaimNothing();
                shop.callbacksClaimAgain();
                shop.anInnerTransactionSendsNothingOnTheConnectionOfItsCaller();
                assertThat(shop.log.messages()).isEmpty();
                shop.whatIsNotCoveredIsSaid();
            }
        }
        try (Shop shop = new Shop(url, "auto-commit=false")) {
            shop.aRollbackToASavepointLeavesNoCallWithoutItsRow();
            shop.aFailureAfterASavepointKeepsTheRowOfTheCaller();
            shop.theCommitOfAnInnerTransactionOutlastsARollback();
        }
        try (Shop shop = new Shop(url, "jpa=true")) {
            shop.theEntitiesOfOpenInViewShowACommitForWhichTheClaimHasWaited();
            shop.entitiesFromUnderTheLockAreNotCompared();
        }
        try (Shop shop = new Shop(url, "auto-commit=false", "jpa=true")) {
            shop.theSnapshotOfOpenInViewLosesNoUpdate();
        }
    }

    @Test
    void anotherProductRunsWithAWarning() {
        try (Shop shop = new Shop("jdbc:h2:mem:FenceTest;DB_CLOSE_DELAY=-1")) {
            shop.methods.required(shop::increment);
            shop.repeatableRead(() -> shop.methods.required(shop::increment));

            assertThat(shop.count()).isEqualTo(2);
            assertThat(shop.log.messages())
                    .satisfiesExactly(
                            fence -> assertThat(fence)
                                    .contains("Methods.required", "is not PostgreSQL, MySQL or MariaDB"),
                            snapshot -> assertThat(snapshot).contains("keeps the snapshot", "polylock.fence=true"));
        }
    }

    @Test
    void aRoutingDataSourceWithoutATargetLetsTheApplicationStart() {
        DataSource routing = new DriverManagerDataSource() {
            @Override
            public Connection getConnection() {
                throw new IllegalStateException("no tenant");
            }
        };
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(routing))
                .withPropertyValues(
                        "polylock.url=memory:FenceTest", "polylock.fence=true", "polylock.create-table=true")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aStoreWithoutTokensEndsTheStart() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(LockManager.class, () -> LockManager.of(withoutFeatures()))
                .withPropertyValues("polylock.fence=true")
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContaining("polylock.fence needs fencing tokens"));
    }

    private static LockBackend withoutFeatures() {
        ProxyFactory proxy = new ProxyFactory(LockBackend.class, (MethodInterceptor)
                call -> call.getMethod().getName().equals("feature") ? Optional.empty() : call.proceed());
        proxy.setTarget(LockBackend.open(BackendUrl.parse("memory:FenceTest")));
        return (LockBackend) proxy.getProxy();
    }

    private static void assertRefused(ClaimRefusedException.Reason reason, ThrowingCallable call) {
        assertThatExceptionOfType(ClaimRefusedException.class)
                .isThrownBy(call)
                .extracting(ClaimRefusedException::reason)
                .isEqualTo(reason);
    }

    private static final class Shop implements AutoCloseable {

        final ConfigurableApplicationContext context;
        final FencedShop.Methods methods;
        final Warnings log;
        private final String url;
        private final JdbcTemplate outside;
        private final JdbcTemplate sql;

        Shop(String url, String... settings) {
            this.url = url;
            outside = new JdbcTemplate(new DriverManagerDataSource(url));
            outside.execute("DROP TABLE IF EXISTS polylock_fence");
            outside.execute("DROP TABLE IF EXISTS tally");
            outside.execute("CREATE TABLE tally (id bigint PRIMARY KEY, n bigint)");
            outside.execute("INSERT INTO tally VALUES (1, 0)");
            context = Application.start(
                    FencedShop.class,
                    Stream.concat(
                                    Stream.of(
                                            "url=" + url,
                                            "polylock.url=memory:FenceTest",
                                            "polylock.wait-for=30s",
                                            "polylock.fence=true",
                                            "polylock.create-table=true"),
                                    Stream.of(settings))
                            .toArray(String[]::new));
            methods = context.getBean(FencedShop.Methods.class);
            sql = new JdbcTemplate(context.getBean(HikariDataSource.class));
            log = new Warnings();
        }

        void aRefusalAtTheBeginRunsNoWorkAndLeavesTheCallerIntact() {
            methods.required(this::increment);
            outside.update("UPDATE polylock_fence SET token = 9007199254740991");
            long before = count();

            assertRefused(OUTDATED_LEASE, () -> methods.required(FenceTest::noWork));
            methods.plain(() -> assertRefused(OUTDATED_LEASE, () -> transaction("first", FenceTest::noWork)));
            transaction("first", () -> {
                assertRefused(OUTDATED_LEASE, () -> methods.requiresNew(FenceTest::noWork));
                increment();
            });
            assertRefused(OUTDATED_LEASE, () -> transaction("second", () -> methods.required(FenceTest::noWork)));

            assertThat(count()).isEqualTo(before + 1);
            assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
            assertThat(OpenTransaction.all()).isEmpty();
            Eventually.until(
                    Duration.ofSeconds(30),
                    () -> context.getBean(HikariDataSource.class)
                                    .getHikariPoolMXBean()
                                    .getActiveConnections()
                            == 0);
            outside.update("DELETE FROM polylock_fence");
        }

        void aStaleSnapshotIsRefusedAndCannotCommit() {
            long before = count();
            assertRefused(
                    STALE_SNAPSHOT,
                    () -> repeatableRead(() -> {
                        read();
                        onOtherThread(() -> methods.required(this::increment));
                        assertRefused(STALE_SNAPSHOT, () -> methods.plain(FenceTest::noWork));
                    }));
            repeatableRead(() -> {
                read();
                methods.required(this::increment);
                methods.required(this::increment);
            });
            assertThat(count()).isEqualTo(before + 3);
        }

        void aBusyRowEndsTheWait() throws SQLException {
            try (Connection paused =
                            Objects.requireNonNull(outside.getDataSource()).getConnection();
                    var statement = paused.createStatement()) {
                paused.setAutoCommit(false);
                statement.execute("UPDATE polylock_fence SET token = token + 1");
                assertThatExceptionOfType(LockTimeoutException.class)
                        .isThrownBy(() -> methods.withoutWait(FenceTest::noWork))
                        .withMessageContaining("polylock_fence")
                        .satisfies(
                                timeout -> assertThat(timeout.getSuppressed()).isEmpty());
                paused.rollback();
            }
        }

        void innerTransactionsUseTheRowOfTheirCaller() {
            long before = count();
            methods.required(() -> {
                requiresNew(() -> requiresNew(this::increment));
                methods.requiresNew(this::increment);
                transaction("second", this::assertRowIsLocked);
            });
            transaction("second", () -> {
                methods.required(this::increment);
                assertRowIsLocked(); // The caller may have written under the lock too.
            });
            transaction("first", () -> {
                methods.required(this::assertRowIsLocked);
                requiresNew(() -> methods.required(this::increment));
            });
            assertThat(count()).isEqualTo(before + 4);
        }

        void theCommitOfAnInnerTransactionOutlastsARollback() {
            methods.required(this::increment);
            assertRefused(
                    STALE_SNAPSHOT,
                    () -> repeatableRead(() -> {
                        read();
                        onOtherThread(() -> assertThatExceptionOfType(ArithmeticException.class)
                                .isThrownBy(() -> methods.required(() -> {
                                    requiresNew(this::increment);
                                    throw new ArithmeticException();
                                })));
                        methods.required(FenceTest::noWork);
                    }));
        }

        /** The failed rollback of the caller would hide an assertion error of its work, so the work only records. */
        void anInnerTransactionRollsBackIfItsCallerHasLostTheRow() {
            long before = count();
            List<Optional<Throwable>> failures = new ArrayList<>();
            assertThatRuntimeException()
                    .isThrownBy(() -> methods.required(() -> {
                        Runnable endOfCaller = endOfSession();
                        failures.add(Optional.ofNullable(catchThrowable(() -> requiresNew(() -> {
                            increment();
                            endOfCaller.run();
                        }))));
                        failures.add(Optional.ofNullable(catchThrowable(() -> requiresNew(this::assertRowIsLocked))));
                    }));
            assertThat(failures.get(0)).containsInstanceOf(LockBackendException.class);
            assertThat(failures.get(1))
                    .as("a later transaction claims by itself")
                    .isEmpty();
            assertThat(count()).isEqualTo(before);
        }

        private Runnable endOfSession() {
            boolean isPostgres = url.startsWith("jdbc:postgresql");
            Long id = sql.queryForObject(isPostgres ? "SELECT pg_backend_pid()" : "SELECT CONNECTION_ID()", Long.class);
            return () ->
                    outside.execute((isPostgres ? "SELECT pg_terminate_backend(%d, 30000)" : "KILL %d").formatted(id));
        }

        void sharedLeasesAndReadOnlyTransactionsClaimNothing() {
            outside.update("DELETE FROM polylock_fence");
            methods.readOnly(this::read);
            methods.reader(this::increment);
            methods.permit(this::increment);
            assertThat(outside.queryForList("SELECT * FROM polylock_fence")).isEmpty();
        }

        void callbacksClaimAgain() {
            methods.required(this::increment);
            AtomicLong callbacks = new AtomicLong();
            Runnable register =
                    () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            requiresNew(Shop.this::assertRowIsLocked);
                            callbacks.incrementAndGet();
                        }
                    });
            methods.required(register);
            transaction("first", () -> methods.required(register));
            assertThatExceptionOfType(ArithmeticException.class)
                    .isThrownBy(() -> methods.required(() ->
                            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                                @Override
                                public int getOrder() {
                                    return 1;
                                }

                                @Override
                                public void beforeCommit(boolean readOnly) {
                                    throw new ArithmeticException();
                                }

                                @Override
                                public void afterCompletion(int status) {
                                    requiresNew(Shop.this::assertRowIsLocked);
                                    callbacks.incrementAndGet();
                                }
                            })));
            assertThat(callbacks).hasValue(3);
        }

        /** Connector/J refuses other statements while it streams a result. */
        void anInnerTransactionSendsNothingOnTheConnectionOfItsCaller() {
            long before = count();
            JdbcTemplate streaming = new JdbcTemplate(context.getBean(HikariDataSource.class));
            streaming.setFetchSize(url.startsWith("jdbc:mysql") ? Integer.MIN_VALUE : 1);
            methods.required(() -> streaming.query("SELECT 1 UNION SELECT 2", row -> {
                requiresNew(this::increment);
            }));
            assertThat(count()).isEqualTo(before + 2);
        }

        void aFailureAfterASavepointKeepsTheRowOfTheCaller() {
            long before = count();
            methods.required(() -> nestedWithRollback(() -> {
                assertThatExceptionOfType(DataAccessException.class).isThrownBy(() -> sql.execute("SELECT missing"));
                requiresNew(this::increment);
            }));
            assertThat(count()).isEqualTo(before + 1);

            assertRefused(
                    STALE_SNAPSHOT,
                    () -> repeatableRead(() -> {
                        read();
                        onOtherThread(() -> transaction(
                                "first",
                                () -> nestedWithRollback(() -> methods.required(() -> requiresNew(this::increment)))));
                        methods.required(FenceTest::noWork);
                    }));
        }

        private void nestedWithRollback(Runnable work) {
            TransactionTemplate nested = template("first");
            nested.setPropagationBehavior(PROPAGATION_NESTED);
            nested.executeWithoutResult(status -> {
                work.run();
                status.setRollbackOnly();
            });
        }

        void aRollbackToASavepointLeavesNoCallWithoutItsRow() {
            methods.required(this::increment);
            AtomicLong token = new AtomicLong();
            transaction("first", () -> {
                nestedWithRollback(() -> methods.required(this::increment));
                methods.required(
                        () -> token.set(CurrentLease.get().fencingToken().orElseThrow()));
            });
            assertThat(outside.queryForObject("SELECT token FROM polylock_fence", Long.class))
                    .isEqualTo(token.get());
        }

        /** The listener commits as the last holder, between the acquisition of the lock and the claim. */
        void theEntitiesOfOpenInViewShowACommitForWhichTheClaimHasWaited() {
            methods.required(() -> {});
            context.getBean("first", JpaTransactionManager.class).addListener(new TransactionExecutionListener() {
                @Override
                public void beforeBegin(TransactionExecution transaction) {
                    outside.update("UPDATE tally SET n = n + 10");
                }
            });
            EntityManagerFactory entities = context.getBean(EntityManagerFactory.class);
            try (EntityManager ofRequest = entities.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
                FencedShop.Tally tally = ofRequest.find(FencedShop.Tally.class, 1L);
                methods.required(() -> {
                    tally.n++;
                    assertRowIsLocked();
                });
            } finally {
                TransactionSynchronizationManager.unbindResource(entities);
            }
            assertThat(count()).isEqualTo(11);
        }

        void entitiesFromUnderTheLockAreNotCompared() {
            EntityManagerFactory entities = context.getBean(EntityManagerFactory.class);
            try (EntityManager ofRequest = entities.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
                methods.plain(() -> {
                    transaction("first", () -> {
                        ofRequest.find(FencedShop.Tally.class, 1L);
                        increment();
                    });
                    ofRequest.find(FencedShop.Tally.class, 1L).n = 100;
                    transaction("first", () -> {});
                });
            } finally {
                TransactionSynchronizationManager.unbindResource(entities);
            }
            assertThat(count()).isEqualTo(100);
        }

        /** MySQL refuses the call. PostgreSQL has no snapshot by default. */
        void theSnapshotOfOpenInViewLosesNoUpdate() {
            EntityManagerFactory entities = context.getBean(EntityManagerFactory.class);
            try (EntityManager ofRequest = entities.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
                ofRequest.createNativeQuery("SELECT n FROM tally").getSingleResult();
                onOtherThread(() -> methods.required(this::increment));
                methods.required(this::increment);
                assertThat(count()).isEqualTo(2);
            } catch (ClaimRefusedException e) {
                assertThat(url).doesNotStartWith("jdbc:postgresql");
            } finally {
                TransactionSynchronizationManager.unbindResource(entities);
            }
        }

        void whatIsNotCoveredIsSaid() {
            methods.plain(this::increment);
            methods.plain(() -> {
                TransactionTemplate readOnly = template("first");
                readOnly.setReadOnly(true);
                readOnly.executeWithoutResult(status -> read());
                transaction("first", this::increment);
            });
            TransactionTemplate readingCaller = template("first");
            readingCaller.setReadOnly(true);
            readingCaller.setIsolationLevel(ISOLATION_READ_COMMITTED);
            readingCaller.executeWithoutResult(status -> methods.required(() -> requiresNew(this::increment)));
            transaction(
                    "second",
                    () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            methods.plain(() -> {});
                        }
                    }));
            assertThat(methods.reactive().block()).isEqualTo("result");
            assertThat(log.messages())
                    .filteredOn(message -> message.contains("is not covered"))
                    .satisfiesExactly(
                            outside ->
                                    assertThat(outside).contains("without a JDBC or JPA transaction", "@Transactional"),
                            apart -> assertThat(apart).contains("reads in one transaction and writes in another"),
                            joined -> assertThat(joined).contains("Methods.required", "reads in one transaction"),
                            listener -> assertThat(listener).contains("has finished", "REQUIRES_NEW"),
                            reactive -> assertThat(reactive).contains("R2DBC"));

            outside.execute("DROP TABLE polylock_fence");
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(() -> methods.required(FenceTest::noWork))
                    .withMessageContaining("polylock.create-table=true");
        }

        private void assertRowIsLocked() {
            assertThatExceptionOfType(DataAccessException.class)
                    .isThrownBy(() -> outside.queryForList("SELECT token FROM polylock_fence FOR UPDATE NOWAIT"));
        }

        private long read() {
            return Objects.requireNonNull(sql.queryForObject("SELECT n FROM tally", Long.class));
        }

        void increment() {
            sql.update("UPDATE tally SET n = ?", read() + 1);
        }

        long count() {
            return Objects.requireNonNull(outside.queryForObject("SELECT n FROM tally", Long.class));
        }

        private TransactionTemplate template(String manager) {
            return new TransactionTemplate(context.getBean(manager, PlatformTransactionManager.class));
        }

        private void transaction(String manager, Runnable work) {
            template(manager).executeWithoutResult(status -> work.run());
        }

        private void requiresNew(Runnable work) {
            TransactionTemplate own = template("first");
            own.setPropagationBehavior(PROPAGATION_REQUIRES_NEW);
            own.executeWithoutResult(status -> work.run());
        }

        void repeatableRead(Runnable work) {
            TransactionTemplate snapshot = template("first");
            snapshot.setIsolationLevel(ISOLATION_REPEATABLE_READ);
            snapshot.executeWithoutResult(status -> work.run());
        }

        private static void onOtherThread(Runnable work) {
            CompletableFuture.runAsync(work, task -> new Thread(task).start()).join();
        }

        @Override
        public void close() {
            log.close();
            context.close();
        }
    }
}
