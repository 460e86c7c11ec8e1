// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import static io.polylock.spring.internal.support.PolylockProperties.encoded;

import io.polylock.spring.internal.support.InvalidSetupException;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisNode;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.RedisStaticMasterReplicaConfiguration;

/** Writes a configuration of Spring Data Redis as a URL, so that the locks get connections of their own to that Redis. */
final class RedisUrlOfApplication {

    private RedisUrlOfApplication() {}

    static String of(String scheme, RedisConfiguration servers) {
        if (servers instanceof RedisSentinelConfiguration sentinel) {
            String master = Objects.requireNonNull(
                    Objects.requireNonNull(sentinel.getMaster()).getName());
            return scheme + "+sentinel://" + login(sentinel) + hosts(sentinel.getSentinels()) + "/" + encoded(master)
                    + "/" + sentinel.getDatabase() + sentinelLogin(sentinel);
        }
        if (servers instanceof RedisClusterConfiguration cluster) {
            return scheme + "+cluster://" + login(cluster) + hosts(cluster.getClusterNodes());
        }
        if (servers instanceof RedisStandaloneConfiguration server) {
            return scheme + "://" + login(server) + host(server.getHostName()) + ":" + server.getPort() + "/"
                    + server.getDatabase();
        }
        throw unsupported(
                servers instanceof RedisStaticMasterReplicaConfiguration
                        ? "a master with a fixed list of replicas"
                        : "a " + servers.getClass().getSimpleName());
    }

    static InvalidSetupException unsupported(String setting) {
        return new InvalidSetupException(
                "Polylock cannot use the RedisConnectionFactory, because it has " + setting,
                "set polylock.url to the master, such as redis://host:6379");
    }

    private static String login(RedisConfiguration.WithAuthentication server) {
        return text(server.getPassword())
                .map(password -> encoded(Objects.requireNonNullElse(server.getUsername(), "")) + ":" + password + "@")
                .orElse("");
    }

    private static String sentinelLogin(RedisSentinelConfiguration sentinel) {
        return text(sentinel.getSentinelPassword())
                .map(password -> "?sentinelPassword=" + password
                        + Optional.ofNullable(sentinel.getSentinelUsername())
                                .map(user -> "&sentinelUser=" + encoded(user))
                                .orElse(""))
                .orElse("");
    }

    private static Optional<String> text(RedisPassword password) {
        return password.toOptional().map(characters -> encoded(new String(characters)));
    }

    private static String hosts(Collection<RedisNode> nodes) {
        return nodes.stream()
                .map(node -> host(Objects.requireNonNull(node.getHost())) + ":" + node.getPort())
                .collect(Collectors.joining(","));
    }

    private static String host(String name) {
        return name.contains(":") && !name.startsWith("[") ? "[" + name + "]" : name;
    }
}
