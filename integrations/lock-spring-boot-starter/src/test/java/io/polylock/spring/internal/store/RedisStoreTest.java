// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spring.PolylockAutoConfiguration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSocketConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettucePoolingClientConfiguration;

/** The settings of Spring Data Redis, on each version of Spring Boot. No test connects. */
class RedisStoreTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class, DataRedisAutoConfiguration.class))
            .withPropertyValues("polylock.url=memory:RedisStoreTest");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            port=1                                        | redis://localhost:1/0
            host=::1,password=p@ss,database=3             | redis://:p%40ss@[::1]:6379/3
            username=u,password=p w,ssl.enabled=true      | rediss://u:p%20w@localhost:6379/0
            url=rediss://u:p@db:1/2,database=2            | rediss://u:p@db:1/2
            cluster.nodes=a:1;b:2,password=p              | redis+cluster://:p@a:1,b:2
            sentinel.nodes=a:1;b:2,sentinel.master=m      | redis+sentinel://a:1,b:2/m/0
            sentinel.nodes=a:1,sentinel.master=m,sentinel.username=u,sentinel.password=p | redis+sentinel://a:1/m/0?sentinelPassword=p&sentinelUser=u
            """)
    void usesTheRedisOfSpringData(String properties, String url) {
        String[] given = ("spring.data.redis." + properties.replace(",", ",spring.data.redis."))
                .replace(';', ',')
                .split(",(?=spring)", -1);

        runner.withPropertyValues(given).run(context -> {
            assertThat(context).hasNotFailed().hasSingleBean(LockStore.class);
            assertThat(RedisOfApplication.of(context.getBean(RedisConnectionFactory.class))
                            .url())
                    .isEqualTo(url);
            LockBackend.open(BackendUrl.parse(url)).close();
        });
    }

    @Test
    void readsAFactoryThatWasMadeFromAUrl() {
        var factory =
                new LettuceConnectionFactory(LettuceConnectionFactory.createRedisConfiguration("redis://u:p@db:1/2"));

        assertThat(RedisOfApplication.of(factory).url()).isEqualTo("redis://u:p@db:1/2");
    }

    @Test
    void refusesAUnixSocket() {
        var factory = new LettuceConnectionFactory(new RedisSocketConfiguration("unused"));

        assertThatIllegalStateException()
                .isThrownBy(() -> RedisOfApplication.of(factory))
                .withMessageContaining("set polylock.url");
    }

    @ParameterizedTest
    @CsvSource({"database=0,-1", "lettuce.pool.enabled=true,8", "lettuce.pool.max-active=3,3"})
    void onlyAConfiguredPoolLimitsLettuce(String property, int limit) {
        runner.withPropertyValues("spring.data.redis." + property).run(context -> {
            var client = (LettucePoolingClientConfiguration)
                    context.getBean(LettuceConnectionFactory.class).getClientConfiguration();
            assertThat(client.getPoolConfig().getMaxTotal()).isEqualTo(limit);
        });
    }

    @Test
    void refusesARedisConnectionThatNoUrlDescribes() {
        runner.withPropertyValues("polylock.url=", "spring.data.redis.masterreplica.nodes=a:1")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContainingAll("a fixed list of replicas", "set polylock.url"));
    }
}
