// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.polylock.LockMode;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.persistence.Version;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/**
 * An application with two transaction managers and their pools on the database of the property {@code url}. The properties {@code source}
 * and {@code tenants} select what lies between the first manager and its pool.
 */
@ImportAutoConfiguration(PolylockAutoConfiguration.class)
@EnableTransactionManagement(proxyTargetClass = true)
@Import(FencedShop.Methods.class)
class FencedShop {

    static final int POOL_SIZE = 4;

    @Entity(name = "tally")
    static class Tally {
        @Id
        long id;

        long n;
    }

    /** The same row, with its count as the version. */
    @Entity
    @Table(name = "tally")
    static class VersionedTally {
        @Id
        long id;

        @Version
        long n;
    }

    /** Most lock "a". */
    static class Methods {
        @Locked("a")
        @Transactional
        public void required(Runnable work) {
            work.run();
        }

        @Locked(value = "a", waitFor = "0s")
        @Transactional
        public void withoutWait(Runnable work) {
            work.run();
        }

        @Locked("a")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void requiresNew(Runnable work) {
            work.run();
        }

        @Locked("a")
        @Transactional(transactionManager = "second", propagation = Propagation.REQUIRES_NEW)
        public void requiresNewOnSecond(Runnable work) {
            work.run();
        }

        @Locked("a")
        public void plain(Runnable work) {
            work.run();
        }

        @Locked("a")
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void notSupported(Runnable work) {
            work.run();
        }

        @Locked("a")
        @Transactional(readOnly = true)
        public void readOnly(Runnable work) {
            work.run();
        }

        @Locked(value = "a", mode = LockMode.READ)
        @Transactional
        public void reader(Runnable work) {
            work.run();
        }

        @Locked(value = "a", permits = "2")
        @Transactional
        public void permit(Runnable work) {
            work.run();
        }

        @Locked(value = "a", fenced = false)
        public void unfenced(Runnable work) {
            work.run();
        }

        @Locked(value = "accounts", key = "#p0")
        @Transactional
        public void onAccount(int id) {}

        @Locked(key = "'stock:' + #p0")
        public void onStock(int id) {}

        @Locked("a")
        public Mono<String> reactive() {
            return Mono.just("result");
        }
    }

    /** The pool has a fixed size. One that grows can miss a caller that waits, while the others keep their connections. */
    @Bean
    @Primary
    HikariDataSource pool(Environment settings) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(settings.getRequiredProperty("url"));
        pool.setMaximumPoolSize(POOL_SIZE);
        pool.setAutoCommit(settings.getProperty("auto-commit", Boolean.class, true));
        return pool;
    }

    @Bean
    HikariDataSource secondPool(Environment settings) {
        HikariDataSource second = pool(settings);
        second.setReadOnly(settings.containsProperty("read-only-second"));
        return second;
    }

    @Bean
    HikariDataSource north(Environment settings) {
        return Tenant.pool(pool(settings));
    }

    @Bean
    SimpleMeterRegistry meters() {
        return new SimpleMeterRegistry();
    }

    @Bean
    FenceReports.Events events() {
        return new FenceReports.Events();
    }

    @Bean
    LocalContainerEntityManagerFactoryBean entities(
            Environment settings, DataSource pool, @Qualifier("north") DataSource north) {
        var factory = new LocalContainerEntityManagerFactoryBean();
        factory.setJpaPropertyMap(
                switch (settings.getProperty("tenants", "none")) {
                    case "mapper" -> Tenant.bySchemaMapper();
                    case "provider" -> Tenant.byProvider(pool, north);
                    default -> Map.of();
                });
        factory.setDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Tally.class.getName(), VersionedTally.class.getName()));
        return factory;
    }

    @Bean
    @Primary
    PlatformTransactionManager first(
            Environment settings,
            DataSource pool,
            @Qualifier("north") DataSource north,
            EntityManagerFactory entities) {
        if (settings.containsProperty("jpa") || settings.containsProperty("tenants")) {
            return new JpaTransactionManager(entities);
        }
        return new JdbcTransactionManager(
                switch (settings.getProperty("source", "pool")) {
                    case "wrapper" -> new DelegatingDataSource(pool);
                    case "failing" -> failing(pool);
                    case "other-pool" -> otherPool(pool);
                    case "router" -> Tenant.router(north);
                    case "lazy-router" -> new LazyConnectionDataSourceProxy(Tenant.router(north));
                    default -> pool;
                });
    }

    /** As a circuit breaker that is open. */
    private static DataSource failing(DataSource pool) {
        return new DelegatingDataSource(pool) {
            @Override
            public Connection getConnection() {
                throw new IllegalStateException("the circuit is open");
            }
        };
    }

    /** Shows nothing of HikariCP, and lends read-only connections to one thread. */
    private static DataSource otherPool(DataSource pool) {
        return new DriverManagerDataSource() {
            @Override
            public Connection getConnection() throws SQLException {
                Connection connection = pool.getConnection();
                connection.setReadOnly(Thread.currentThread().getName().equals("on the replica"));
                return connection;
            }
        };
    }

    @Bean
    JdbcTransactionManager second(@Qualifier("secondPool") DataSource pool) {
        return new JdbcTransactionManager(pool);
    }
}
