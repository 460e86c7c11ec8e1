// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.lettuce.core.ClientOptions;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslProvider;
import io.polylock.redis.RedisLockBackendFactory;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.io.IOException;
import java.lang.reflect.Field;
import java.security.GeneralSecurityException;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLSocketFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** The Redis of a connection factory. The factory is read, because beans of the application may override the properties. */
final class RedisOfApplication {

    private final String url;
    private final Optional<SSLSocketFactory> tls;

    private RedisOfApplication(RedisConfiguration servers, Optional<SSLSocketFactory> tls) {
        this.url = RedisUrlOfApplication.of(tls.isPresent() ? "rediss" : "redis", servers);
        this.tls = tls;
    }

    static RedisOfApplication of(RedisConnectionFactory bean) {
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

    LockBackend open(PolylockProperties properties) {
        BackendUrl complete = properties.applyTo(url);
        RedisLockBackendFactory backends = new RedisLockBackendFactory();
        return tls.map(sockets -> backends.open(complete, sockets)).orElseGet(() -> backends.open(complete));
    }

    private static RedisOfApplication ofJedis(JedisConnectionFactory factory) {
        RedisConfiguration servers = Optional.<RedisConfiguration>ofNullable(factory.getSentinelConfiguration())
                .or(() -> Optional.ofNullable(factory.getClusterConfiguration()))
                .or(() -> Optional.ofNullable(factory.getStandaloneConfiguration()))
                .orElseThrow();
        return new RedisOfApplication(
                servers,
                factory.isUseSsl()
                        ? factory.getClientConfiguration()
                                .getSslSocketFactory()
                                .or(() -> Optional.of((SSLSocketFactory) SSLSocketFactory.getDefault()))
                        : Optional.empty());
    }

    /** A separate class, because an application with Jedis may lack Lettuce and Netty. */
    private static final class Lettuce {

        static RedisOfApplication read(LettuceConnectionFactory factory) {
            if (factory.getClientConfiguration()
                            .getRedisCredentialsProviderFactory()
                            .isPresent()
                    && factory.getPassword() == null) {
                throw RedisUrlOfApplication.unsupported("a credentials provider");
            }
            try {
                // The getters report localhost for a fixed list of replicas and for a configuration from a URL.
                Field field = LettuceConnectionFactory.class.getDeclaredField("configuration");
                field.setAccessible(true);
                return new RedisOfApplication(
                        field.get(factory) instanceof RedisConfiguration servers
                                ? servers
                                : factory.getStandaloneConfiguration(),
                        factory.isUseSsl() ? Optional.of(sockets(factory)) : Optional.empty());
            } catch (ReflectiveOperationException | IOException | GeneralSecurityException e) {
                throw RedisUrlOfApplication.unsupported("settings that cannot be read (" + e + ")");
            }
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
