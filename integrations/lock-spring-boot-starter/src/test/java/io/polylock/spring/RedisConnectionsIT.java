// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.TestCertificates;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.net.MalformedURLException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.BaseConfig;
import org.redisson.config.Config;
import org.redisson.config.NameMapper;
import org.redisson.config.ReadMode;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.SpringProperties;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** The connections of locks in Redis, beside those of the application and while it is stopped. */
class RedisConnectionsIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private final RedisServer redis = RedisServer.start();
    private final ApplicationContextRunner starter = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
            .withPropertyValues(Application.PATIENT_REQUESTS);
    private final ApplicationContextRunner withUrl = starter.withPropertyValues("polylock.url=" + redis.url());

    @AfterEach
    void stop() {
        redis.close();
    }

    /** Leaves out the connection that asks. */
    private List<String> connections() {
        return String.join("\n", redis.ask("CLIENT", "LIST"))
                .lines()
                .filter(line -> line.contains("addr=") && !line.contains("cmd=client"))
                .toList();
    }

    private ApplicationContextRunner withLettuce() {
        return starter.withBean(
                LettuceConnectionFactory.class, () -> new LettuceConnectionFactory(redis.host(), redis.port()));
    }

    private ApplicationContextRunner withRedisson() {
        Config config = new Config().setNettyThreads(2).setLazyInitialization(true);
        config.useSingleServer()
                .setAddress(redis.url())
                .setDatabase(3)
                .setTimeout(30_000)
                .setConnectionPoolSize(1)
                .setConnectionMinimumIdleSize(1);
        RedissonClient client = Redisson.create(config);
        config.useSingleServer().setDatabase(4); // as for a second client
        return starter.withBean(RedissonClient.class, () -> client, bean -> bean.setDestroyMethodName("shutdown"));
    }

    @Test
    void locksWhileThePoolOfRedissonIsBusy() {
        withRedisson().run(context -> {
            var blocked = context.getBean(RedissonClient.class)
                    .getBlockingQueue("jobs")
                    .takeAsync();
            Eventually.until(PATIENCE, () -> connections().toString().contains("cmd=blpop"));

            assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                    .isTrue();
            assertThat(connections()).allMatch(line -> line.contains(" db=3 "));
            blocked.cancel(true);
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"single server", "master"})
    void keepsNoIdleConnectionIfRedissonKeepsNone(String topology) {
        Config config = new Config().setNettyThreads(2);
        BaseConfig<?> servers = topology.equals("master")
                ? config.useMasterSlaveServers()
                        .setMasterAddress(redis.url())
                        .setReadMode(ReadMode.MASTER)
                        .setMasterConnectionMinimumIdleSize(0)
                        .setSubscriptionConnectionMinimumIdleSize(0)
                : config.useSingleServer()
                        .setAddress(redis.url())
                        .setConnectionMinimumIdleSize(0)
                        .setSubscriptionConnectionMinimumIdleSize(0);
        servers.setTimeout(30_000);
        servers.setIdleConnectionTimeout(500);
        starter.withBean(
                        RedissonClient.class,
                        () -> Redisson.create(config),
                        bean -> bean.setDestroyMethodName("shutdown"))
                .run(context -> {
                    LockManager manager = context.getBean(LockManager.class);
                    assertThat(Application.isFree(manager, "a")).isTrue();

                    Eventually.until(PATIENCE, () -> connections().isEmpty());
                    assertThat(Application.isFree(manager, "a")).isTrue();
                });
    }

    @Test
    void theThreadsOfTheLocksAreDaemonsAndEndWithTheContext() {
        ApplicationContextRunner application = withRedisson();
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        application.run(context -> {
            assertThat(Application.isFree(context.getBean(LockManager.class), "a"))
                    .isTrue();
            List<Thread> threads = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread ->
                            !before.contains(thread) && thread.getName().contains("redisson"))
                    .toList();
            assertThat(threads).isNotEmpty().allMatch(Thread::isDaemon);

            context.close();
            Eventually.until(PATIENCE, () -> threads.stream().noneMatch(Thread::isAlive));
        });
    }

    @Test
    @Tag("gate")
    void theClientOfTheLocksHasTheTlsTheLoginAndTheNamesOfRedisson() throws MalformedURLException {
        TestCertificates certificates = TestCertificates.create();
        try (RedisServer secured = RedisServer.start(
                RedisServerOptions.DEFAULTS.withTls(certificates).withPassword("secret"))) {
            Config config = new Config();
            config.useSingleServer()
                    .setAddress(
                            "rediss://127.0.0.1:" + URI.create(secured.url()).getPort());
            config.setPassword("secret")
                    .setSslTruststore(certificates.trustStore().toUri().toURL())
                    .setSslTruststorePassword(TestCertificates.PASSWORD)
                    .setNameMapper(new NameMapper() {
                        @Override
                        public String map(String name) {
                            return "shop:" + name;
                        }

                        @Override
                        public String unmap(String name) {
                            return name.substring("shop:".length());
                        }
                    });
            assertSharesLocksWith(config);
        }
    }

    @Test
    @Tag("gate")
    void theClientOfTheLocksHasTheTopologyOfRedisson() {
        try (RedisSentinels sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS);
                RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS)) {
            Stream.<Consumer<Config>>of(
                            config -> config.useClusterServers()
                                    .addNodeAddress(cluster.masters().get(0).url()),
                            config -> config.useSentinelServers()
                                    .setMasterName(RedisSentinels.SERVICE)
                                    .addSentinelAddress(
                                            sentinels.sentinels().get(0).url()),
                            config -> config.useReplicatedServers()
                                    .addNodeAddress(
                                            sentinels.master().url(),
                                            sentinels.replica().url()),
                            config -> config.useMasterSlaveServers()
                                    .setMasterAddress(sentinels.master().url())
                                    .addSlaveAddress(sentinels.replica().url()))
                    .forEach(topology -> {
                        Config config = new Config();
                        topology.accept(config);
                        assertSharesLocksWith(config);
                    });
        }
    }

    private void assertSharesLocksWith(Config config) {
        starter.withBean(
                        RedissonClient.class,
                        () -> Redisson.create(config.setNettyThreads(2)),
                        bean -> bean.setDestroyMethodName("shutdown"))
                .run(context -> {
                    try (Lease lease =
                            context.getBean(LockManager.class).lock("a").acquire(PATIENCE)) {
                        assertThat(context.getBean(RedissonClient.class)
                                        .getLock(lease.lockName())
                                        .isLocked())
                                .isTrue();
                    }
                });
    }

    @ParameterizedTest
    @CsvSource({"redisson,false,0", "redisson,true,2", "lettuce,false,0"})
    void aStoppedApplicationHasOnlyItsOwnConnections(String client, String share, int own) {
        ApplicationContextRunner application = client.equals("redisson") ? withRedisson() : withLettuce();
        application.withPropertyValues("polylock.share-pool=" + share).run(context -> {
            LockManager manager = context.getBean(LockManager.class);
            assertThat(Application.isFree(manager, "a")).isTrue();

            context.stop();
            Eventually.until(PATIENCE, () -> connections().size() <= own);
            assertThat(connections().isEmpty()).isEqualTo(own == 0);

            context.start();
            manager.lock("a")
                    .acquireAsync(PATIENCE)
                    .get(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                    .close();
        });
    }

    @Test
    void thePoolSizeReachesTheRedisOfSpringData() {
        withLettuce()
                .withPropertyValues("polylock.pool-size=2000")
                .run(context -> assertThat(context).getFailure().hasMessageContaining("option 'pool'"));
    }

    @Test
    void aStoppedApplicationKeepsItsLeasesAndLocksAtShutdown() {
        DisposableBean[] atShutdown = new DisposableBean[1];
        withUrl.withBean(DisposableBean.class, () -> () -> atShutdown[0].destroy())
                .run(context -> {
                    LockManager manager = context.getBean(LockManager.class);
                    Lease lease = manager.lock("a").acquire(PATIENCE);
                    context.stop();
                    Eventually.until(PATIENCE, () -> connections().isEmpty());

                    manager.lock("a").extend(lease);
                    assertThat(Application.isFree(manager, "a")).isFalse();
                    atShutdown[0] = lease::close;
                });

        assertThat(redis.ask("EXISTS", "lock:a").toString()).contains("0");
        Eventually.until(PATIENCE, () -> connections().isEmpty());
    }

    @Test
    void aWaitingCallKeepsItsSignals() {
        withUrl.withPropertyValues("polylock.close-grace=10ms").run(context -> {
            LockManager manager = context.getBean(LockManager.class);
            RecordingSignalListener signals = new RecordingSignalListener();
            var _ = manager.feature(ReleaseSignals.class).orElseThrow().watch(new LockName("a"), signals, PATIENCE);

            context.stop();

            assertThat(connections()).anyMatch(line -> !line.contains(" sub=0 psub=0 ssub=0 "));
        });
    }

    /** The processor of lifecycles has read the property before, so it makes no checkpoint. */
    @Test
    void aCheckpointAtTheEndOfTheRefreshFindsNoConnection() {
        withUrl.run(context -> assertThat(context).hasNotFailed());
        SpringProperties.setProperty("spring.context.checkpoint", "onRefresh");
        try {
            withUrl.withUserConfiguration(LockAtTheStart.class)
                    .run(context ->
                            Eventually.until(PATIENCE, () -> connections().isEmpty()));
        } finally {
            SpringProperties.setProperty("spring.context.checkpoint", null);
        }
    }

    static class LockAtTheStart {
        LockAtTheStart(LockManager manager) {
            assertThat(Application.isFree(manager, "a")).isTrue();
        }
    }
}
