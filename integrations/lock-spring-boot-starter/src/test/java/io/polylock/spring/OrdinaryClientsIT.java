// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.ReadMode;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Clients with their usual options, which must start, lock and close without a warning. */
@Tag("gate")
@ExtendWith(OutputCaptureExtension.class)
class OrdinaryClientsIT {

    @AutoClose
    private static final RedisSentinels REDIS = RedisSentinels.start(RedisServerOptions.DEFAULTS);

    private static final ApplicationContextRunner STARTER = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
            .withPropertyValues(Application.PATIENT_REQUESTS);

    static Stream<Named<ApplicationContextRunner>> applications() {
        RedisServer master = REDIS.master();
        String[] sentinels = REDIS.sentinels().stream()
                .map(each -> "redis://127.0.0.1:" + each.port())
                .toArray(String[]::new);
        return Stream.of(
                Named.of("a URL", STARTER.withPropertyValues("polylock.url=" + REDIS.url())),
                Named.of(
                        "Lettuce",
                        STARTER.withBean(
                                LettuceConnectionFactory.class,
                                () -> new LettuceConnectionFactory(master.host(), master.port()))),
                Named.of(
                        "Redisson",
                        redisson(config -> config.useSingleServer()
                                .setAddress(master.url())
                                .setDatabase(2))),
                Named.of(
                        "lazy Redisson",
                        redisson(config -> config.setLazyInitialization(true)
                                .useSingleServer()
                                .setAddress(master.url()))),
                Named.of(
                        "Redisson without connections to replicas",
                        redisson(config -> config.useSentinelServers()
                                .setMasterName(RedisSentinels.SERVICE)
                                .addSentinelAddress(sentinels)
                                .setReadMode(ReadMode.MASTER)
                                .setSlaveConnectionMinimumIdleSize(0)
                                .setSlaveConnectionPoolSize(0))));
    }

    @ParameterizedTest
    @MethodSource("applications")
    void locksWithoutAWarning(ApplicationContextRunner application, CapturedOutput log) {
        application.run(context -> assertThat(Application.isFree(context.getBean(LockManager.class), "job"))
                .isTrue());

        assertThat(log.getAll().lines()).noneMatch(line -> line.contains("WARN") && line.contains("olylock"));
    }

    @Test
    void theCopyOfAConnectedRedissonClientConnectsAtTheStart() {
        redisson(config -> config.useSingleServer()
                        .setAddress(REDIS.master().url())
                        .setClientName("shop")
                        .setConnectionMinimumIdleSize(1)
                        .setSubscriptionConnectionMinimumIdleSize(0))
                .run(context -> assertThat(String.join("\n", REDIS.master().ask("CLIENT", "LIST"))
                                .lines()
                                .filter(line -> line.contains(" name=shop ")))
                        .hasSize(2));
    }

    private static ApplicationContextRunner redisson(Consumer<Config> settings) {
        Config config = new Config().setNettyThreads(2);
        settings.accept(config);
        return STARTER.withBean(
                RedissonClient.class, () -> Redisson.create(config), bean -> bean.setDestroyMethodName("shutdown"));
    }
}
