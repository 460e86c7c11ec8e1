// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.redisson.RedissonLockBackend;
import io.polylock.spi.LockBackend;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.BaseMasterSlaveServersConfig;
import org.redisson.config.Config;

/** Opens the backend on a small client with the settings of the application's, whose blocking commands can use up its pool. */
final class RedissonOfApplication {

    private RedissonOfApplication() {}

    static LockBackend open(RedissonClient application, LockConnections connections, PolylockProperties properties) {
        properties.requireNoKeyPrefix("lock-redisson");
        RedissonLockBackend.of(application).close(); // refuses a wrapper and an old version
        RedissonClient client = properties.sharePool()
                ? application
                : connections.own(
                        Redisson.create(settings(
                                (Redisson) application, connections.poolSize(LockConnections.REDIS_POOL_SIZE))),
                        RedissonClient::shutdown);
        return RedissonLockBackend.of(client).withRetention(properties.retention());
    }

    /** {@code getConfig()} returns the object of the application, which may have changed it for another client. */
    private static Config settings(Redisson application, int poolSize) {
        Config config = new Config(application.getServiceManager().getCfg())
                .setLazyInitialization(true)
                .setNettyThreads(2)
                .setThreads(2)
                .setConnectionListener(null);
        if (config.isSingleConfig()) {
            config.useSingleServer().setConnectionPoolSize(poolSize).setConnectionMinimumIdleSize(1);
        } else {
            BaseMasterSlaveServersConfig<?> servers = servers(config);
            servers.setMasterConnectionPoolSize(poolSize);
            servers.setMasterConnectionMinimumIdleSize(1);
            servers.setSlaveConnectionMinimumIdleSize(1);
        }
        return config;
    }

    private static BaseMasterSlaveServersConfig<?> servers(Config config) {
        if (config.isClusterConfig()) {
            return config.useClusterServers();
        }
        if (config.isSentinelConfig()) {
            return config.useSentinelServers();
        }
        try {
            return config.useReplicatedServers();
        } catch (IllegalStateException otherTopology) {
            return config.useMasterSlaveServers();
        }
    }
}
