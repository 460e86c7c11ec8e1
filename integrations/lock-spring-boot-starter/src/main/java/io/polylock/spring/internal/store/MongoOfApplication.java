// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.internal.MongoClientImpl;
import io.polylock.mongodb.MongoLockBackend;
import io.polylock.mongodb.MongoOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.polylock.spring.internal.support.PolylockProperties;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.mongodb.autoconfigure.MongoConnectionDetails;
import org.springframework.boot.mongodb.autoconfigure.PropertiesMongoConnectionDetails;
import org.springframework.core.env.Environment;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** Opens the backend on the database of the application, with a client that has the settings of the application's. */
public final class MongoOfApplication {

    private static final int DEFAULT_POOL_SIZE = 100;

    private static final long DEFAULT_CONNECT_MILLIS = 10_000;
    private static final String NAME_THE_DATABASE =
            "set polylock.url to the URL of one database, or declare a LockManager bean on MongoLockBackend.of(database)";

    private final ConfigurableListableBeanFactory beans;
    private final Environment environment;
    private final LockConnections connections;
    private final PolylockProperties properties;

    public MongoOfApplication(
            ConfigurableListableBeanFactory beans,
            Environment environment,
            LockConnections connections,
            PolylockProperties properties) {
        this.beans = beans;
        this.environment = environment;
        this.connections = connections;
        this.properties = properties;
    }

    /** A factory of Spring Boot for a client of the application has the database "test" unless a property names another. */
    public LockBackend onFactory() {
        return names(SpringData.FACTORY).anyMatch(this::isOfBoot)
                        && names(MongoClient.class).noneMatch(this::isOfBoot)
                ? onClient()
                : SpringData.open(beans, this::open);
    }

    public LockBackend onClient() {
        String database = Optional.ofNullable(environment.getProperty("spring.mongodb.database"))
                .or(() -> connectionString().map(ConnectionString::getDatabase))
                .filter(StringUtils::hasText)
                .orElseThrow(() -> new InvalidSetupException(
                        "Polylock does not know which database of the MongoClient should keep its locks",
                        "set spring.mongodb.database, or polylock.url"));
        return open(beans.getBean(MongoClient.class), database);
    }

    private LockBackend open(MongoClient application, String database) {
        properties.requireNoKeyPrefix("lock-mongodb");
        requireClientInUse();
        MongoLockBackend.of(application.getDatabase(database)).close(); // refuses an old driver
        MongoClient client = properties.sharePool() ? application : copy(application);
        return MongoLockBackend.of(
                client.getDatabase(database), new MongoOptions(properties.collection(), properties.retention()));
    }

    /** Has the minimum and the timeouts of a client from a URL, and one more connection for the change stream. */
    private MongoClient copy(MongoClient application) {
        if (!(application instanceof MongoClientImpl original)) {
            return connections.share(MongoClient.class, application, "what MongoClients.create returns");
        }
        long connectMillis = original.getSettings().getSocketSettings().getConnectTimeout(TimeUnit.MILLISECONDS);
        int size = connections.poolSize(DEFAULT_POOL_SIZE) + 1;
        MongoClientSettings settings = MongoClientSettings.builder(original.getSettings())
                .applyToConnectionPoolSettings(
                        pool -> pool.minSize(1).maxSize(size).maxWaitTime(2, TimeUnit.SECONDS))
                .applyToSocketSettings(socket -> socket.readTimeout(2, TimeUnit.SECONDS)
                        .connectTimeout(
                                connectMillis == DEFAULT_CONNECT_MILLIS ? 2_000 : connectMillis, TimeUnit.MILLISECONDS))
                .build();
        return connections.own(MongoClients.create(settings), MongoClient::close);
    }

    /** The driver of lock-mongodb makes Spring Boot add a blocking client, which knows nothing of a reactive one. */
    private void requireClientInUse() {
        Stream<String> reactive = Stream.of(
                        "com.mongodb.reactivestreams.client.MongoClient",
                        "org.springframework.data.mongodb.ReactiveMongoDatabaseFactory")
                .flatMap(name -> type(name).stream())
                .flatMap(this::names);
        if (names(MongoClient.class).anyMatch(this::isOfBoot) && !reactive.allMatch(this::isOfBoot)) {
            throw new InvalidSetupException(
                    "Polylock cannot use the reactive MongoDB client that the application declares, and the blocking"
                            + " client of Spring Boot may have another server",
                    NAME_THE_DATABASE);
        }
    }

    private Optional<ConnectionString> connectionString() {
        return type("org.springframework.boot.mongodb.autoconfigure.MongoConnectionDetails")
                .flatMap(_ -> SpringBoot.connectionString(beans, environment));
    }

    private Stream<String> names(Class<?> type) {
        return Stream.of(beans.getBeanNamesForType(type, true, false));
    }

    private boolean isOfBoot(String bean) {
        return beans.containsBeanDefinition(bean)
                && String.valueOf(beans.getBeanDefinition(bean).getFactoryBeanName())
                        .startsWith("org.springframework.boot.");
    }

    private static Optional<Class<?>> type(String name) {
        ClassLoader loader = MongoOfApplication.class.getClassLoader();
        return ClassUtils.isPresent(name, loader)
                ? Optional.of(ClassUtils.resolveClassName(name, loader))
                : Optional.empty();
    }

    /** A class of its own, because the application may lack Spring Boot's module for MongoDB. */
    private static final class SpringBoot {

        /** Leaves out the default of Spring Boot, whose database "test" the application has not chosen. */
        static Optional<ConnectionString> connectionString(
                ConfigurableListableBeanFactory beans, Environment environment) {
            return Optional.ofNullable(
                            beans.getBeanProvider(MongoConnectionDetails.class).getIfUnique())
                    .filter(details -> environment.containsProperty("spring.mongodb.uri")
                            || !(details instanceof PropertiesMongoConnectionDetails))
                    .map(MongoConnectionDetails::getConnectionString);
        }
    }

    /** A class of its own, because the application may lack Spring Data. */
    private static final class SpringData {

        static final Class<?> FACTORY = MongoDatabaseFactory.class;

        static LockBackend open(
                ConfigurableListableBeanFactory beans, BiFunction<MongoClient, String, LockBackend> opener) {
            MongoDatabaseFactory bean = beans.getBean(MongoDatabaseFactory.class);
            Object factory = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean);
            Class<?> type = factory.getClass();
            if (type != SimpleMongoClientDatabaseFactory.class) {
                throw new InvalidSetupException(
                        "Polylock cannot use the MongoDatabaseFactory " + type.getName()
                                + ", because it may select a database for each call, as for a tenant",
                        NAME_THE_DATABASE);
            }
            Object client = Objects.requireNonNull(new DirectFieldAccessor(factory).getPropertyValue("mongoClient"));
            return opener.apply((MongoClient) client, bean.getMongoDatabase().getName());
        }
    }
}
