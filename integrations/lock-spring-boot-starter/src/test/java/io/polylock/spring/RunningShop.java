// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_READ_COMMITTED;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_REPEATABLE_READ;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.ClaimRefusedException;
import io.polylock.jdbc.Fence;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A {@link FencedShop} with the fence, on a database with a counter of zero. */
final class RunningShop implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofSeconds(60);

    final ConfigurableApplicationContext context;
    final FencedShop.Methods methods;
    final Warnings log;
    final String url;
    final DriverManagerDataSource database;
    final JdbcTemplate outside;
    final JdbcTemplate sql;

    /** With a router or with tenants, only the {@link Tenant} has the counter, and this thread works for it. */
    RunningShop(String url, String... settings) {
        this.url = url;
        database = new DriverManagerDataSource(url);
        outside = new JdbcTemplate(database);
        dropTables();
        boolean hasTenant = Stream.of(settings).anyMatch(each -> each.matches("tenants=.*|source=.*router"));
        if (hasTenant) {
            selectTenant();
            dropTables();
            Fence.of(database).createTable();
        }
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
        sql = new JdbcTemplate(
                context.getBean("first") instanceof JdbcTransactionManager manager
                        ? Objects.requireNonNull(manager.getDataSource())
                        : context.getBean(HikariDataSource.class));
        log = new Warnings();
        if (hasTenant) {
            Tenant.CURRENT.set(Tenant.NORTH);
        }
    }

    private void dropTables() {
        outside.execute("DROP TABLE IF EXISTS polylock_fence");
        outside.execute("DROP TABLE IF EXISTS tally");
    }

    private void selectTenant() {
        if (isPostgres()) {
            database.setSchema(Tenant.NORTH);
        } else {
            database.setCatalog(Tenant.NORTH);
        }
    }

    List<Long> claimedTokens() {
        return outside.query("SELECT token FROM polylock_fence", (row, _) -> row.getLong(1));
    }

    /** Runs a request with open-in-view. */
    void inView(Consumer<EntityManager> request) {
        EntityManagerFactory entities = context.getBean(EntityManagerFactory.class);
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            request.accept(ofRequest);
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
    }

    long read() {
        return Objects.requireNonNull(sql.queryForObject("SELECT n FROM tally", Long.class));
    }

    void increment() {
        write(read() + 1);
    }

    void write(long count) {
        sql.update("UPDATE tally SET n = ?", count);
    }

    long count() {
        return Objects.requireNonNull(outside.queryForObject("SELECT n FROM tally", Long.class));
    }

    TransactionTemplate template(String manager) {
        return new TransactionTemplate(context.getBean(manager, PlatformTransactionManager.class));
    }

    void transaction(String manager, Runnable work) {
        template(manager).executeWithoutResult(status -> work.run());
    }

    /** A caller with this isolation level may lock after its first statement. */
    void readCommitted(String manager, Runnable work) {
        TransactionTemplate current = template(manager);
        current.setIsolationLevel(ISOLATION_READ_COMMITTED);
        current.executeWithoutResult(status -> work.run());
    }

    void readOnly(Runnable work) {
        TransactionTemplate reading = template("first");
        reading.setReadOnly(true);
        reading.setIsolationLevel(ISOLATION_READ_COMMITTED);
        reading.executeWithoutResult(status -> work.run());
    }

    void requiresNew(Runnable work) {
        TransactionTemplate own = template("first");
        own.setPropagationBehavior(PROPAGATION_REQUIRES_NEW);
        own.executeWithoutResult(status -> work.run());
    }

    void repeatableRead(Runnable work) {
        TransactionTemplate snapshot = template("first");
        snapshot.setIsolationLevel(ISOLATION_REPEATABLE_READ);
        snapshot.executeWithoutResult(status -> work.run());
    }

    static void onOtherThread(Runnable work) {
        inBackground(work).join();
    }

    static CompletableFuture<Void> inBackground(Runnable work) {
        return CompletableFuture.runAsync(work, task -> new Thread(task).start());
    }

    @Override
    public void close() {
        Tenant.CURRENT.remove();
        log.close();
        context.close();
    }

    static void noWork() {
        fail("the work has run");
    }

    static void assertRefused(ThrowingCallable call) {
        assertThatExceptionOfType(ClaimRefusedException.class).isThrownBy(call);
    }

    boolean isPostgres() {
        return url.startsWith("jdbc:postgresql");
    }
}
