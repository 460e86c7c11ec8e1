// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.provider.mongo.MongoLockProvider;
import net.javacrumbs.shedlock.provider.redis.jedis4.JedisLockProvider;
import net.javacrumbs.shedlock.provider.redis.spring.RedisLockProvider;
import org.springframework.integration.transaction.PseudoTransactionManager;
import org.springframework.jdbc.core.JdbcTemplate;
import redis.clients.jedis.RedisClient;

/**
 * ShedLock never waits, issues no fencing token, and on Redis deletes the key of a released
 * lock without checking the owner, unless {@code safeUpdate} is set.
 */
record ShedLockClient(LockProvider locks, Runnable closing) implements LockClient {

    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration PAUSE = Duration.ofMillis(10);

    static LockClient throughJedis(String url) {
        RedisClient redis = JedisPools.open(url);
        return new ShedLockClient(new JedisLockProvider(redis, "bench"), redis::close);
    }

    static LockClient throughSpring(String url) {
        LettuceConnections connections = LettuceConnections.withDefaults(url);
        return new ShedLockClient(new RedisLockProvider(connections.factory()), connections::close);
    }

    static LockClient withJoinedFlushes(String url) {
        LettuceConnections connections = LettuceConnections.withJoinedFlushes(url);
        return new ShedLockClient(new RedisLockProvider(connections.factory()), connections::close);
    }

    static LockClient withOwnerCheck(String url) {
        LettuceConnections connections = LettuceConnections.withJoinedFlushes(url);
        return new ShedLockClient(
                new RedisLockProvider.Builder(connections.factory())
                        .safeUpdate(true)
                        .build(),
                connections::close);
    }

    /** With auto-commit, which saves the round trip of each commit. */
    static ShedLockClient throughDataSource(String url) {
        HikariDataSource pool = SqlPools.open(url);
        return new ShedLockClient(
                new JdbcTemplateLockProvider(JdbcTemplateLockProvider.Configuration.builder()
                        .withJdbcTemplate(new JdbcTemplate(pool))
                        .withTransactionManager(new PseudoTransactionManager())
                        .usingDbTime()
                        .build()),
                pool::close);
    }

    static LockClient onMySql(String url) {
        return askingAgain(throughDataSource(url));
    }

    /** Takes a collection, because the constructor for a database replaces the write concern. */
    static LockClient onMongoDb(String url) {
        MongoPool pool = MongoPool.open(url);
        return askingAgain(
                new ShedLockClient(new MongoLockProvider(pool.database().getCollection("shedLock")), pool::close));
    }

    /** Waits as an application would have to: it asks again after a pause. */
    private static LockClient askingAgain(ShedLockClient once) {
        LockProvider waiting = lock -> {
            long end = System.nanoTime() + TTL.toNanos();
            Optional<SimpleLock> held = once.locks.lock(lock);
            while (held.isEmpty() && end - System.nanoTime() > 0) {
                LockSupport.parkNanos(PAUSE.toNanos());
                held = once.locks.lock(lock);
            }
            return held;
        };
        return new ShedLockClient(waiting, once.closing);
    }

    @Override
    public HeldLock acquire(String name) {
        return locks.lock(new LockConfiguration(Instant.now(), name, TTL, Duration.ZERO))
                .<HeldLock>map(lock -> lock::unlock)
                .orElseThrow(() -> new IllegalStateException(name + " is taken"));
    }

    @Override
    public void close() {
        closing.run();
    }
}
