// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.client;

import io.netty.channel.Channel;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.redisson.client.RedisConnection;
import org.redisson.client.RedisTimeoutException;
import org.redisson.client.codec.StringCodec;
import org.redisson.client.protocol.CommandData;
import org.redisson.client.protocol.CommandsData;
import org.redisson.client.protocol.QueueCommand;
import org.redisson.client.protocol.RedisCommands;

/**
 * Finds the connections to one master that no longer pass on answers, and closes them. Redisson then opens new ones. A returned future
 * completes when the network threads have checked all connections.
 */
public final class BrokenConnections {

    private final Collection<RedisConnection> all;
    private final Collection<RedisConnection> free;

    /** Both collections are those of Redisson's pool, and change with it. */
    BrokenConnections(Collection<RedisConnection> all, Collection<RedisConnection> free) {
        this.all = all;
        this.free = free;
    }

    /**
     * Closes the connections on which an answer is overdue. Otherwise Redisson would use such a connection for the next requests too,
     * until the answer to a ping is missing. Pings the idle connections, because a firewall may have dropped them too.
     *
     * @param parameters those of the request whose answer is missing
     */
    void closeSilent(Object[] parameters) {
        Future<?> _ = close(all, each -> isSilent(each, parameters));
        Future<?> _ = forEach(free, this::isIdle, this::ping);
    }

    /** Closes the idle connections and those that only wait for a ping, because the address of the master may lead new ones to another server. */
    public Future<?> closeIdle() {
        return close(free, each -> isIdle(each) || awaitsPing(each));
    }

    private boolean awaitsPing(RedisConnection connection) {
        return free.contains(connection)
                && connection.getCurrentCommandData() instanceof CommandData<?, ?> data
                && data.getCommand().getName().equals(RedisCommands.PING.getName());
    }

    /** Closes nothing. The future shows when the network thread of each connection has finished the tasks that it has now. */
    public Future<?> networkThreadsFree() {
        return forEach(all, _ -> true, _ -> {});
    }

    private static Future<?> close(Collection<RedisConnection> connections, Predicate<RedisConnection> isBroken) {
        return forEach(connections, isBroken, RedisConnection::forceFastReconnectAsync);
    }

    private static Future<?> forEach(
            Collection<RedisConnection> connections,
            Predicate<RedisConnection> condition,
            Consumer<RedisConnection> action) {
        return CompletableFuture.allOf(List.copyOf(connections).stream()
                .map(connection -> CompletableFuture.runAsync(
                        () -> Optional.of(connection).filter(condition).ifPresent(action),
                        // the connection's own thread, so that no answer can arrive in the meantime
                        connection.getChannel().eventLoop()))
                .toArray(CompletableFuture[]::new));
    }

    /** The other connections may carry commands of the application, which Redisson would send twice if their connection were closed. */
    private boolean isIdle(RedisConnection connection) {
        return connection.isActive() && connection.getCurrentCommandData() == null && free.contains(connection);
    }

    /** Closes a connection that does not answer a ping within the client's timeout, unless it is in use by then. */
    private void ping(RedisConnection connection) {
        Channel pinged = connection.getChannel();
        connection.async(StringCodec.INSTANCE, RedisCommands.PING).whenComplete((_, failure) -> {
            if (failure instanceof RedisTimeoutException && pinged.isActive()) {
                Future<?> _ = close(List.of(connection), free::contains);
            }
        });
    }

    /** True if an answer is overdue: that to the request with these parameters, or to an earlier one. */
    private static boolean isSilent(RedisConnection connection, Object[] parameters) {
        QueueCommand oldest = connection.getCurrentCommandData();
        return oldest != null && (oldest.isExecuted() || hasParameters(oldest, parameters));
    }

    @SuppressWarnings("ReferenceEquality")
    private static boolean hasParameters(QueueCommand command, Object[] parameters) {
        if (command instanceof CommandsData batch) {
            return hasParameters(batch.getCommands().getFirst(), parameters);
        }
        return command instanceof CommandData<?, ?> data && data.getParams() == parameters;
    }
}
