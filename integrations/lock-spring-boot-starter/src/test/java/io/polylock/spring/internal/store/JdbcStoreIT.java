// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.metrics.micrometer.MicrometerMetricsTrackerFactory;
import com.zaxxer.hikari.util.Credentials;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spring.Application;
import io.polylock.spring.LockedStartTest;
import io.polylock.spring.PolylockAutoConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.IsolationLevelDataSourceRouter;

/** The connections and the table of locks in the database of the application. */
@ExtendWith(OutputCaptureExtension.class)
class JdbcStoreIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static PostgresServer postgres;
    private static JdbcTemplate admin;

    private final HikariDataSource pool = new HikariDataSource();

    @BeforeAll
    static void start() throws SQLException, IOException {
        postgres = PostgresServer.start();
        admin = new JdbcTemplate(new SingleConnectionDataSource(postgres.connectAsAdmin(), true));
        admin.execute("CREATE ROLE one LOGIN SUPERUSER PASSWORD 'p1'; CREATE ROLE two LOGIN SUPERUSER PASSWORD 'p2'");
        Path access = Path.of(admin.queryForList("SHOW hba_file", String.class).get(0));
        Files.writeString(
                access,
                "host all one,two,blocking,asynchronous 127.0.0.1/32 scram-sha-256\n",
                StandardOpenOption.APPEND);
        admin.execute("SELECT pg_reload_conf()");
    }

    @AfterAll
    static void stop() {
        postgres.close();
    }

    @BeforeEach
    void configure() {
        pool.setJdbcUrl(postgres.url().replaceFirst("\\?.*", ""));
        pool.setCredentials(Credentials.of("one", "p1"));
        pool.setMaximumPoolSize(1);
        admin.execute("DROP TABLE IF EXISTS polylock, other CASCADE");
    }

    @AfterEach
    void closePool() {
        pool.close();
    }

    private static ApplicationContextRunner application(DataSource dataSource, String... properties) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(DataSource.class, () -> dataSource)
                .withPropertyValues(Application.PATIENT_REQUESTS)
                .withPropertyValues(properties);
    }

    private static List<String> sessions() {
        return admin.queryForList("SELECT query FROM pg_stat_activity WHERE usename = 'one'", String.class);
    }

    /** Spring Boot binds the pool when it creates the registry, or after all beans. */
    @ParameterizedTest
    @ValueSource(strings = {"before the beans", "after the beans", "after the start"})
    void thePoolOfTheLocksHasMetersOfItsOwn(String bound) throws SQLException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        Consumer<String> bindAt = time -> {
            if (time.equals(bound)) {
                pool.setMetricsTrackerFactory(new MicrometerMetricsTrackerFactory(registry));
            }
        };
        Supplier<List<String>> pools = () -> registry.find("hikaricp.connections.max").gauges().stream()
                .map(gauge -> gauge.getId().getTag("pool") + " " + gauge.value())
                .toList();
        pool.setPoolName("shop");
        pool.getConnection().close();
        bindAt.accept("before the beans");

        application(pool, "polylock.create-table=true")
                .withBean(SmartInitializingSingleton.class, () -> () -> bindAt.accept("after the beans"))
                .run(context -> {
                    bindAt.accept("after the start");
                    if (bound.equals("after the start")) {
                        assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                                .isTrue();
                    }
                    assertThat(pools.get()).containsExactlyInAnyOrder("shop 1.0", "polylock 4.0");
                });

        assertThat(pools.get()).isEmpty();
    }

    @Test
    void locksAndListensWhileTheWrappedPoolIsExhausted() throws SQLException {
        try (Connection only = pool.getConnection()) {
            only.setAutoCommit(false);
            application(new TransactionAwareDataSourceProxy(pool), "polylock.create-table=true")
                    .run(context -> {
                        LockManager manager = context.getBean(LockManager.class);
                        assertThat(Application.isFree(manager, "a")).isTrue();
                        RecordingSignalListener signals = new RecordingSignalListener();
                        var _ = manager.feature(ReleaseSignals.class)
                                .orElseThrow()
                                .watch(new LockName("a"), signals, PATIENCE);
                        try (LockManager other =
                                TestManagers.open(postgres.url().replaceFirst("\\?.*", "?user=two&password=p2"))) {
                            Lease held = other.lock("a").acquire(PATIENCE);
                            assertThat(Application.isFree(manager, "a")).isFalse();
                            held.close();
                            assertThat(signals.awaitRelease()).isTrue();
                        }
                    });
            Eventually.until(PATIENCE, () -> sessions().size() == 1);
        }
    }

    private static List<String> session(DataSource locks) {
        return new JdbcTemplate(locks)
                .queryForList(
                        "SELECT unnest(ARRAY[current_user::text, current_setting('search_path'), current_setting('work_mem')])",
                        String.class);
    }

    @Test
    void connectsWithoutTheThreadsOfTheApplication() {
        AtomicInteger started = new AtomicInteger();
        ThreadFactory virtual = task -> {
            started.incrementAndGet();
            return Thread.ofVirtual().unstarted(task);
        };
        try (ScheduledExecutorService housekeeper = Executors.newScheduledThreadPool(1, virtual)) {
            pool.setThreadFactory(virtual);
            pool.setScheduledExecutor(housekeeper);
            try (LockPool locks = new LockPool(pool, 1)) {
                assertThat(session(locks)).startsWith("one");
            }
            housekeeper.shutdownNow();
        }
        assertThat(started).hasValue(0);
    }

    @Test
    void keepsTheSettingsAndFollowsARotation() {
        pool.setSchema("shop");
        pool.setConnectionInitSql("SET work_mem = '7MB'");
        try (LockPool locks = new LockPool(pool, 1)) {
            assertThat(session(locks)).containsExactly("one", "shop", "7MB");
            pool.getHikariConfigMXBean().setUsername("two");
            pool.getHikariConfigMXBean().setPassword("p2");
            assertThat(session(locks)).containsExactly("two", "shop", "7MB");
        }
    }

    @ParameterizedTest
    @CsvSource({"false,two", "true,one"})
    void aPoolWithAListOfHostsIsCopiedWithItsCurrentLoginUnlessItIsShared(String share, String user) {
        pool.setJdbcUrl(asList(pool.getJdbcUrl()));
        application(pool, "polylock.create-table=true", "polylock.share-pool=" + share)
                .run(context -> {
                    admin.execute("ALTER TABLE polylock ADD author text DEFAULT current_user");
                    pool.setCredentials(Credentials.of("two", "p2"));

                    assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                            .isTrue();

                    assertThat(admin.queryForList("SELECT author FROM polylock WHERE name = 'a'", String.class))
                            .containsExactly(user);
                    assertThat(pool.isRunning()).hasToString(share);
                });
    }

    private static String asList(String url) {
        return url.replace("//", "//localhost:" + postgres.port() + ",");
    }

    @Test
    void anotherDataSourceWithAListOfHostsIsRefusedUnlessItIsShared() {
        DataSource other = new DriverManagerDataSource(asList(pool.getJdbcUrl()), "one", "p1");
        application(other, "polylock.create-table=true", "polylock.share-pool=true")
                .run(context -> assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                        .isTrue());

        application(other).run(context -> {
            DistributedLock lock = context.getBean(LockManager.class).lock("a");
            assertThatExceptionOfType(LockBackendException.class)
                    .isThrownBy(lock::tryAcquire)
                    .withMessageContainingAll("several hosts", "polylock.url");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"one host", "a list"})
    void aNewPoolWithAListOfHostsIsCopiedToo(String before) {
        try (HikariDataSource next = new HikariDataSource()) {
            next.setJdbcUrl(asList(pool.getJdbcUrl()) + "?ApplicationName=next");
            next.setCredentials(Credentials.of("two", "p2"));
            next.setMaximumPoolSize(1);
            if (before.equals("a list")) {
                pool.setJdbcUrl(asList(pool.getJdbcUrl()));
            }
            DelegatingDataSource refreshed = new DelegatingDataSource(pool);
            application(refreshed, "polylock.create-table=true").run(context -> {
                LockManager manager = context.getBean(LockManager.class);
                refreshed.setTargetDataSource(next);
                assertThat(Application.isFree(manager, "a")).isTrue();

                try (var _ = next.getConnection()) {
                    assertThat(Application.isFree(manager, "b")).isTrue();
                }
            });
        }
    }

    @ParameterizedTest
    @CsvSource({"0,0", "1,1", "8,1"})
    void keepsAnIdleConnectionOnlyIfThePoolDoes(int ofApplication, int ofLocks) {
        pool.setMaximumPoolSize(8);
        pool.setMinimumIdle(ofApplication);
        try (LockPool locks = new LockPool(pool, 4)) {
            assertThat(session(locks)).startsWith("one");
            assertThat(locks.getHikariConfigMXBean().getMinimumIdle()).isEqualTo(ofLocks);
        }
    }

    @Test
    void asksAProviderOrASubclassForTheCredentials() {
        HikariDataSource subclass = new HikariDataSource() {
            @Override
            public Credentials getCredentials() {
                return Credentials.of("two", getPassword());
            }

            @Override
            public String getPassword() {
                return "p2";
            }
        };
        subclass.setJdbcUrl(pool.getJdbcUrl());
        pool.setCredentialsProvider(subclass::getCredentials);
        for (DataSource source : List.of(pool, subclass)) {
            try (LockPool locks = new LockPool(source, 1)) {
                assertThat(session(locks)).startsWith("two");
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"false,true", "true,false"})
    void sharesARouterWithAWarningUnlessThatIsConfigured(String share, String warned, CapturedOutput output) {
        IsolationLevelDataSourceRouter router = new IsolationLevelDataSourceRouter();
        router.setTargetDataSources(Map.of());
        router.setDefaultTargetDataSource(pool);
        application(router, "polylock.create-table=true", "polylock.share-pool=" + share)
                .run(context -> assertThat(pool.isRunning()).isTrue());

        assertThat(output.getAll().contains("Polylock shares the DataSource")).hasToString(warned);
    }

    @ParameterizedTest
    @ValueSource(strings = {"polylock.url=", "unused="})
    void createsTheConfiguredTable(String property) {
        application(pool, "polylock.table=other", "polylock.create-table=true", property + postgres.url())
                .run(context -> assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                        .isTrue());

        assertThat(admin.queryForList("SELECT name FROM other", String.class)).contains("a");
    }

    @ParameterizedTest
    @ValueSource(strings = {"blocking", "asynchronous"})
    void theFirstCallCreatesTheTableInADatabaseThatCameLate(String call) {
        DataSource late = new DriverManagerDataSource(pool.getJdbcUrl(), call, "p3");
        application(late, "polylock.create-table=true").run(context -> {
            admin.execute("CREATE ROLE " + call + " LOGIN SUPERUSER PASSWORD 'p3'");
            DistributedLock lock = context.getBean(LockManager.class).lock("a");
            if (call.equals("blocking")) {
                lock.tryAcquire().orElseThrow().close();
            } else {
                lock.acquireAsync(Duration.ZERO).get(30, TimeUnit.SECONDS).close();
            }
        });
    }

    @Test
    void aStoppedApplicationHasNoConnectionOfLocks() {
        application(pool, "polylock.create-table=true").run(context -> {
            context.stop();
            Eventually.until(PATIENCE, () -> sessions().isEmpty());

            context.start();
            assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                    .isTrue();
        });
        Eventually.until(PATIENCE, () -> sessions().isEmpty());
    }

    @Test
    void refusesAKeyPrefix() {
        application(pool, "polylock.key-prefix=shop:")
                .run(context -> assertThat(context.getStartupFailure())
                        .hasMessageContaining("polylock.key-prefix has no effect"));
    }

    @Test
    void logsAMissingTableAtTheStart(CapturedOutput output) {
        assertStartsAndLogs(output, "has no table public.polylock; this creates it");
    }

    @Test
    @Tag("gate")
    void logsARefusedLoginAtTheStart(CapturedOutput output) {
        pool.setPassword("wrong");
        assertStartsAndLogs(output, "password");
    }

    private void assertStartsAndLogs(CapturedOutput output, String remedy) {
        application(pool).run(context -> {
            assertThat(context).hasNotFailed();
            Eventually.until(
                    PATIENCE,
                    () -> output.getAll()
                            .lines()
                            .anyMatch(line -> line.contains("at the start") && line.contains(remedy)));
        });
    }

    private static DataSourceScriptDatabaseInitializer script(DataSource dataSource) {
        DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
        settings.setMode(DatabaseInitializationMode.ALWAYS);
        settings.setSchemaLocations(List.of("classpath:io/polylock/jdbc/polylock.sql"));
        return new DataSourceScriptDatabaseInitializer(dataSource, settings);
    }

    @Import(DatabaseInitializationDependencyConfigurer.class)
    static class LockAtTheStart {
        @Bean
        Boolean free(LockManager manager) {
            return Application.isFree(manager, "a");
        }

        @Bean
        DataSourceScriptDatabaseInitializer migration(DataSource dataSource) {
            return script(dataSource);
        }
    }

    @Import(DatabaseInitializationDependencyConfigurer.class)
    static class MigrationWithManager {
        @Bean
        DataSourceScriptDatabaseInitializer migration(DataSource dataSource, LockManager manager) {
            return script(dataSource);
        }
    }

    @Import({DatabaseInitializationDependencyConfigurer.class, LockedStartTest.Job.class})
    static class MigrationWithLockedCall {
        @Bean
        String userOfTheManager(LockManager manager) {
            return "created before the migration";
        }

        @Bean
        DataSourceScriptDatabaseInitializer migration(DataSource dataSource, LockedStartTest.Job job) {
            DataSourceScriptDatabaseInitializer script = script(dataSource);
            script.initializeDatabase();
            assertThatCode(job::run).doesNotThrowAnyException();
            return script;
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {LockAtTheStart.class, MigrationWithManager.class, MigrationWithLockedCall.class})
    void opensAfterTheMigrationsUnlessTheyNeedTheManager(Class<?> beans) {
        application(pool)
                .withUserConfiguration(beans)
                .run(context -> assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                        .isTrue());
    }
}
