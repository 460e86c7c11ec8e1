// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.redisson.Redisson;
import org.redisson.api.NodeType;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisClient;
import org.redisson.client.codec.StringCodec;
import org.redisson.client.protocol.RedisCommands;
import org.redisson.config.SentinelServersConfig;
import org.redisson.connection.SentinelConnectionManager;
import org.redisson.misc.RedisURI;

/** Asks the sentinels of a connected client for their master, on connections that last for one question. Thread-safe. */
public final class SentinelQuery {

    private final Redisson client;

    /**
     * The answer of a sentinel to {@code SENTINEL MASTER}.
     *
     * @param epoch increases with each failover
     */
    public record View(InetSocketAddress master, long epoch, List<String> flags) {

        public boolean isFailingOver() {
            return flags.contains("failover_in_progress");
        }

        public boolean reachesMaster() {
            return !flags.contains("s_down") && !flags.contains("disconnected");
        }
    }

    public SentinelQuery(RedissonClient client) {
        this.client = (Redisson) client;
    }

    /** Includes the configured sentinels, because Redisson forgets those that another sentinel cannot reach. */
    public List<CompletableFuture<View>> askAll() {
        Set<RedisURI> addresses = new LinkedHashSet<>();
        manager()
                .getSentinels()
                .forEach(known -> addresses.add(known.getConfig().getAddress()));
        for (String configured : config().getSentinelAddresses()) {
            RedisURI address = new RedisURI(configured);
            addresses.add(mapped(address.getScheme(), address.getHost(), Integer.toString(address.getPort())));
        }
        return addresses.stream()
                .map(address -> CompletableFuture.completedFuture(address).thenCompose(this::ask))
                .toList();
    }

    private CompletableFuture<View> ask(RedisURI address) {
        RedisClient sentinel = manager().createClient(NodeType.SENTINEL, address, null);
        // the application's connection listeners must not take these connections for changes of the topology
        sentinel.getConfig().setConnectedListener(_ -> {}).setDisconnectedListener(_ -> {});
        return sentinel.connectAsync()
                .thenCompose(connection -> connection.<Map<String, String>, Map<String, String>>async(
                        StringCodec.INSTANCE, RedisCommands.SENTINEL_MASTER, config().getMasterName()))
                .whenComplete((_, _) -> {
                    var _ = sentinel.shutdownAsync();
                })
                .thenCompose(fields -> view(address.getScheme(), fields))
                .toCompletableFuture();
    }

    private CompletableFuture<View> view(String scheme, Map<String, String> fields) {
        return manager()
                .getServiceManager()
                .resolve(mapped(scheme, fields.getOrDefault("ip", ""), fields.getOrDefault("port", "")))
                .thenApply(master -> new View(
                        master,
                        Long.parseLong(fields.getOrDefault("config-epoch", "0")),
                        List.of(fields.getOrDefault("flags", "").split(",", -1))));
    }

    /** Applies the client's NAT mapper. */
    private RedisURI mapped(String scheme, String host, String port) {
        return manager().getServiceManager().toURI(scheme, host, port);
    }

    private SentinelServersConfig config() {
        return client.getConfig().useSentinelServers();
    }

    private SentinelConnectionManager manager() {
        return (SentinelConnectionManager) client.getCommandExecutor().getConnectionManager();
    }
}
