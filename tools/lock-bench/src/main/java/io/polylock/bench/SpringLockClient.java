// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.function.UnaryOperator;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry;
import org.springframework.integration.redis.util.RedisLockRegistry.RedisLockType;
import org.springframework.integration.support.locks.LockRegistry;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** The lock registries of Spring Integration. */
record SpringLockClient(LockRegistry<? extends Lock> registry, Runnable closing) implements LockClient, Rush.Caller {

    private static final long TTL_MILLIS = 30_000;

    /** With pub/sub, which is faster than its other lock type. */
    static LockClient onRedis(String url) {
        LettuceConnections connections = LettuceConnections.withJoinedFlushes(url);
        RedisLockRegistry registry = new RedisLockRegistry(connections.factory(), "bench", TTL_MILLIS);
        registry.setRedisLockType(RedisLockType.PUB_SUB_LOCK);
        return new SpringLockClient(registry, () -> {
            registry.destroy();
            connections.close();
        });
    }

    /** With an insertion that does not fail if the lock is taken. */
    static LockClient onPostgres(String url) {
        return throughDataSource(url, insert -> insert + " ON CONFLICT DO NOTHING");
    }

    /** With an insertion that does not fail if the lock is taken. */
    static LockClient onMySql(String url) {
        return throughDataSource(url, insert -> insert.replaceFirst("INSERT", "INSERT IGNORE"));
    }

    private static LockClient throughDataSource(String url, UnaryOperator<String> dialect) {
        HikariDataSource pool = SqlPools.open(url);
        DefaultLockRepository repository = new DefaultLockRepository(pool);
        repository.setTransactionManager(new JdbcTransactionManager(pool));
        repository.setInsertQuery(dialect.apply(repository.getInsertQuery()));
        repository.afterPropertiesSet();
        repository.afterSingletonsInstantiated();
        repository.start();
        return new SpringLockClient(new JdbcLockRegistry(repository, Duration.ofMillis(TTL_MILLIS)), pool::close);
    }

    @Override
    public HeldLock acquire(String name) {
        Lock lock = registry.obtain(name);
        lock.lock();
        return lock::unlock;
    }

    @Override
    public void runOrTimeOut(String name, Runnable work) throws InterruptedException {
        Rush.runOrTimeOut(registry.obtain(name), work);
    }

    @Override
    public void close() {
        closing.run();
    }
}
