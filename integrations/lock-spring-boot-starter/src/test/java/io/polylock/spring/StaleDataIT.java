// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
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
 * refused. It may be refused only where the same method without the lock sees the old row.
 */
class StaleDataIT {

    private static final String QUERY = "SELECT amount FROM supply";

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
            pool.setMaximumPoolSize(3);
            pool.setAutoCommit(settings.getRequiredProperty("auto-commit", Boolean.class));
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
    void onPostgreSql() {
        try (PostgresServer server = PostgresServer.start()) {
            compare(server.url(), "auto-commit=true");
            compare(server.url(), "auto-commit=false", "isolation=TRANSACTION_REPEATABLE_READ");
            compare(server.url(), "auto-commit=true", "jpa=true");
            compare(server.url(), "auto-commit=false", "isolation=TRANSACTION_SERIALIZABLE", "jpa=true");
        }
    }

    @Test
    @Tag("mysql")
    void onMySql() {
        try (MySqlServer server = MySqlServer.start()) {
            compare(server.url(), "auto-commit=true");
            compare(server.url(), "auto-commit=false", "isolation=TRANSACTION_READ_COMMITTED");
            compare(server.url(), "auto-commit=false", "jpa=true");
        }
    }

    private static void compare(String url, String... settings) {
        JdbcTemplate previousHolder = new JdbcTemplate(new DriverManagerDataSource(url));
        previousHolder.execute("DROP TABLE IF EXISTS supply");
        previousHolder.execute("CREATE TABLE supply (id bigint PRIMARY KEY, amount bigint)");
        previousHolder.execute("INSERT INTO supply VALUES (1, 0)");
        String[] properties = Stream.concat(
                        Stream.of(settings),
                        Stream.of("url=" + url, "polylock.url=memory:StaleDataIT"))
                .toArray(String[]::new);
        try (ConfigurableApplicationContext context = Application.start(Setup.class, properties)) {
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
                                    .isIn(
                                            without == Seen.CURRENT
                                                    ? Set.of(Seen.CURRENT)
                                                    : Set.of(Seen.CURRENT, Seen.REFUSED));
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
