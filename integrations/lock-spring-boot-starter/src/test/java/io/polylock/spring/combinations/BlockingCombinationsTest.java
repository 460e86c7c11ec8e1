// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import io.polylock.spring.CurrentLease;
import io.polylock.spring.PolylockAutoConfiguration;
import io.polylock.spring.ReleaseAfter;
import io.polylock.spring.combinations.Caller.Manager;
import io.polylock.spring.combinations.Caller.Phase;
import io.polylock.spring.combinations.Declaration.Service;
import io.polylock.spring.combinations.Judge.Demand;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.PersistenceException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Blocking methods on JDBC and JPA, with each declaration, caller, kind of write, kind of result and end. */
class BlockingCombinationsTest {

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Databases {
        @Bean
        RecordingJdbc first(Judge.Journals journals, Environment settings) {
            return new RecordingJdbc(journals, settings.getProperty("first", "jdbc:h2:mem:" + UUID.randomUUID()));
        }

        @Bean
        RecordingJdbc second(Judge.Journals journals, Environment settings) {
            return new RecordingJdbc(journals, settings.getProperty("second", "jdbc:h2:mem:" + UUID.randomUUID()));
        }

        @Bean("SECOND")
        JdbcTransactionManager secondManager(RecordingJdbc second) {
            return new JdbcTransactionManager(second.dataSource);
        }

        /** As the managers of Kafka and JMS. */
        @Bean("WITHOUT_SYNCHRONIZATION")
        JdbcTransactionManager silentManager(RecordingJdbc second) {
            JdbcTransactionManager manager = new JdbcTransactionManager(second.dataSource);
            manager.setTransactionSynchronization(JdbcTransactionManager.SYNCHRONIZATION_NEVER);
            return manager;
        }
    }

    @Import(Databases.class)
    static class Jdbc {
        @Bean("FIRST")
        @Primary
        JdbcTransactionManager firstManager(RecordingJdbc first) {
            return new JdbcTransactionManager(first.dataSource);
        }

        @Bean
        Runnable write(RecordingJdbc first) {
            return insertInto(first);
        }
    }

    @Import(Databases.class)
    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entities(RecordingJdbc first) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(first.dataSource);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Entry.class.getName()));
            return factory;
        }

        @Bean("FIRST")
        @Primary
        JpaTransactionManager firstManager(EntityManagerFactory entities) {
            return new JpaTransactionManager(entities);
        }

        /** JPA writes at the commit. It needs a transaction, so code without one uses JDBC. */
        @Bean
        Runnable write(EntityManagerFactory entities, RecordingJdbc first) {
            EntityManager shared = SharedEntityManagerCreator.createSharedEntityManager(entities);
            Runnable jdbc = insertInto(first);
            return () -> {
                try {
                    shared.persist(new Entry());
                } catch (PersistenceException noTransaction) {
                    jdbc.run();
                }
            };
        }
    }

    @Entity(name = "entry")
    static class Entry {
        private static final AtomicLong IDS = new AtomicLong();

        @Id
        long id = IDS.incrementAndGet();
    }

    private static Runnable insertInto(RecordingJdbc database) {
        JdbcTemplate sql = new JdbcTemplate(database.dataSource);
        return () -> sql.update("INSERT INTO entry VALUES (0)");
    }

    enum Writes {
        BOTH_DATABASES,
        /** The same in an entity manager that outlasts the call, and whose next transaction writes what is left in it. */
        OPEN_IN_VIEW,
        /** In each phase of a synchronization, as caches, queues and event listeners do. */
        CALLBACKS
    }

    enum End {
        RETURN,
        EXCEPTION,
        CANCELLATION
    }

    private record Combination(Declaration declaration, Caller caller, Writes writes, Result result, End end) {

        Demand demand(Class<?> access) {
            boolean besideOwnTransaction =
                    declaration.releaseAfter() == ReleaseAfter.OWN_TRANSACTION && !caller.usesOnly(Manager.FIRST);
            // JPA never writes the entities of a finished transaction.
            boolean entitiesStay = writes == Writes.OPEN_IN_VIEW
                    || (access == Jpa.class && caller.phase().isAfterEnd());
            return besideOwnTransaction || entitiesStay || caller.uses(Manager.NO_BEAN) || result.isLate()
                    ? Demand.RULE_OR_WARNING
                    : Demand.RULE;
        }
    }

    /** The results and the ends do not interact with the depth of the caller, so they meet only the simple ones. */
    private static List<Combination> combinationsOf(Declaration declaration, Class<?> access) {
        List<Combination> all = new ArrayList<>();
        for (Caller caller : Caller.blocking()) {
            boolean isSimple = caller.equals(Caller.NONE) || caller.equals(Caller.TRANSACTION);
            if (access == Jpa.class && caller.usesOnly(Manager.FIRST)) {
                all.add(new Combination(declaration, caller, Writes.OPEN_IN_VIEW, Result.VALUE, End.RETURN));
            }
            for (Writes writes : List.of(Writes.BOTH_DATABASES, Writes.CALLBACKS)) {
                for (Result result : isSimple ? List.of(Result.values()) : List.of(Result.VALUE)) {
                    all.add(new Combination(declaration, caller, writes, result, End.RETURN));
                }
                all.add(new Combination(declaration, caller, writes, Result.VALUE, End.EXCEPTION));
                if (caller.scopes().size() < 2) {
                    all.add(new Combination(declaration, caller, writes, Result.FUTURE, End.CANCELLATION));
                }
            }
        }
        return all;
    }

    @ParameterizedTest
    @ValueSource(classes = {Jdbc.class, Jpa.class})
    void aLockIsReleasedAfterTheWorkOfItsMethod(Class<?> access) {
        run(access);
    }

    static void run(Class<?> access, String... properties) {
        try (Judge judge = new Judge(access, properties)) {
            Stores stores = new Stores(judge.context());
            for (Declaration declaration : Declaration.ALL) {
                Service service = declaration.beanIn(judge.context());
                for (Combination each : combinationsOf(declaration, access)) {
                    Demand demand = each.demand(access);
                    // The fence and the isolation level of another database have warnings of their own.
                    judge.judge(
                            each.toString(),
                            demand == Demand.RULE && properties.length == 0 ? Demand.SILENCE : demand,
                            journal -> stores.run(each, service, journal));
                }
            }
            judge.requireNoFault();
        }
    }

    private static final class Stores {

        private final Map<Manager, PlatformTransactionManager> managers = new EnumMap<>(Manager.class);
        private final ApplicationContext context;
        private final Runnable writeFirst;
        private final Runnable writeSecond;

        Stores(ApplicationContext context) {
            this.context = context;
            RecordingJdbc second = context.getBean("second", RecordingJdbc.class);
            writeFirst = context.getBean("write", Runnable.class);
            writeSecond = insertInto(second);
            context.getBeansOfType(PlatformTransactionManager.class)
                    .forEach((name, manager) -> managers.put(Manager.valueOf(name), manager));
            managers.put(Manager.NO_BEAN, new JdbcTransactionManager(second.dataSource));
        }

        void run(Combination combination, Service service, Journal journal) {
            if (combination.writes() != Writes.OPEN_IN_VIEW) {
                call(combination, service, journal);
                return;
            }
            EntityManagerFactory entities = context.getBean(EntityManagerFactory.class);
            try (EntityManager ofRequest = entities.createEntityManager()) {
                TransactionSynchronizationManager.bindResource(entities, new EntityManagerHolder(ofRequest));
                call(combination, service, journal);
                within(Caller.TRANSACTION, 0, () -> {});
            } finally {
                TransactionSynchronizationManager.unbindResource(entities);
            }
        }

        private void call(Combination combination, Service service, Journal journal) {
            CompletableFuture<Void> later = new CompletableFuture<>();
            AtomicReference<Object> result = new AtomicReference<>("none");
            try {
                within(combination.caller(), 0, () -> {
                    try {
                        result.set(service.blocking(journal.key, () -> method(combination, journal, later)));
                    } catch (ArithmeticException | TransactionException e) {
                        // The method has failed, or Spring does not allow its propagation here.
                    } catch (IllegalStateException e) {
                        if (!journal.tryRecordRefusal(e)) {
                            throw e;
                        }
                    }
                });
            } catch (TransactionException rolledBack) {
                // A failed method has marked the transaction of its caller.
            }
            if (combination.end() == End.CANCELLATION && result.get() instanceof CompletableFuture<?> future) {
                future.cancel(true);
            }
            later.complete(null);
            combination.result().consume(result.get());
        }

        private Object method(Combination combination, Journal journal, CompletableFuture<Void> later) {
            journal.follow(CurrentLease.get());
            Runnable write = () -> {
                writeFirst.run();
                writeSecond.run();
            };
            if (combination.writes() != Writes.CALLBACKS) {
                write.run();
            } else if (TransactionSynchronizationManager.isSynchronizationActive()) {
                for (Phase phase : List.of(Phase.BEFORE_COMMIT, Phase.AFTER_COMMIT, Phase.AFTER_COMPLETION)) {
                    register(phase, write);
                }
            }
            if (combination.end() == End.EXCEPTION) {
                throw new ArithmeticException();
            }
            return combination.result().of(() -> journal.record("later work"), later);
        }

        private void within(Caller caller, int depth, Runnable call) {
            if (depth == caller.scopes().size()) {
                if (caller.phase() == Phase.BODY) {
                    call.run();
                } else {
                    register(caller.phase(), call);
                }
                return;
            }
            Caller.Scope scope = caller.scopes().get(depth);
            new TransactionTemplate(Objects.requireNonNull(managers.get(scope.manager())), scope.definition())
                    .executeWithoutResult(status -> {
                        within(caller, depth + 1, call);
                        if (caller.phase().needsRollback()
                                && depth == caller.scopes().size() - 1) {
                            status.setRollbackOnly();
                        }
                    });
        }

        private static void register(Phase phase, Runnable action) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    runIn(Phase.BEFORE_COMMIT);
                }

                @Override
                public void beforeCompletion() {
                    runIn(Phase.BEFORE_COMPLETION, Phase.BEFORE_ROLLBACK);
                }

                @Override
                public void afterCommit() {
                    runIn(Phase.AFTER_COMMIT);
                }

                @Override
                public void afterCompletion(int status) {
                    runIn(Phase.AFTER_COMPLETION, Phase.AFTER_ROLLBACK);
                }

                private void runIn(Phase... phases) {
                    if (List.of(phases).contains(phase)) {
                        action.run();
                    }
                }
            });
        }
    }
}
