// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lettuce.core.SslVerifyMode;
import io.polylock.LockManager;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.TestCertificates;
import io.polylock.servers.testing.Eventually;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.data.redis.autoconfigure.LettuceClientConfigurationBuilderCustomizer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.jdbc.core.JdbcTemplate;

/** The starter on the connections that an application has, without a URL for the locks. */
class StoresIT {

    private static final String NO_DATA_SOURCE =
            "spring.autoconfigure.exclude=" + "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration";
    private static final String NO_REDIS = "spring.autoconfigure.exclude="
            + "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration";

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Shop {

        @Bean
        Orders orders() {
            return new Orders();
        }

        @Bean(destroyMethod = "shutdown")
        @Profile("redisson")
        RedissonClient redisson(org.springframework.core.env.Environment environment) {
            Config config = new Config();
            config.useSingleServer()
                    .setAddress(environment.getRequiredProperty("redisson.address"))
                    .setTimeout(30_000);
            return Redisson.create(config);
        }
    }

    interface Work<T> {
        T run();
    }

    static class Orders {

        @Locked(value = "orders", key = "#id")
        public <T> T with(long id, Work<T> work) {
            return work.run();
        }
    }

    @Test
    void keepsTheLocksInTheRedisOfSpringData() {
        try (RedisServer redis = RedisServer.start();
                ConfigurableApplicationContext context =
                        Application.start(Shop.class, NO_DATA_SOURCE, "spring.data.redis.port=" + redis.port())) {
            StringRedisTemplate template = context.getBean(StringRedisTemplate.class);

            Set<String> keys = context.getBean(Orders.class).with(42, () -> template.keys("lock:*"));
            assertThat(keys).contains("lock:orders/42");
            assertThat(template.hasKey("lock:orders/42")).isFalse();
        }
    }

    @Test
    void keepsTheLocksInTheDatabaseOfTheApplication() {
        try (PostgresServer postgres = PostgresServer.start();
                ConfigurableApplicationContext context = Application.start(
                        Shop.class,
                        NO_REDIS,
                        "spring.datasource.url=" + postgres.url(),
                        "spring.sql.init.mode=always",
                        "spring.sql.init.schema-locations=classpath:io/polylock/jdbc/polylock.sql")) {
            JdbcTemplate database = context.getBean(JdbcTemplate.class);

            List<String> names = context.getBean(Orders.class)
                    .with(
                            42,
                            () -> database.queryForList(
                                    "SELECT name FROM polylock WHERE owner IS NOT NULL", String.class));
            assertThat(names).containsExactly("orders/42");
        }
    }

    @Test
    void keepsTheLocksWhereTheRedissonClientDoes() {
        try (RedisServer redis = RedisServer.start();
                ConfigurableApplicationContext context = Application.start(
                        Shop.class,
                        NO_DATA_SOURCE
                                + ",org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
                        "spring.profiles.active=redisson",
                        "redisson.address=" + redis.url())) {
            RedissonClient client = context.getBean(RedissonClient.class);

            boolean locked = context.getBean(Orders.class)
                    .with(42, () -> client.getLock("orders/42").isLocked());
            assertThat(locked).isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"lettuce", "jedis"})
    @Tag("gate")
    void usesTheServerOfABeanWithAnSslBundleAndAKeyPrefix(String client) {
        TestCertificates certificates = TestCertificates.create();
        try (RedisServer redis = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(certificates))) {
            int port = URI.create(redis.url()).getPort();
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(
                            PolylockAutoConfiguration.class,
                            DataRedisAutoConfiguration.class,
                            SslAutoConfiguration.class))
                    .withBean(Orders.class)
                    .withBean(
                            RedisStandaloneConfiguration.class,
                            () -> new RedisStandaloneConfiguration("127.0.0.1", port))
                    .withPropertyValues(
                            "polylock.key-prefix=a&b:",
                            "spring.data.redis.port=" + port,
                            "spring.data.redis.database=3",
                            "spring.data.redis.client-type=" + client,
                            "spring.data.redis.ssl.bundle=redis",
                            "spring.ssl.bundle.jks.redis.truststore.location=file:" + certificates.trustStore(),
                            "spring.ssl.bundle.jks.redis.truststore.password=" + TestCertificates.PASSWORD)
                    .run(context -> {
                        StringRedisTemplate template = context.getBean(StringRedisTemplate.class);
                        Set<String> keys = context.getBean(Orders.class).with(42, () -> template.keys("*"));
                        assertThat(keys).contains("a&b:orders/42");
                    });
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("gate")
    void verifiesTheHostOnlyIfLettuceDoes(SslVerifyMode mode) {
        TestCertificates certificates = TestCertificates.createFor("dns:elsewhere.invalid");
        try (RedisServer redis = RedisServer.start(RedisServerOptions.DEFAULTS.withTls(certificates))) {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(
                            PolylockAutoConfiguration.class,
                            DataRedisAutoConfiguration.class,
                            SslAutoConfiguration.class))
                    .withBean(
                            LettuceClientConfigurationBuilderCustomizer.class,
                            () -> builder -> builder.useSsl().verifyPeer(mode))
                    .withPropertyValues(
                            Application.PATIENT_REQUESTS,
                            "spring.data.redis.host=127.0.0.1",
                            "spring.data.redis.port=" + URI.create(redis.url()).getPort(),
                            "spring.data.redis.ssl.bundle=redis",
                            "spring.ssl.bundle.jks.redis.truststore.location=file:" + certificates.trustStore(),
                            "spring.ssl.bundle.jks.redis.truststore.password=" + TestCertificates.PASSWORD)
                    .run(context -> {
                        LockManager locks = context.getBean(LockManager.class);
                        if (mode == SslVerifyMode.FULL) {
                            assertThatThrownBy(locks.lock("job")::tryAcquire).hasMessageContaining("for another host");
                        } else {
                            locks.lock("job").tryAcquire().orElseThrow().close();
                        }
                    });
        }
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void logsARefusedLoginAtTheStart(CapturedOutput output) {
        try (RedisServer redis = RedisServer.start(RedisServerOptions.DEFAULTS.withPassword("right"))) {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                    .withPropertyValues(
                            Application.PATIENT_REQUESTS, "polylock.url=redis://:s3cret@127.0.0.1:" + redis.port())
                    .run(context -> {
                        assertThat(context).hasNotFailed();
                        Eventually.until(
                                Duration.ofSeconds(30), () -> output.getAll().contains("password"));
                        assertThat(output).contains("at the start").doesNotContain("s3cret");
                    });
        }
    }
}
