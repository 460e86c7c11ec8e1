// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.SslVerifyMode;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslProvider;
import io.polylock.redis.RedisLockBackendFactory;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spring.internal.support.PolylockProperties;
import java.io.IOException;
import java.lang.reflect.Field;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLSocketFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;
import redis.clients.jedis.DefaultRedisCredentials;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisCredentials;

/** The Redis of a connection factory. The factory is read, because beans of the application may override the properties. */
public final class RedisOfApplication {

    private final String url;
    private final Optional<SSLSocketFactory> tls;
    private final RedisLockBackendFactory backends;

    private RedisOfApplication(String url, Optional<SSLSocketFactory> tls, RedisLockBackendFactory backends) {
        this.url = url;
        this.tls = tls;
        this.backends = backends;
    }

    public static RedisOfApplication of(RedisConnectionFactory bean) {
        Object factory = Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean);
        if (factory instanceof JedisConnectionFactory jedis) {
            return ofJedis(jedis);
        }
        if (factory instanceof LettuceConnectionFactory lettuce && !AopUtils.isAopProxy(factory)) {
            return Lettuce.read(lettuce);
        }
        throw RedisUrlOfApplication.unsupported("the type " + factory.getClass().getName());
    }

    String url() {
        return url;
    }

    public LockBackend open(LockConnections connections, PolylockProperties properties) {
        String pool = Integer.toString(connections.poolSize(LockConnections.REDIS_POOL_SIZE));
        BackendUrl complete =
                properties.applyTo(PolylockProperties.withOption(url, "pool", pool), connections.retention());
        return tls.map(sockets -> backends.open(complete, sockets)).orElseGet(() -> backends.open(complete));
    }

    private static RedisOfApplication ofJedis(JedisConnectionFactory factory) {
        RedisConfiguration servers = Optional.<RedisConfiguration>ofNullable(factory.getSentinelConfiguration())
                .or(() -> Optional.ofNullable(factory.getClusterConfiguration()))
                .or(() -> Optional.ofNullable(factory.getStandaloneConfiguration()))
                .orElseThrow();
        return new RedisOfApplication(
                RedisUrlOfApplication.of(factory.isUseSsl() ? "rediss" : "redis", servers),
                factory.isUseSsl()
                        ? factory.getClientConfiguration()
                                .getSslSocketFactory()
                                .or(() -> Optional.of((SSLSocketFactory) SSLSocketFactory.getDefault()))
                        : Optional.empty(),
                withProviderOf(factory));
    }

    /** Only a customizer can set a provider. Its result is read, because a second run could create a provider that is not started. */
    @SuppressWarnings({"deprecation", "removal"}) // the only name in Spring Boot 4.0
    private static RedisLockBackendFactory withProviderOf(JedisConnectionFactory factory) {
        RedisLockBackendFactory backends = new RedisLockBackendFactory();
        if (factory.getClientConfiguration().getCustomizer().isPresent()
                && new DirectFieldAccessor(factory).getPropertyValue("clientConfig")
                        instanceof JedisClientConfig client) {
            return backends.withCredentials(
                    Objects.requireNonNullElse(client.getAuthXManager(), client.getCredentialsProvider()));
        }
        return backends;
    }

    /** A separate class, because an application with Jedis may lack Lettuce and Netty. */
    private static final class Lettuce {

        /** Only ends the thread that waits for the provider. A request keeps its own timeout. */
        private static final Duration PROVIDER_ANSWERS_WITHIN = Duration.ofSeconds(30);

        static RedisOfApplication read(LettuceConnectionFactory factory) {
            try {
                // The getters report localhost for a fixed list of replicas and for a configuration from a URL.
                Field field = LettuceConnectionFactory.class.getDeclaredField("configuration");
                field.setAccessible(true);
                RedisConfiguration servers = field.get(factory) instanceof RedisConfiguration given
                        ? given
                        : factory.getStandaloneConfiguration();
                String url = RedisUrlOfApplication.of(factory.isUseSsl() ? "rediss" : "redis", servers);
                return new RedisOfApplication(
                        factory.isUseSsl() && factory.getClientConfiguration().getVerifyMode() != SslVerifyMode.FULL
                                ? PolylockProperties.withOption(url, "verifyHost", "false")
                                : url,
                        factory.isUseSsl() ? Optional.of(sockets(factory)) : Optional.empty(),
                        factory.getClientConfiguration()
                                .getRedisCredentialsProviderFactory()
                                .map(providers -> withProviders(providers, servers))
                                .orElseGet(RedisLockBackendFactory::new));
            } catch (ReflectiveOperationException | IOException | GeneralSecurityException e) {
                throw RedisUrlOfApplication.unsupported("settings that cannot be read (" + e + ")");
            }
        }

        private static RedisLockBackendFactory withProviders(
                RedisCredentialsProviderFactory providers, RedisConfiguration servers) {
            RedisLockBackendFactory plain = new RedisLockBackendFactory();
            RedisLockBackendFactory backends = Optional.ofNullable(providers.createCredentialsProvider(servers))
                    .map(provider -> plain.withCredentials(forJedis(provider)))
                    .orElse(plain);
            return servers instanceof RedisSentinelConfiguration sentinels
                    ? backends.withSentinelCredentials(forJedis(providers.createSentinelCredentialsProvider(sentinels)))
                    : backends;
        }

        private static Supplier<RedisCredentials> forJedis(RedisCredentialsProvider provider) {
            return () -> provider.resolveCredentials()
                    .map(login -> new DefaultRedisCredentials(
                            login.hasUsername() ? login.getUsername() : "",
                            login.hasPassword() ? login.getPassword() : new char[0]))
                    .blockOptional(PROVIDER_ANSWERS_WITHIN)
                    .orElseThrow();
        }

        private static SSLSocketFactory sockets(LettuceConnectionFactory factory)
                throws IOException, GeneralSecurityException {
            ClientOptions options =
                    factory.getClientConfiguration().getClientOptions().orElseGet(ClientOptions::create);
            JdkSslContext netty = (JdkSslContext) options.getSslOptions()
                    .createSslContextBuilder()
                    .sslProvider(SslProvider.JDK)
                    .build();
            return netty.context().getSocketFactory();
        }
    }
}
