// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.master.SentinelView;
import io.polylock.redissupport.internal.master.ServerFacts;
import io.polylock.spi.BackendUrl.Host;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.redisson.Redisson;
import org.redisson.api.NodeType;
import org.redisson.api.RedissonClient;
import org.redisson.client.RedisClient;
import org.redisson.client.RedisClientConfig;
import org.redisson.client.RedisConnection;
import org.redisson.client.codec.StringCodec;
import org.redisson.client.protocol.RedisCommand;
import org.redisson.client.protocol.RedisCommands;
import org.redisson.config.SentinelServersConfig;
import org.redisson.connection.ConnectionManager;
import org.redisson.connection.MasterSlaveEntry;
import org.redisson.connection.SentinelConnectionManager;
import org.redisson.misc.RedisURI;

/** Asks the sentinels, the masters of the cluster or a new connection of a connected client about a master. Thread-safe. */
public final class TopologyQueries {

    private static final RedisCommand<Object> INFO = new RedisCommand<>("INFO", "replication");
    private static final RedisCommand<Object> NODES = new RedisCommand<>("CLUSTER", "NODES");
    private static final RedisCommand<Object> CKQUORUM = new RedisCommand<>("SENTINEL", "CKQUORUM");

    private final Redisson client;

    /** The answer of a sentinel, with the address that it has after the resolution of its name. */
    public record SentinelAnswer(InetSocketAddress sentinel, SentinelView view) {}

    /**
     * The answers of a master of a cluster.
     *
     * @param id its replication id, or an empty text
     */
    public record NodeAnswer(String address, String id, ClusterView view) {}

    public TopologyQueries(RedissonClient client) {
        this.client = (Redisson) client;
    }

    /** Includes the configured sentinels, because Redisson forgets those that another sentinel cannot reach. */
    public List<CompletableFuture<SentinelAnswer>> askSentinels() {
        SentinelServersConfig config = client.getConfig().useSentinelServers();
        Set<RedisURI> addresses = new LinkedHashSet<>();
        ((SentinelConnectionManager) manager())
                .getSentinels()
                .forEach(known -> addresses.add(known.getConfig().getAddress()));
        for (String configured : config.getSentinelAddresses()) {
            RedisURI address = new RedisURI(configured); // toURI applies the client's NAT mapper
            addresses.add(manager()
                    .getServiceManager()
                    .toURI(address.getScheme(), address.getHost(), Integer.toString(address.getPort())));
        }
        return addresses.stream()
                .map(address -> onNewConnection(
                        () -> manager().createClient(NodeType.SENTINEL, address, null),
                        connection -> view(connection, config.getMasterName())))
                .toList();
    }

    /** The answer to {@code INFO replication} on a new connection to a server that a sentinel has named. */
    public CompletableFuture<Object> askServerOfSentinels(Host server) {
        String scheme = new RedisURI(client.getConfig()
                        .useSentinelServers()
                        .getSentinelAddresses()
                        .getFirst())
                .getScheme();
        RedisURI address = manager()
                .getServiceManager()
                .toURI(scheme, server.name(), Integer.toString(server.port().orElseThrow()));
        return onNewConnection(
                () -> manager().createClient(NodeType.MASTER, address, null),
                connection -> connection.async(StringCodec.INSTANCE, INFO));
    }

    private static CompletionStage<SentinelAnswer> view(RedisConnection sentinel, String service) {
        CompletionStage<Map<String, String>> fields =
                sentinel.async(StringCodec.INSTANCE, RedisCommands.SENTINEL_MASTER, service);
        CompletionStage<Boolean> reachesQuorum = sentinel.async(StringCodec.INSTANCE, CKQUORUM, service)
                .handle((_, failure) -> failure == null
                        || RedissonErrors.of("a sentinel", failure).outcome() == Outcome.REFUSED);
        return fields.thenCombine(
                reachesQuorum,
                (all, reaches) ->
                        new SentinelAnswer(sentinel.getRedisClient().getAddr(), new SentinelView(all, reaches)));
    }

    public List<CompletableFuture<NodeAnswer>> askMastersOfCluster() {
        return manager().getEntrySet().stream()
                .map(master -> Futures.started(() -> ask(master)))
                .toList();
    }

    private CompletionStage<NodeAnswer> ask(MasterSlaveEntry master) {
        String address = master.getClient().getAddr().toString();
        CompletionStage<Object> info = client.getCommandExecutor().writeAsync(master, StringCodec.INSTANCE, INFO);
        CompletionStage<Object> nodes = client.getCommandExecutor().writeAsync(master, StringCodec.INSTANCE, NODES);
        return info.exceptionally(_ -> "")
                .thenCombine(
                        nodes,
                        (facts, all) -> new NodeAnswer(
                                address,
                                new ServerFacts(ReplyValues.text(facts)).id(),
                                new ClusterView(ReplyValues.text(all))));
    }

    /** The answer to {@code INFO replication} on a new connection to the master of a key. Its name is resolved again. */
    public CompletableFuture<String> askMaster(String key) {
        return onNewConnection(
                () -> clientOfMaster(key),
                connection -> connection.async(StringCodec.INSTANCE, INFO).thenApply(ReplyValues::text));
    }

    /**
     * The answer of the master of a key on a new connection. It is {@link ReplyValues#NOTHING} if the other side closes that connection at
     * this command, after it has answered another.
     */
    public CompletableFuture<Object> askApart(ProbeCommand command, String key) {
        return onNewConnection(
                () -> clientOfMaster(key),
                connection -> connection
                        .async(StringCodec.INSTANCE, RedisCommands.PING)
                        .exceptionallyCompose(failure -> RedissonErrors.isRefusal(RedissonErrors.of("", failure))
                                ? CompletableFuture.completedFuture("")
                                : CompletableFuture.failedFuture(failure))
                        .thenCompose(_ -> answerOrEnd(connection, command)));
    }

    private static CompletionStage<Object> answerOrEnd(RedisConnection connection, ProbeCommand command) {
        CompletableFuture<Object> answer = new CompletableFuture<>();
        var _ = connection.getChannel().closeFuture().addListener(_ -> answer.complete(ReplyValues.NOTHING));
        Futures.startInto(
                answer,
                () -> connection.async(
                        StringCodec.INSTANCE, new RedisCommand<Object>(command.name()), command.arguments()));
        return answer;
    }

    private RedisClient clientOfMaster(String key) {
        if (client.getConfig().isSingleConfig()) {
            RedisURI address = new RedisURI(client.getConfig().useSingleServer().getAddress());
            return manager().createClient(NodeType.MASTER, address, null);
        }
        RedisClientConfig master = manager().getEntry(key).getClient().getConfig();
        return manager().createClient(NodeType.MASTER, master.getAddress(), master.getSslHostname());
    }

    private static <T> CompletableFuture<T> onNewConnection(
            Supplier<RedisClient> newClient, Function<RedisConnection, CompletionStage<T>> question) {
        return Futures.started(() -> {
            RedisClient server = newClient.get();
            // the application's connection listeners must not take these connections for changes of the topology
            server.getConfig().setConnectedListener(_ -> {}).setDisconnectedListener(_ -> {});
            return server.connectAsync().thenCompose(question).whenComplete((_, _) -> {
                var _ = server.shutdownAsync();
            });
        });
    }

    private ConnectionManager manager() {
        return client.getCommandExecutor().getConnectionManager();
    }
}
