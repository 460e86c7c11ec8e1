// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.support.CompositeCacheManager;
import org.springframework.cache.support.NoOpCacheManager;
import org.springframework.cache.transaction.TransactionAwareCacheManagerProxy;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.cache.RedisCacheManager;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** The Redis cache of Spring Boot writes in the background. Redis holds these writes back, while the locks are in memory. */
@ExtendWith(OutputCaptureExtension.class)
class RedisCacheIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static RedisServer redis;
    private static LettuceConnectionFactory connections;

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
            .withPropertyValues("polylock.url=memory:caches", Application.PATIENT_REQUESTS)
            .withBean(Shop.class);

    @BeforeAll
    static void start() {
        redis = RedisServer.start();
        connections = new LettuceConnectionFactory(redis.host(), redis.port());
        connections.start();
    }

    @AfterAll
    static void stop() {
        connections.destroy();
        redis.close();
    }

    @AfterEach
    void resume() {
        redis.ask("CLIENT", "UNPAUSE");
    }

    static class Shop {
        @Locked("stock")
        public void blocking(Runnable work) {
            work.run();
        }

        @Locked("stock")
        public Mono<Boolean> reactive(Runnable work) {
            return Mono.fromRunnable(work).subscribeOn(Schedulers.parallel()).then(Mono.just(true));
        }

        @Locked("stock")
        public CompletableFuture<Void> future(Runnable work) {
            return CompletableFuture.runAsync(work);
        }
    }

    private static Cache cache(CacheManager manager) {
        return Objects.requireNonNull(manager.getCache("stock"));
    }

    private static void pauseWrites() {
        redis.ask("SET", "stock::a", "old");
        redis.ask("CLIENT", "PAUSE", "60000", "WRITE");
    }

    private static void assertKeepsTheLock(BeanFactory beans, Consumer<Shop> call) throws Exception {
        pauseWrites();
        FutureTask<Boolean> result = new FutureTask<>(() -> call.accept(beans.getBean(Shop.class)), true);
        Thread caller = new Thread(result);
        caller.start();
        Eventually.until(LIMIT, () -> redis.ask("INFO", "clients").toString().contains("blocked_clients:1"));
        LockManager manager = beans.getBean(LockManager.class);
        assertThatExceptionOfType(LockTimeoutException.class)
                .isThrownBy(() -> manager.lock("stock").acquire(Duration.ofMillis(100)));

        redis.ask("CLIENT", "UNPAUSE");
        assertThat(result.get(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        assertThat(redis.ask("GET", "stock::a")).doesNotContain("old");
        assertThat(Application.isFree(manager, "stock")).isTrue();
    }

    @Test
    void eachKindOfWriteAndResultKeepsTheLock() {
        runner.withBean(CacheManager.class, () -> RedisCacheManager.create(connections))
                .run(context -> {
                    Cache cache = cache(context.getBean(CacheManager.class));
                    assertKeepsTheLock(context, shop -> shop.blocking(() -> cache.put("a", 1)));
                    assertKeepsTheLock(context, shop -> shop.blocking(() -> cache.evict("a")));
                    assertKeepsTheLock(context, shop -> shop.blocking(cache::clear));
                    assertKeepsTheLock(
                            context,
                            shop -> shop.reactive(() -> cache.put("a", 1)).block(LIMIT));
                    assertKeepsTheLock(
                            context,
                            shop -> shop.future(() -> cache.put("a", 1)).join());
                });
    }

    @Test
    void aLazyWrappedManagerThatWritesAfterTheCommitKeepsTheLock() {
        var transactions =
                new TransactionTemplate(new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        runner.withBean(
                        CacheManager.class,
                        () -> new TransactionAwareCacheManagerProxy(
                                new CompositeCacheManager(RedisCacheManager.create(connections))),
                        definition -> definition.setLazyInit(true))
                .run(context -> assertKeepsTheLock(
                        context,
                        shop -> transactions.executeWithoutResult(status -> shop.blocking(
                                () -> cache(context.getBean(CacheManager.class)).put("a", 1)))));
    }

    @Test
    void aLockedMethodContinuesOnlyAfterItsWrite() {
        runner.withBean(CacheManager.class, () -> RedisCacheManager.create(connections))
                .run(context -> assertKeepsTheLock(
                        context,
                        shop -> shop.blocking(() -> {
                            cache(context.getBean(CacheManager.class)).put("a", 1);
                            assertThat(redis.ask("GET", "stock::a")).doesNotContain("old");
                        })));
    }

    static class Tenants extends NoOpCacheManager {
        private final Map<String, CacheManager> managers = Map.of("acme", RedisCacheManager.create(connections));

        @Override
        public Cache getCache(String name) {
            return cache(Objects.requireNonNull(managers.get("acme")));
        }
    }

    @Test
    void aManagerInAMapKeepsTheLock() {
        runner.withBean(Tenants.class).run(context -> {
            Cache cache = cache(context.getBean(CacheManager.class));
            assertKeepsTheLock(context, shop -> shop.blocking(() -> cache.put("a", 1)));
        });
    }

    @EnableCaching
    @Configuration(proxyBeanMethods = false)
    static class Configurer implements CachingConfigurer {
        private final CacheManager manager = RedisCacheManager.create(connections);

        @Override
        public CacheManager cacheManager() {
            return manager;
        }
    }

    @Test
    void aManagerThatIsNoBeanKeepsTheLock() {
        runner.withUserConfiguration(Configurer.class).run(context -> {
            Cache cache = cache(context.getBean(Configurer.class).cacheManager());
            assertKeepsTheLock(context, shop -> shop.blocking(() -> cache.put("a", 1)));
        });
    }

    @Test
    void aThreadOfLettuceLeavesTheWaitToAnotherThread() {
        runner.withBean(CacheManager.class, () -> RedisCacheManager.create(connections))
                .run(context -> {
                    Cache cache = cache(context.getBean(CacheManager.class));
                    LockManager manager = context.getBean(LockManager.class);
                    pauseWrites();
                    CompletableFuture.runAsync(
                                    () -> context.getBean(Shop.class).blocking(() -> cache.put("a", 1)),
                                    connections
                                            .getRequiredNativeClient()
                                            .getResources()
                                            .eventExecutorGroup())
                            .get(LIMIT.toSeconds() / 2, TimeUnit.SECONDS);
                    assertThat(Application.isFree(manager, "stock")).isFalse();
                    resume();
                    Eventually.until(LIMIT, () -> Application.isFree(manager, "stock"));
                });
    }

    @Test
    void aWriteThatHangsCausesOneWarning(CapturedOutput log) {
        // The application's own manager keeps its long limit.
        runner.withPropertyValues("polylock.answer-within=100ms")
                .withBean(LockManager.class, () -> LockManager.open("memory:caches", TestManagers.OPTIONS))
                .withBean(CacheManager.class, () -> RedisCacheManager.create(connections))
                .run(context -> {
                    Cache cache = cache(context.getBean(CacheManager.class));
                    pauseWrites();
                    context.getBean(Shop.class).blocking(() -> cache.put("a", 1));
                    context.getBean(Shop.class).blocking(() -> cache.put("a", 2));
                });

        assertThat(log).containsOnlyOnce("A write to the Redis cache failed or took longer");
    }

    @Test
    void refusesInfinispansReactiveMode() {
        runner.withPropertyValues("infinispan.remote.reactive=true")
                .run(context -> assertThatIllegalStateException()
                        .isThrownBy(() -> context.getBean(Shop.class).blocking(() -> {}))
                        .withMessageContaining("turn off the reactive mode of Infinispan"));
    }

    @Test
    void changesNothingBeforeALockedCallAndRefusesAWriterThatItCannotWatch() {
        CacheManager manager = RedisCacheManager.create(connections);
        Object writer = cache(manager).getNativeCache();
        Object delegate = ReflectionTestUtils.getField(writer, "asyncCacheWriter");

        runner.withBean(CacheManager.class, () -> manager).run(context -> {
            assertThat(ReflectionTestUtils.getField(writer, "asyncCacheWriter")).isSameAs(delegate);

            // as in a version that does not use this field
            ReflectionTestUtils.setField(writer, "asyncCacheWriter", null);
            assertThatIllegalStateException()
                    .isThrownBy(() -> context.getBean(Shop.class).blocking(() -> {}))
                    .withMessageContainingAll("refuses the call of Shop.blocking", "immediateWrites()");
        });
    }
}
