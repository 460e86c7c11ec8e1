// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;
import static org.springframework.transaction.TransactionDefinition.ISOLATION_REPEATABLE_READ;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.ClaimRefusedException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A {@link FencedShop} with the fence, on a database with a counter of zero. */
final class RunningShop implements AutoCloseable {

    final ConfigurableApplicationContext context;
    final FencedShop.Methods methods;
    final Warnings log;
    final String url;
    final JdbcTemplate outside;
    final JdbcTemplate sql;

    RunningShop(String url, String... settings) {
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
        sql = new JdbcTemplate(
                context.getBean("first") instanceof JdbcTransactionManager manager
                        ? Objects.requireNonNull(manager.getDataSource())
                        : context.getBean(HikariDataSource.class));
        log = new Warnings();
    }

    void assertRowIsLocked() {
        assertThatExceptionOfType(DataAccessException.class)
                .isThrownBy(() -> outside.queryForList("SELECT token FROM polylock_fence FOR UPDATE NOWAIT"));
    }

    long read() {
        return Objects.requireNonNull(sql.queryForObject("SELECT n FROM tally", Long.class));
    }

    void increment() {
        sql.update("UPDATE tally SET n = ?", read() + 1);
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
