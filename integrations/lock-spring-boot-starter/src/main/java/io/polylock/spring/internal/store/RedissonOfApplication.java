// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import io.polylock.redisson.RedissonLockBackend;
import io.polylock.spi.LockBackend;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.PolylockProperties;
import io.polylock.spring.internal.support.PrivateMembers;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.commons.logging.LogFactory;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.BaseMasterSlaveServersConfig;
import org.redisson.config.Config;
import org.redisson.config.SingleServerConfig;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;

/** Opens the backend on a small client with the settings of the application's, whose blocking commands can use up its pool. */
public final class RedissonOfApplication {

    private RedissonOfApplication() {}

    public static LockBackend open(
            RedissonClient application, LockConnections connections, PolylockProperties properties) {
        properties.requireNoKeyPrefix("lock-redisson");
        RedissonLockBackend.of(application).close(); // refuses a wrapper and an old version
        RedissonClient client = properties.sharePool() ? application : copy((Redisson) application, connections);
        RedissonLockBackend backend = RedissonLockBackend.of(client);
        return connections.retention().given().map(backend::withRetention).orElse(backend);
    }

    /** Connects now if the application's client has done so, because finding the master can take longer than a call waits. */
    private static RedissonClient copy(Redisson application, LockConnections connections) {
        Redisson copy =
                create(settings(application, connections.poolSize(LockConnections.REDIS_POOL_SIZE)), connections);
        try {
            if (!application.getServiceManager().getCfg().isLazyInitialization()) {
                var _ = copy.getCommandExecutor().getConnectionManager().getEntrySet();
            }
        } catch (RuntimeException e) {
            LogFactory.getLog(Locked.class).debug("The Redisson client of the locks connects at the first call", e);
        }
        return copy;
    }

    /** The threads are daemons, because a job may shut down its own client and end without closing the context. */
    private static Redisson create(Config config, LockConnections connections) {
        CustomizableThreadFactory daemons = new CustomizableThreadFactory("polylock-redisson-");
        daemons.setDaemon(true);
        ExecutorService threads = Executors.newCachedThreadPool(daemons);
        Redisson client = (Redisson) Redisson.create(config.setExecutor(threads).setNettyExecutor(threads));
        // Redisson has no setting for the thread of its timer, which a lazy client has not started yet.
        PrivateMembers.read(
                        client.getServiceManager().getTimer(),
                        "workerThread",
                        "the timer of Redisson keeps the JVM alive: close the application context")
                .filter(Thread.class::isInstance)
                .map(Thread.class::cast)
                .filter(timer -> !timer.isAlive())
                .ifPresent(timer -> timer.setDaemon(true));
        connections.own(client, RedissonClient::shutdown);
        connections.own(threads, ExecutorService::shutdown);
        return client;
    }

    /** {@code getConfig()} returns the object of the application, which may have changed it for another client. */
    private static Config settings(Redisson application, int poolSize) {
        Config config = new Config(application.getServiceManager().getCfg())
                .setLazyInitialization(true)
                .setNettyThreads(2)
                .setConnectionListener(null);
        if (config.isSingleConfig()) {
            SingleServerConfig server = config.useSingleServer().setConnectionPoolSize(poolSize);
            server.setConnectionMinimumIdleSize(Math.min(1, server.getConnectionMinimumIdleSize()));
        } else {
            BaseMasterSlaveServersConfig<?> servers = servers(config);
            servers.setMasterConnectionPoolSize(poolSize);
            servers.setMasterConnectionMinimumIdleSize(Math.min(1, servers.getMasterConnectionMinimumIdleSize()));
            servers.setSlaveConnectionMinimumIdleSize(Math.min(1, servers.getSlaveConnectionMinimumIdleSize()));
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
