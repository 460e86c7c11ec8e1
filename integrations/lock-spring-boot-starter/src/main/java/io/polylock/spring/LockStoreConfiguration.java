// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import com.mongodb.client.MongoClient;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.JdbcOptions;
import io.polylock.mongodb.MongoLockBackend;
import io.polylock.redis.RedisLockBackend;
import io.polylock.redisson.RedissonLockBackend;
import io.polylock.spring.internal.store.LettucePoolDefault;
import io.polylock.spring.internal.store.LockConnections;
import io.polylock.spring.internal.store.LockStore;
import io.polylock.spring.internal.store.MongoEventLoops;
import io.polylock.spring.internal.store.MongoOfApplication;
import io.polylock.spring.internal.store.RedisOfApplication;
import io.polylock.spring.internal.store.RedissonOfApplication;
import io.polylock.spring.internal.support.PolylockProperties;
import io.polylock.spring.internal.support.PolylockProperties.Store;
import java.util.List;
import javax.sql.DataSource;
import org.redisson.api.RedissonClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.redis.connection.RedisConnectionFactory;

/**
 * Finds the stores that the application is connected to. Providers keep a connection closed that is not used for locks.
 * Each class has its own conditions, because Spring cannot read a class whose methods mention a missing type.
 */
final class LockStoreConfiguration {

    private LockStoreConfiguration() {}

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({RedissonClient.class, RedissonLockBackend.class})
    @ConditionalOnSingleCandidate(RedissonClient.class)
    static class OnRedisson {

        @Bean
        LockStore polylockRedissonStore(
                ObjectProvider<RedissonClient> client, LockConnections connections, PolylockProperties properties) {
            return new LockStore(
                    Store.REDISSON,
                    "the RedissonClient with lock-redisson",
                    List.of(RedissonClient.class),
                    () -> RedissonOfApplication.open(client.getObject(), connections, properties));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(JdbcLockBackend.class)
    @ConditionalOnSingleCandidate(DataSource.class)
    static class OnDataSource {

        @Bean
        LockStore polylockJdbcStore(
                ObjectProvider<DataSource> dataSource, LockConnections connections, PolylockProperties properties) {
            return new LockStore(Store.JDBC, "the DataSource with lock-jdbc", List.of(DataSource.class), () -> {
                DataSource application = dataSource.getObject();
                JdbcLockBackend backend = JdbcLockBackend.of(
                                connections.open(application), new JdbcOptions(properties.table()))
                        .withRetention(properties.retention());
                return properties.sharePool() ? backend.withSharedPool() : backend;
            });
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({RedisConnectionFactory.class, RedisLockBackend.class})
    @ConditionalOnSingleCandidate(RedisConnectionFactory.class)
    static class OnSpringDataRedis {

        @Bean
        LockStore polylockRedisStore(
                ObjectProvider<RedisConnectionFactory> factory,
                LockConnections connections,
                PolylockProperties properties) {
            return new LockStore(
                    Store.REDIS,
                    "the RedisConnectionFactory with lock-redis-simple",
                    List.of(RedisConnectionFactory.class),
                    () -> RedisOfApplication.of(factory.getObject()).open(connections, properties));
        }

        @Bean
        static LettucePoolDefault polylockLettucePoolDefault() {
            return new LettucePoolDefault();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({MongoDatabaseFactory.class, MongoClient.class, MongoLockBackend.class})
    @ConditionalOnSingleCandidate(MongoDatabaseFactory.class)
    static class OnSpringDataMongo {

        @Bean
        LockStore polylockMongoStore(
                ConfigurableListableBeanFactory beans,
                Environment environment,
                LockConnections connections,
                PolylockProperties properties) {
            return new LockStore(
                    Store.MONGODB,
                    "the MongoDatabaseFactory with lock-mongodb",
                    List.of(MongoDatabaseFactory.class, MongoClient.class),
                    () -> new MongoOfApplication(beans, environment, connections, properties).onFactory());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({MongoClient.class, MongoLockBackend.class})
    @ConditionalOnSingleCandidate(MongoClient.class)
    @ConditionalOnMissingBean(type = "org.springframework.data.mongodb.MongoDatabaseFactory")
    static class OnMongoClient {

        @Bean
        LockStore polylockMongoClientStore(
                ConfigurableListableBeanFactory beans,
                Environment environment,
                LockConnections connections,
                PolylockProperties properties) {
            return new LockStore(
                    Store.MONGODB,
                    "the MongoClient with lock-mongodb",
                    List.of(MongoClient.class),
                    () -> new MongoOfApplication(beans, environment, connections, properties).onClient());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(value = MongoLockBackend.class, name = "com.mongodb.reactivestreams.client.MongoClient")
    static class OnReactiveMongo {

        @Bean
        static MongoEventLoops polylockMongoEventLoops(@Qualifier(BeanFactoryHolder.NAME) BeanFactoryHolder beans) {
            return new MongoEventLoops((DefaultSingletonBeanRegistry) beans.get());
        }
    }
}
