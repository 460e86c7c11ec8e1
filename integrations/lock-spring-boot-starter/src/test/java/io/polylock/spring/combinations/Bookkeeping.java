// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import io.polylock.spring.PolylockAutoConfiguration;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application that is correct without the fence. Its callers run at the same time, and can use up its pool. */
final class Bookkeeping implements AutoCloseable {

    static final int CALLERS = 3;

    /** What precedes the locked method. */
    enum Before {
        NOTHING,
        OPEN_IN_VIEW,
        EMPTY_TRANSACTION,
        TRANSACTION_WITH_A_WRITE
    }

    /** What keeps the callers from reading the same balance. */
    enum Guard {
        THE_LOCK,
        /** Each caller has a lock of its own. */
        A_ROW_LOCK
    }

    enum Ending {
        COMMIT,
        ROLLBACK_AND_RETRY,
        /** The first attempt commits an inner transaction before its rollback. */
        AUDIT_AND_RETRY,
        LOST_ANSWER
    }

    record Scenario(Declaration declaration, Before before, Guard guard, Ending ending) {}

    record Observed(long balance, long audits, List<String> exceptions, int connections, Set<String> warnings) {}

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Setup {

        /** Each caller has a transaction of its own and one of the method, and the one whose turn it is has a third. */
        @Bean
        ObservedPool pool(Environment settings) {
            return new ObservedPool(settings.getRequiredProperty("url"), 2 * CALLERS + 1);
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entities(ObservedPool pool) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(pool.dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(BlockingCombinationsTest.Entry.class.getName()));
            return factory;
        }

        @Bean
        PlatformTransactionManager transactions(
                Environment settings, ObservedPool pool, EntityManagerFactory entities) {
            return settings.containsProperty("jpa")
                    ? new JpaTransactionManager(entities)
                    : new JdbcTransactionManager(pool.dataSource);
        }
    }

    private final Judge judge;
    private final ObservedPool pool;
    private final JdbcTemplate sql;
    private final Map<Declaration, Declaration.Service> services = new ConcurrentHashMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Bookkeeping(String... properties) {
        judge = new Judge(Setup.class, properties);
        pool = judge.context().getBean(ObservedPool.class);
        sql = new JdbcTemplate(pool.dataSource);
        for (String table : List.of("entry", "balance", "audit", "request")) {
            sql.execute("CREATE TABLE IF NOT EXISTS " + table + " (id bigint)");
        }
        for (String table : List.of("entry", "balance")) {
            sql.update("DELETE FROM " + table);
            sql.update("INSERT INTO " + table + " VALUES (1)");
        }
    }

    Observed run(Scenario scenario) {
        sql.update("UPDATE balance SET id = 0");
        sql.update("DELETE FROM audit");
        pool.mostOfAThread.set(0);
        judge.forgetWarnings();
        Phaser together = new Phaser(CALLERS);
        List<CompletableFuture<List<String>>> callers = IntStream.range(0, CALLERS)
                .mapToObj(caller -> CompletableFuture.supplyAsync(() -> attempts(scenario, caller, together), threads))
                .toList();
        List<String> exceptions =
                callers.stream().flatMap(each -> each.join().stream()).sorted().toList();
        Set<String> warnings = judge.warningsWith("").stream()
                .map(text -> text.replaceFirst(".*?\\.blocking ", ""))
                .collect(Collectors.toSet());
        return new Observed(
                number("SELECT id FROM balance"),
                number("SELECT count(*) FROM audit"),
                exceptions,
                pool.mostOfAThread.get(),
                warnings);
    }

    private List<String> attempts(Scenario scenario, int caller, Phaser together) {
        Declaration.Service service =
                services.computeIfAbsent(scenario.declaration(), first -> first.beanIn(judge.context()));
        List<String> exceptions = new ArrayList<>();
        boolean retries = scenario.ending() == Ending.ROLLBACK_AND_RETRY || scenario.ending() == Ending.AUDIT_AND_RETRY;
        for (Ending ending : retries ? List.of(scenario.ending(), Ending.COMMIT) : List.of(scenario.ending())) {
            together.arriveAndAwaitAdvance();
            try {
                after(
                        scenario.before(),
                        () -> service.blocking(scenario.guard() == Guard.THE_LOCK ? 0 : caller, () -> {
                            transaction(Propagation.REQUIRED, () -> book(scenario.guard(), ending));
                            return "booked";
                        }));
            } catch (RuntimeException e) {
                exceptions.add(e.getClass().getSimpleName());
            }
        }
        return exceptions;
    }

    private void after(Before before, Runnable call) {
        switch (before) {
            case NOTHING -> call.run();
            case OPEN_IN_VIEW -> inView(call);
            case EMPTY_TRANSACTION -> transaction(Propagation.REQUIRED, call);
            case TRANSACTION_WITH_A_WRITE ->
                transaction(Propagation.REQUIRED, () -> {
                    sql.update("INSERT INTO request VALUES (0)");
                    call.run();
                });
        }
    }

    private void inView(Runnable call) {
        EntityManagerFactory entities = judge.context().getBean(EntityManagerFactory.class);
        try (EntityManager ofRequest = entities.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
            ofRequest.find(BlockingCombinationsTest.Entry.class, 1L);
            call.run();
        } finally {
            TransactionSynchronizationManager.unbindResource(entities);
        }
    }

    private void book(Guard guard, Ending ending) {
        if (guard == Guard.A_ROW_LOCK) {
            sql.queryForList("SELECT id FROM entry FOR UPDATE");
        }
        sql.update("UPDATE balance SET id = ?", number("SELECT id FROM balance") + 1);
        if (ending == Ending.AUDIT_AND_RETRY) {
            transaction(Propagation.REQUIRES_NEW, () -> sql.update("INSERT INTO audit VALUES (0)"));
        }
        if (ending == Ending.LOST_ANSWER) {
            pool.losingNextAnswer.add(Thread.currentThread());
        } else if (ending != Ending.COMMIT) {
            throw new ArithmeticException();
        }
    }

    private void transaction(Propagation propagation, Runnable work) {
        new TransactionTemplate(
                        judge.context().getBean(PlatformTransactionManager.class),
                        new DefaultTransactionDefinition(propagation.value()))
                .executeWithoutResult(status -> work.run());
    }

    private long number(String query) {
        return Objects.requireNonNull(sql.queryForObject(query, Long.class));
    }

    @Override
    public void close() {
        threads.shutdownNow();
        judge.close();
    }
}
