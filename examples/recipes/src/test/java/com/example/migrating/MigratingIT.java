// SPDX-License-Identifier: Apache-2.0
package com.example.migrating;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.baomidou.lock.LockInfo;
import com.baomidou.lock.LockTemplate;
import com.baomidou.lock.executor.RedisTemplateLockExecutor;
import com.baomidou.lock.spring.boot.autoconfigure.Lock4jProperties;
import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockManager;
import io.polylock.integration.PolylockLockRegistry;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.TestManagers;
import io.polylock.shedlock.MigratingLockProvider;
import io.polylock.shedlock.PolylockLockProvider;
import io.polylock.spring.CurrentLease;
import io.polylock.spring.Locked;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.core.io.ClassPathResource;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import org.springframework.jdbc.support.JdbcTransactionManager;

@Tag("gate")
class MigratingIT {

    private static final Duration WAIT = Duration.ofSeconds(30);

    private final RedisServer server = RedisServer.start();
    private final LettuceConnectionFactory connections = new LettuceConnectionFactory(server.host(), server.port());

    @BeforeEach
    void connect() {
        connections.start();
    }

    @AfterEach
    void close() {
        connections.destroy();
        server.close();
    }

    @EnableAutoConfiguration
    static class Stock {

        // snippet: from-rlock-after
        @Locked(key = "'stock:' + #id.toString()", waitFor = "30s") // without a value, the key is the whole name
        public void change(long id, Runnable work) {
            work.run();
        }
        // end
    }

    @Test
    void fromAnAspectOnRLock() throws Exception {
        Config config = new Config().setNettyThreads(2);
        config.useSingleServer().setAddress(server.url());
        RedissonClient redisson = Redisson.create(config);
        try {
            besideTheStarter("RLock", server.url().replace("redis:", "redisson:"), (id, work) -> {
                // snippet: from-rlock-before
                RLock lock = redisson.getLock("stock:" + id); // in the aspect
                if (!lock.tryLock(30, TimeUnit.SECONDS)) {
                    throw new IllegalStateException("busy");
                }
                try {
                    work.run();
                } finally {
                    lock.unlock();
                }
                // end
            });
        } finally {
            redisson.shutdown();
        }
    }

    enum Size {
        LARGE;

        @Override
        public String toString() {
            return "L";
        }
    }

    @EnableAutoConfiguration
    static class Names {

        @Locked(key = "'stock:' + #id.toString()")
        public String asInTheManual(Object id) {
            return CurrentLease.get().lockName();
        }

        @Locked(key = "'stock:' + #id")
        public String withoutToString(Object id) {
            return CurrentLease.get().lockName();
        }
    }

    @Test
    void onlyToStringKeepsTheNameThatAnAspectGaveToAListOrAnEnum() {
        try (var application = SpringApplication.run(Names.class, "--polylock.url=memory:names")) {
            Names names = application.getBean(Names.class);

            assertThat(List.<Object>of(List.of(1, 2), Size.LARGE))
                    .allSatisfy(id -> assertThat(names.asInTheManual(id)).isEqualTo("stock:" + id));
            assertThat(names.withoutToString(Size.LARGE)).isEqualTo("stock:LARGE");
            assertThatCode(() -> names.withoutToString(List.of(1, 2)))
                    .hasMessageContaining("puts a collection into one name");
        }
    }

    @Test
    void fromATableWithoutAnOwner() throws Exception {
        try (PostgresServer database = PostgresServer.start();
                HikariDataSource pool = new HikariDataSource();
                LockManager locks = TestManagers.open(database.url() + "&polylock.createTable=true")) {
            pool.setJdbcUrl(database.url());
            JdbcTemplate sql = new JdbcTemplate(pool);
            sql.execute("CREATE TABLE locks (resource bigint PRIMARY KEY)");
            Deployment.Instance old = (id, work) -> {
                if (sql.update("INSERT INTO locks VALUES (?) ON CONFLICT DO NOTHING", id) == 1) {
                    work.run();
                    sql.update("DELETE FROM locks WHERE resource = ?", id);
                }
            };
            Deployment.Instance next = instanceOn(new PolylockLockRegistry(locks));
            Deployment.Instance both = (id, work) -> old.change(
                    id, () -> assertThatCode(() -> next.change(id, work)).doesNotThrowAnyException());

            Deployment.assertSharesTheLock("a table without an owner, first step", old, both);
            Deployment.assertSharesTheLock("a table without an owner, second step", both, next);
        }
    }

    @Test
    void fromLock4j() throws Exception {
        LockTemplate lock4j = new LockTemplate();
        lock4j.setProperties(new Lock4jProperties());
        lock4j.setExecutors(
                List.of(new RedisTemplateLockExecutor(new StringRedisTemplate(connections), new Lock4jProperties())));
        lock4j.afterPropertiesSet();

        besideTheStarter("lock4j", server.url() + "?prefix=lock4j:", (id, work) -> {
            LockInfo lock = Objects.requireNonNull(lock4j.lock("lock4j:stock:" + id, 30_000, 30_000), "busy");
            try {
                work.run();
            } finally {
                lock4j.releaseLock(lock);
            }
        });
    }

    @Test
    void fromSetNx() throws Exception {
        StringRedisTemplate redis = new StringRedisTemplate(connections);
        Deployment.Instance old = (id, work) -> {
            while (!Objects.equals(redis.opsForValue().setIfAbsent("shop:stock:" + id, "locked", WAIT), true)) {
                LockSupport.parkNanos(50_000_000);
            }
            try {
                work.run();
            } finally {
                redis.delete("shop:stock:" + id);
            }
        };
        try (LockManager locks = TestManagers.open(server.url() + "?prefix=shop:")) {
            Deployment.assertSharesTheLock("SET NX", old, (id, work) -> {
                locks.lock("stock:" + id).run(WAIT, lease -> work.run()); // on redis://host:6379?prefix=shop:
            });
        }
    }

    @Test
    void fromRedisLockRegistry() throws Exception {
        try (LockManager locks = TestManagers.open(server.url() + "?prefix=shop:")) {
            // snippet: from-redis-registry
            RedisLockRegistry before = new RedisLockRegistry(connections, "shop");

            LockRegistry<Lock> after = new PolylockLockRegistry(locks); // on redis://host:6379?prefix=shop:
            // end
            Deployment.assertSharesTheLock("RedisLockRegistry", instanceOn(before), instanceOn(after));
            before.destroy();
        }
    }

    @Test
    void fromJdbcLockRegistry() throws Exception {
        try (PostgresServer database = PostgresServer.start();
                HikariDataSource pool = new HikariDataSource();
                LockManager locks = TestManagers.open(database.url() + "&polylock.createTable=true");
                LockManager last = TestManagers.open(database.url())) {
            pool.setJdbcUrl(database.url());
            new ResourceDatabasePopulator(
                            new ClassPathResource("org/springframework/integration/jdbc/schema-postgresql.sql"))
                    .execute(pool);
            JdbcLockRegistry registry = registryOn(pool);

            Deployment.Instance both = (id, work) -> {
                // snippet: both-locks
                LockRegistry<Lock> next = new PolylockLockRegistry(locks);
                String name = "stock:" + id;
                registry.executeLocked(
                        name,
                        () -> { // always the old lock first
                            next.executeLocked(name, () -> work.run()); // only this call stays in the end
                        });
                // end
            };

            both.change(1, () -> assertThatCode(() -> both.change(1, () -> {})).doesNotThrowAnyException());
            Deployment.assertSharesTheLock("JdbcLockRegistry, first step", instanceOn(registryOn(pool)), both);
            Deployment.assertSharesTheLock(
                    "JdbcLockRegistry, second step",
                    both,
                    (id, work) -> last.lock("stock:" + id).run(WAIT, lease -> work.run()));
        }
    }

    @Test
    void fromShedLock() throws Exception {
        try (LockManager locks = TestManagers.open(server.url())) {
            // snippet: from-shedlock
            LockProvider before = new RedisLockProvider(connections);
            LockProvider firstDeployment = new MigratingLockProvider(before, new PolylockLockProvider(locks));
            LockProvider secondDeployment = new PolylockLockProvider(locks);
            // end
            Deployment.assertSharesTheLock("ShedLock, first step", jobOn(before), jobOn(firstDeployment));
            Deployment.assertSharesTheLock("ShedLock, second step", jobOn(firstDeployment), jobOn(secondDeployment));
        }
    }

    private static void besideTheStarter(String way, String url, Deployment.Instance old) throws Exception {
        try (var application =
                SpringApplication.run(Stock.class, "--polylock.url=" + url, "--polylock.answer-within=30s")) {
            Deployment.assertSharesTheLock(way, old, application.getBean(Stock.class)::change);
        }
    }

    private static Deployment.Instance instanceOn(LockRegistry<?> registry) {
        return (id, work) -> registry.executeLocked("stock:" + id, () -> work.run());
    }

    private static Deployment.Instance jobOn(LockProvider provider) {
        return (id, work) -> provider.lock(new LockConfiguration(Instant.now(), "stock:" + id, WAIT, Duration.ZERO))
                .ifPresent(lock -> {
                    work.run();
                    lock.unlock();
                });
    }

    private static JdbcLockRegistry registryOn(DataSource pool) {
        DefaultLockRepository repository = new DefaultLockRepository(pool);
        repository.setTransactionManager(new JdbcTransactionManager(pool));
        repository.afterPropertiesSet();
        repository.afterSingletonsInstantiated();
        return new JdbcLockRegistry(repository);
    }
}
