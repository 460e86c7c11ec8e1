// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import java.util.stream.Stream;
import org.redisson.config.BaseConfig;
import org.redisson.config.ClusterServersConfig;
import org.redisson.config.Config;
import org.redisson.config.ConfigSupport;
import org.redisson.config.MasterSlaveServersConfig;
import org.redisson.config.ReplicatedServersConfig;
import org.redisson.config.SentinelServersConfig;
import org.redisson.config.SingleServerConfig;
import org.redisson.misc.RedisURI;

/** Checks the server addresses in a configuration of Redisson, for every topology. */
final class ServerAddresses {

    private ServerAddresses() {}

    /**
     * True if Redisson can parse all addresses. Otherwise it would fail when it connects, and its message could quote a part of
     * the password as the port.
     */
    static boolean areReadable(Config config) {
        return of(ConfigSupport.getConfig(config)).allMatch(ServerAddresses::isReadable);
    }

    private static Stream<String> of(BaseConfig<?> servers) {
        return switch (servers) {
            case SingleServerConfig single -> Stream.of(single.getAddress());
            case SentinelServersConfig sentinels -> sentinels.getSentinelAddresses().stream();
            case ClusterServersConfig cluster -> cluster.getNodeAddresses().stream();
            case ReplicatedServersConfig replicated -> replicated.getNodeAddresses().stream();
            case MasterSlaveServersConfig known ->
                Stream.concat(Stream.of(known.getMasterAddress()), known.getSlaveAddresses().stream());
            default -> Stream.empty();
        };
    }

    private static boolean isReadable(String text) {
        try {
            RedisURI address = new RedisURI(text);
            return text.indexOf('@') < 0 || address.getPassword() != null;
        } catch (RuntimeException _) { // not passed on, because it quotes the address, which may contain a password
            return false;
        }
    }
}
