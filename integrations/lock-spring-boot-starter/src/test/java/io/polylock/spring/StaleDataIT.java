// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.assertj.core.api.SoftAssertions;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.data.jdbc.core.JdbcAggregateTemplate;
import org.springframework.data.jdbc.repository.config.AbstractJdbcConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.namedparam.NamedParameterJdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A caller reads a row, the previous holder changes it, and a method reads it again. The locked method must see the change, or be
 * refused. It may be refused only where the same method without the lock sees the old row, and never with {@code READ COMMITTED}.
 */
class StaleDataIT {

    private static final String QUERY = "SELECT amount FROM supply";
    private static final int CONNECTIONS = 3;
    private static final Set<Seen> ALWAYS_RIGHT = Set.of(Seen.CURRENT);
    private static final Set<Seen> RIGHT_OR_REFUSED = Set.of(Seen.CURRENT, Seen.REFUSED);

    @Entity(name = "supply")
    static class Supply {
        @Id
        @org.springframework.data.annotation.Id
        long id;

        long amount;
    }

    interface SupplyMapper {
        @Select(QUERY)
        long amount();
    }

    /** Each method exists without and with the lock. */
    static class Reader {
        public long plain(LongSupplier read) {
            return read.getAsLong();
        }

        @Locked("supply")
        public long plainLocked(LongSupplier read) {
            return read.getAsLong();
        }

        @Transactional
        public long required(LongSupplier read) {
            return read.getAsLong();
        }

        @Locked("supply")
        @Transactional
        public long requiredLocked(LongSupplier read) {
            return read.getAsLong();
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public long own(LongSupplier read) {
            return read.getAsLong();
        }

        @Locked("supply")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public long ownLocked(LongSupplier read) {
            return read.getAsLong();
        }
    }

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import({Reader.class, AbstractJdbcConfiguration.class})
    static class Setup {
        @Bean
        HikariDataSource pool(Environment settings) {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl(settings.getRequiredProperty("url"));
            pool.setMaximumPoolSize(CONNECTIONS);
            pool.setAutoCommit(settings.getProperty("auto-commit", Boolean.class, true));
            pool.setTransactionIsolation(settings.getProperty("isolation"));
            return pool;
        }

        @Bean
        NamedParameterJdbcTemplate sql(DataSource pool) {
            return new NamedParameterJdbcTemplate(pool);
        }

        @Bean
        SqlSessionTemplate myBatis(DataSource pool) throws Exception {
            SqlSessionFactoryBean factory = new SqlSessionFactoryBean();
            factory.setDataSource(pool);
            SqlSessionTemplate sessions = new SqlSessionTemplate(factory.getObject());
            sessions.getConfiguration().addMapper(SupplyMapper.class);
            return sessions;
        }

        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource pool) {
            var factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(pool);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Supply.class.getName()));
            return factory;
        }

        @Bean
        PlatformTransactionManager transactions(Environment settings, DataSource pool, EntityManagerFactory factory) {
            return settings.containsProperty("jpa")
                    ? new JpaTransactionManager(factory)
                    : new JdbcTransactionManager(pool);
        }
    }

    @Test
    @Tag("gate")
    void onPostgreSql() throws Exception {
        try (PostgresServer server = PostgresServer.start()) {
            compare(server.url(), ALWAYS_RIGHT, "auto-commit=true");
            compare(server.url(), RIGHT_OR_REFUSED, "auto-commit=false", "isolation=TRANSACTION_REPEATABLE_READ");
            compare(server.url(), ALWAYS_RIGHT, "auto-commit=true", "jpa=true");
            compare(
                    server.url(),
                    RIGHT_OR_REFUSED,
                    "auto-commit=false",
                    "isolation=TRANSACTION_SERIALIZABLE",
                    "jpa=true");
            onlyATransactionWithAStatementIsRefused(server.url(), "isolation=TRANSACTION_REPEATABLE_READ");
            onlyATransactionWithAStatementIsRefused(server.url(), "isolation=TRANSACTION_SERIALIZABLE", "jpa=true");
            callersThatHaveLoadedTheEntityLoseNoUpdate(server.url());
        }
    }

    @Test
    @Tag("mysql")
    void onMySql() throws Exception {
        try (MySqlServer server = MySqlServer.start()) {
            compare(server.url(), RIGHT_OR_REFUSED, "auto-commit=true");
            compare(server.url(), ALWAYS_RIGHT, "auto-commit=false", "isolation=TRANSACTION_READ_COMMITTED");
            compare(server.url(), RIGHT_OR_REFUSED, "auto-commit=false", "jpa=true");
            onlyATransactionWithAStatementIsRefused(server.url(), "isolation=TRANSACTION_REPEATABLE_READ");
            onlyATransactionWithAStatementIsRefused(server.url(), "isolation=TRANSACTION_REPEATABLE_READ", "jpa=true");
            callersThatHaveLoadedTheEntityLoseNoUpdate(server.url());
        }
    }

    private static JdbcTemplate newTable(String url) {
        JdbcTemplate database = new JdbcTemplate(new DriverManagerDataSource(url));
        database.execute("DROP TABLE IF EXISTS supply");
        database.execute("CREATE TABLE supply (id bigint PRIMARY KEY, amount bigint)");
        database.execute("INSERT INTO supply VALUES (1, 0)");
        return database;
    }

    private static ConfigurableApplicationContext start(String url, String... settings) {
        return Application.start(
                Setup.class,
                Stream.concat(
                                Stream.of(settings),
                                Stream.of("url=" + url, "polylock.url=memory:StaleDataIT", "polylock.wait-for=30s"))
                        .toArray(String[]::new));
    }

    /** The lock is taken during the refusals, so a call that waited first would time out. */
    private static void onlyATransactionWithAStatementIsRefused(String url, String... settings)
            throws InterruptedException {
        JdbcTemplate previousHolder = newTable(url);
        try (ConfigurableApplicationContext context = start(url, settings)) {
            Reader reader = context.getBean(Reader.class);
            JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
            LongSupplier read = () -> Objects.requireNonNull(sql.queryForObject(QUERY, Long.class));
            TransactionTemplate caller = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));

            caller.executeWithoutResult(_ -> {
                previousHolder.update("UPDATE supply SET amount = 1");
                assertThat(reader.requiredLocked(() -> {
                            previousHolder.update("UPDATE supply SET amount = 2");
                            return read.getAsLong();
                        }))
                        .as("the check has taken no snapshot")
                        .isEqualTo(2);
                previousHolder.update("UPDATE supply SET amount = 3");
                assertThat(reader.requiredLocked(read))
                        .as("the check has kept the isolation level")
                        .isEqualTo(2);
            });

            try (Lease _ = context.getBean(LockManager.class).lock("supply").acquire(Duration.ZERO)) {
                for (String first : List.of(QUERY, "UPDATE supply SET amount = amount + 10")) {
                    caller.executeWithoutResult(_ -> {
                        sql.execute(first);
                        assertThatIllegalStateException()
                                .isThrownBy(() -> reader.requiredLocked(read))
                                .withMessageContainingAll(
                                        "Reader.requiredLocked",
                                        "put all @Locked annotations on the method that begins the transaction",
                                        "READ_COMMITTED",
                                        "fenced = false");
                        sql.update("UPDATE supply SET amount = amount + 100");
                    });
                }
            }
            assertThat(read.getAsLong())
                    .as("the transactions of the callers have committed")
                    .isEqualTo(213);
        }
    }

    private static void callersThatHaveLoadedTheEntityLoseNoUpdate(String url) throws Exception {
        JdbcTemplate observer = newTable(url);
        try (ConfigurableApplicationContext context = start(url, "isolation=TRANSACTION_READ_COMMITTED", "jpa=true");
                ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS)) {
            Reader reader = context.getBean(Reader.class);
            EntityManager entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            Phaser allHaveRead = new Phaser(CONNECTIONS);
            Callable<Long> caller = () -> reader.required(() -> {
                Supply supply = entities.find(Supply.class, 1);
                allHaveRead.arriveAndAwaitAdvance();
                return reader.requiredLocked(() -> ++supply.amount);
            });
            try {
                for (Future<Long> call :
                        threads.invokeAll(Collections.nCopies(10 * CONNECTIONS, caller), 2, TimeUnit.MINUTES)) {
                    call.get();
                }
            } finally {
                allHaveRead.forceTermination();
            }
        }
        assertThat(observer.queryForObject(QUERY, Long.class)).isEqualTo(10 * CONNECTIONS);
    }

    /** @param accepted the results of a locked method that would see the old row without its lock */
    private static void compare(String url, Set<Seen> accepted, String... settings) {
        JdbcTemplate previousHolder = newTable(url);
        try (ConfigurableApplicationContext context = start(url, settings)) {
            Reader reader = context.getBean(Reader.class);
            List<Methods> methods = List.of(
                    new Methods("plain", reader::plain, reader::plainLocked),
                    new Methods("required", reader::required, reader::requiredLocked),
                    new Methods("own", reader::own, reader::ownLocked),
                    new Methods("after own", reader::required, read -> {
                        reader.ownLocked(() -> 0);
                        return reader.requiredLocked(read);
                    }));
            SoftAssertions.assertSoftly(softly -> stacks(context)
                    .forEach((stack, read) -> callers(context).forEach((caller, scope) -> {
                        for (Methods method : methods) {
                            Trial trial = new Trial(previousHolder, scope, read);
                            Seen without = trial.run(method.unlocked());
                            softly.assertThat(trial.run(method.locked()))
                                    .as(
                                            "%s, %s, called %s, %s; without the lock %s",
                                            stack, method.name(), caller, List.of(settings), without)
                                    .isIn(without == Seen.CURRENT ? ALWAYS_RIGHT : accepted);
                        }
                    })));
        }
    }

    private static Map<String, LongSupplier> stacks(ConfigurableApplicationContext context) {
        DataSource pool = context.getBean(DataSource.class);
        if (context.getEnvironment().containsProperty("jpa")) {
            EntityManager entities =
                    SharedEntityManagerCreator.createSharedEntityManager(context.getBean(EntityManagerFactory.class));
            return Map.of(
                    "entity", () -> entities.find(Supply.class, 1).amount,
                    "JPQL",
                            () -> entities.createQuery("SELECT amount FROM supply", Long.class)
                                    .getSingleResult());
        }
        return Map.of(
                "JdbcTemplate", () -> Objects.requireNonNull(new JdbcTemplate(pool).queryForObject(QUERY, Long.class)),
                "MyBatis", context.getBean(SqlSessionTemplate.class).getMapper(SupplyMapper.class)::amount,
                "jOOQ",
                        () -> DSL.using(new TransactionAwareDataSourceProxy(pool), SQLDialect.DEFAULT)
                                .fetchSingle(QUERY)
                                .get(0, Long.class),
                "Data JDBC",
                        () -> Objects.requireNonNull(context.getBean(JdbcAggregateTemplate.class)
                                        .findById(1, Supply.class))
                                .amount);
    }

    private static Map<String, Consumer<Runnable>> callers(ConfigurableApplicationContext context) {
        TransactionTemplate transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        TransactionTemplate supports = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        supports.setPropagationBehavior(TransactionDefinition.PROPAGATION_SUPPORTS);
        return Map.of(
                "alone", Runnable::run,
                "in a transaction", work -> transaction.executeWithoutResult(status -> work.run()),
                "with SUPPORTS", work -> supports.executeWithoutResult(status -> work.run()),
                "with open-in-view", work -> openInView(context.getBean(EntityManagerFactory.class), work));
    }

    private static void openInView(EntityManagerFactory factory, Runnable work) {
        try (EntityManager entities = factory.createEntityManager()) {
            TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(entities));
            work.run();
        } finally {
            TransactionSynchronizationManager.unbindResource(factory);
        }
    }

    private enum Seen {
        CURRENT,
        STALE,
        REFUSED
    }

    private record Methods(String name, Function<LongSupplier, Long> unlocked, Function<LongSupplier, Long> locked) {}

    private record Trial(JdbcTemplate previousHolder, Consumer<Runnable> caller, LongSupplier read) {

        Seen run(Function<LongSupplier, Long> method) {
            AtomicReference<Seen> seen = new AtomicReference<>();
            try {
                caller.accept(() -> {
                    long before = read.getAsLong();
                    previousHolder.update("UPDATE supply SET amount = amount + 1");
                    seen.set(method.apply(read) == before ? Seen.STALE : Seen.CURRENT);
                });
                return Objects.requireNonNull(seen.get());
            } catch (IllegalStateException e) {
                assertThat(e).hasMessageStartingWith("@Locked refuses the call of Reader.");
                return Seen.REFUSED;
            }
        }
    }
}
