// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.connection.ServerId;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import com.mongodb.event.ConnectionPoolClosedEvent;
import com.mongodb.event.ConnectionPoolCreatedEvent;
import com.mongodb.event.ConnectionPoolListener;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spring.internal.store.LockStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.bson.Document;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoReactiveAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoConnectionDetails;
import org.springframework.boot.mongodb.autoconfigure.MongoReactiveAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.ReactiveMongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleReactiveMongoDatabaseFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Which client, database and collection of MongoDB keep the locks. */
@Tag("mongodb")
class MongoStoreTest {

    private static MongoServer server;
    private static MongoClient observer;

    private final String database = "shop-" + UUID.randomUUID();
    private String url;
    private String otherUrl;

    private final ApplicationContextRunner starter = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
            .withPropertyValues("polylock.answer-within=20s");

    @BeforeAll
    static void start() {
        server = MongoServer.standalone();
        observer = MongoClients.create(server.url());
    }

    @BeforeEach
    void nameDatabases() {
        url = server.url().replace("/polylock?", "/" + database + "?");
        otherUrl = server.url();
    }

    @AfterAll
    static void stop() {
        observer.close();
        server.close();
    }

    private ApplicationContextRunner withClientOfBoot(String uri) {
        return starter.withConfiguration(AutoConfigurations.of(MongoAutoConfiguration.class))
                .withPropertyValues("spring.mongodb.uri=" + uri);
    }

    private ApplicationContextRunner withSpringData(String uri) {
        return withClientOfBoot(uri).withConfiguration(AutoConfigurations.of(DataMongoAutoConfiguration.class));
    }

    private ApplicationContextRunner withOwnClient() {
        return starter.withConfiguration(AutoConfigurations.of(MongoAutoConfiguration.class))
                .withBean("client", MongoClient.class, () -> MongoClients.create(url));
    }

    @Test
    void usesTheDatabaseOfSpringData() {
        assertLocksIn("polylock", withSpringData(url));
    }

    @Test
    void usesTheFactoryOfTheApplicationRatherThanTheProperties() {
        assertLocksIn(
                "polylock",
                withSpringData(otherUrl)
                        .withBean(MongoDatabaseFactory.class, () -> new SimpleMongoClientDatabaseFactory(url)));
    }

    @Test
    void withoutSpringDataUsesTheDatabaseThatSpringBootKnows() {
        String property = "spring.mongodb.database=" + database;
        assertLocksIn("polylock", withClientOfBoot(url));
        assertLocksIn("polylock", withClientOfBoot(otherUrl).withPropertyValues(property));
        assertLocksIn("polylock", withOwnClient().withPropertyValues(property));
        assertLocksIn(
                "polylock",
                withClientOfBoot(otherUrl)
                        .withBean(MongoConnectionDetails.class, () -> () -> new ConnectionString(url)));
    }

    @Test
    void doesNotGuessTheDatabaseOfAClient() {
        String remedy = "set spring.mongodb.database, or polylock.url";
        ApplicationContextRunner withFactoryOfBoot =
                withOwnClient().withConfiguration(AutoConfigurations.of(DataMongoAutoConfiguration.class));

        assertRefused(withOwnClient(), remedy);
        assertRefused(withFactoryOfBoot, remedy);
        assertLocksIn("polylock", withFactoryOfBoot.withPropertyValues("spring.mongodb.database=" + database));
    }

    @Test
    void passesThePropertiesToTheApplicationsClientAndToAUrl() {
        for (ApplicationContextRunner application :
                List.of(withSpringData(url), starter.withPropertyValues("polylock.url=" + url))) {
            Document lock = assertLocksIn(
                    "locks", application.withPropertyValues("polylock.collection=locks", "polylock.retention=5h"));
            assertThat(Duration.between(
                            lock.getDate("expires").toInstant(),
                            lock.getDate("keepUntil").toInstant()))
                    .isCloseTo(Duration.ofHours(5), Duration.ofMinutes(1));
            assertRefused(
                    application.withPropertyValues("polylock.key-prefix=shop:"),
                    "polylock.key-prefix has no effect with lock-mongodb");
        }
    }

    @Test
    void doesNotMoveTheLocksOfAnApplicationWithAnotherStore() {
        ApplicationContextRunner both =
                withSpringData(otherUrl).withBean(DataSource.class, DriverManagerDataSource::new);

        assertRefused(both, "the DataSource with lock-jdbc", "the MongoDatabaseFactory with lock-mongodb");
        assertLocksIn("polylock", both.withPropertyValues("polylock.url=" + url));
        both.withClassLoader(new FilteredClassLoader("io.polylock.mongodb"))
                .run(context -> assertThat(context.getBean(LockStore.class).description())
                        .isEqualTo("the DataSource with lock-jdbc"));
    }

    @Test
    void needsAPrimaryOneOfSeveralClients() {
        ApplicationContextRunner two = withOwnClient()
                .withBean("second", MongoClient.class, () -> MongoClients.create(url))
                .withPropertyValues("spring.mongodb.database=" + database);

        assertRefused(two, "lock-mongodb", "one of several beans must be @Primary");
        assertLocksIn(
                "polylock",
                two.withBean(
                        "third", MongoClient.class, () -> MongoClients.create(url), bean -> bean.setPrimary(true)));
    }

    @Test
    void needsAPrimaryOneOfSeveralFactoriesAlthoughTheyHaveOneClient() {
        ApplicationContextRunner two = withOwnClient()
                .withBean("a", MongoDatabaseFactory.class, () -> factory("a"))
                .withBean("b", MongoDatabaseFactory.class, () -> factory("b"))
                .withPropertyValues("spring.mongodb.database=a");

        assertRefused(two, "one of several beans must be @Primary");
        assertLocksIn(
                "polylock",
                two.withBean("c", MongoDatabaseFactory.class, () -> factory(database), bean -> bean.setPrimary(true)));
    }

    private static MongoDatabaseFactory factory(String name) {
        return new SimpleMongoClientDatabaseFactory(observer, name);
    }

    static final class ByTenant extends SimpleMongoClientDatabaseFactory {

        ByTenant() {
            super(observer, "default");
        }

        @Override
        protected MongoDatabase doGetMongoDatabase(String name) {
            return super.doGetMongoDatabase("tenant-" + Thread.currentThread().threadId());
        }
    }

    @Test
    void refusesAFactoryThatMaySelectATenant() {
        ApplicationContextRunner tenants = starter.withBean(MongoDatabaseFactory.class, ByTenant::new);

        assertRefused(tenants, "ByTenant", "set polylock.url");
        assertLocksIn("polylock", tenants.withPropertyValues("polylock.url=" + url));
    }

    @Test
    void refusesTheClientOfSpringBootBesideAReactiveOneOfTheApplication() {
        ApplicationContextRunner reactive = withSpringData(otherUrl)
                .withConfiguration(AutoConfigurations.of(
                        MongoReactiveAutoConfiguration.class, DataMongoReactiveAutoConfiguration.class));
        ApplicationContextRunner ownClient = reactive.withBean(
                com.mongodb.reactivestreams.client.MongoClient.class,
                () -> com.mongodb.reactivestreams.client.MongoClients.create(url));
        ApplicationContextRunner ownFactory = reactive.withBean(
                ReactiveMongoDatabaseFactory.class,
                () -> new SimpleReactiveMongoDatabaseFactory(new ConnectionString(url)));

        assertRefused(ownClient, "reactive MongoDB client", "set polylock.url");
        assertRefused(ownFactory, "reactive MongoDB client", "set polylock.url");
        assertLocksIn("polylock", ownFactory.withPropertyValues("polylock.url=" + url));
    }

    @Test
    void aSliceKeepsItsLocksInMemory() {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(TestSliceAutoConfiguration.class))
                .withConfiguration(AutoConfigurations.of(MongoAutoConfiguration.class))
                .withConfiguration(AutoConfigurations.of(DataMongoAutoConfiguration.class))
                .withPropertyValues("spring.mongodb.uri=" + url)
                .run(context -> assertThat(Application.isFree(context.getBean(LockManager.class), "orders"))
                        .isTrue());

        assertThat(observer.getDatabase(database).listCollectionNames()).isEmpty();
    }

    @Test
    void closesTheManagerBeforeTheClient() {
        for (ApplicationContextRunner application : List.of(withSpringData(url), withClientOfBoot(url))) {
            List<Class<?>> closed = new ArrayList<>();
            DestructionAwareBeanPostProcessor recorder = (bean, name) -> Stream.of(LockManager.class, MongoClient.class)
                    .filter(type -> type.isInstance(bean))
                    .forEach(closed::add);
            application
                    .withInitializer(context -> context.getBeanFactory().addBeanPostProcessor(recorder))
                    .run(context -> assertThat(context).hasNotFailed());

            assertThat(closed).containsExactly(LockManager.class, MongoClient.class);
        }
    }

    /** Records the clients with the settings of the application, and keeps the connection of a buildInfo busy. */
    private static final class Clients implements CommandListener, ConnectionPoolListener {

        final Map<ServerId, Integer> pools = new ConcurrentHashMap<>();
        final CompletableFuture<Void> busy = new CompletableFuture<Void>().orTimeout(60, TimeUnit.SECONDS);
        final CompletableFuture<Void> done = new CompletableFuture<Void>().orTimeout(60, TimeUnit.SECONDS);

        MongoClient open(String url) {
            return MongoClients.create(MongoClientSettings.builder()
                    .applyConnectionString(new ConnectionString(url))
                    .applyToConnectionPoolSettings(pool -> pool.maxSize(1).addConnectionPoolListener(this))
                    .addCommandListener(this)
                    .build());
        }

        @Override
        public void commandStarted(CommandStartedEvent event) {
            if (event.getCommandName().equals("buildInfo")) {
                busy.complete(null);
                done.join();
            }
        }

        @Override
        public void connectionPoolCreated(ConnectionPoolCreatedEvent event) {
            pools.put(event.getServerId(), event.getSettings().getMaxSize());
        }

        @Override
        public void connectionPoolClosed(ConnectionPoolClosedEvent event) {
            pools.remove(event.getServerId());
        }
    }

    private ApplicationContextRunner withClient(Supplier<MongoClient> client) {
        return starter.withBean(MongoClient.class, client).withPropertyValues("spring.mongodb.database=" + database);
    }

    @Test
    void locksWhileThePoolOfTheApplicationIsBusy() {
        Clients clients = new Clients();
        MongoClient client = clients.open(url);
        var query =
                CompletableFuture.runAsync(() -> client.getDatabase(database).runCommand(new Document("buildInfo", 1)));
        clients.busy.join();
        try (client) {
            assertLocksIn(
                    "polylock",
                    starter.withBean(
                            MongoDatabaseFactory.class, () -> new SimpleMongoClientDatabaseFactory(client, database)));
            assertThat(query).isNotDone();
        } finally {
            clients.done.complete(null);
        }
    }

    @Test
    void theClientOfTheLocksHasTheSettingsOfTheApplicationAndIsClosedWhileThatIsStopped() {
        Clients clients = new Clients();
        withClient(() -> clients.open(url))
                .withPropertyValues("polylock.pool-size=2")
                .run(context -> {
                    LockManager manager = context.getBean(LockManager.class);
                    assertThat(Application.isFree(manager, "a")).isTrue();
                    assertThat(clients.pools.values()).containsExactlyInAnyOrder(1, 3);

                    context.stop();
                    assertThat(clients.pools.values()).containsExactly(1);

                    context.start();
                    assertThat(Application.isFree(manager, "a")).isTrue();
                });

        assertThat(clients.pools).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"false,true", "true,false"})
    @ExtendWith(OutputCaptureExtension.class)
    void sharesAWrappedClientWithAWarningUnlessThatIsConfigured(String share, String warned, CapturedOutput output) {
        assertLocksIn(
                "polylock",
                withClient(() -> (MongoClient) new ProxyFactory(MongoClients.create(url)).getProxy())
                        .withPropertyValues("polylock.share-pool=" + share));

        assertThat(output.getAll().contains("Polylock shares the MongoClient")).hasToString(warned);
    }

    @Test
    void aReactiveApplicationLeavesNoEventLoopBehind() {
        Set<Thread> before = Thread.getAllStackTraces().keySet();

        assertLocksIn(
                "polylock",
                withSpringData(url)
                        .withConfiguration(AutoConfigurations.of(
                                MongoReactiveAutoConfiguration.class, DataMongoReactiveAutoConfiguration.class)));

        Eventually.until(
                Duration.ofSeconds(30),
                () -> Thread.getAllStackTraces().keySet().stream()
                        .allMatch(thread -> thread.isDaemon() || before.contains(thread)));
    }

    /** Returns the document of a held lock. */
    private Document assertLocksIn(String collection, ApplicationContextRunner application) {
        String name = UUID.randomUUID().toString();
        List<Document> found = new ArrayList<>();
        application.run(context -> {
            try (Lease lease =
                    context.getBean(LockManager.class).lock(name).tryAcquire().orElseThrow()) {
                observer.getDatabase(database)
                        .getCollection(collection)
                        .find(new Document("_id", lease.lockName()))
                        .into(found);
            }
        });
        assertThat(found).hasSize(1);
        return found.get(0);
    }

    private static void assertRefused(ApplicationContextRunner application, String... message) {
        application.run(context -> assertThat(context).getFailure().rootCause().hasMessageContainingAll(message));
    }
}
