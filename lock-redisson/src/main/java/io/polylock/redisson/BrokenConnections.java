// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.netty.channel.Channel;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.redisson.client.RedisConnection;
import org.redisson.client.RedisTimeoutException;
import org.redisson.client.codec.StringCodec;
import org.redisson.client.handler.CommandsQueue;
import org.redisson.client.protocol.CommandData;
import org.redisson.client.protocol.CommandsData;
import org.redisson.client.protocol.QueueCommand;
import org.redisson.client.protocol.QueueCommandHolder;
import org.redisson.client.protocol.RedisCommands;
import org.redisson.connection.ConnectionsHolder;

/** Finds connections of Redisson that no longer pass on answers, and closes them. Redisson then opens new ones. */
final class BrokenConnections {

    private BrokenConnections() {}

    /** Closes the broken ones of some connections. The result completes when the network threads have checked all of them. */
    static Future<?> close(Collection<RedisConnection> connections, Predicate<RedisConnection> isBroken) {
        return forEach(connections, isBroken, RedisConnection::forceFastReconnectAsync);
    }

    private static Future<?> forEach(
            Collection<RedisConnection> connections,
            Predicate<RedisConnection> condition,
            Consumer<RedisConnection> action) {
        return CompletableFuture.allOf(connections.stream()
                .map(connection -> CompletableFuture.runAsync(
                        () -> Optional.of(connection).filter(condition).ifPresent(action),
                        // the connection's own thread, so that no answer can arrive in the meantime
                        connection.getChannel().eventLoop()))
                .toArray(CompletableFuture[]::new));
    }

    /**
     * Acts on the connections of a pool that nobody uses. The others may carry commands of the application, which Redisson would
     * send twice if their connection were closed.
     */
    static Future<?> forEachIdle(ConnectionsHolder<RedisConnection> pool, Consumer<RedisConnection> action) {
        Queue<RedisConnection> free = pool.getFreeConnections();
        return forEach(
                List.copyOf(free),
                each -> each.isActive() && each.getCurrentCommandData() == null && free.contains(each),
                action);
    }

    /** Closes a connection that does not answer a ping within the client's timeout, unless it is in use by then. */
    static void ping(ConnectionsHolder<RedisConnection> pool, RedisConnection connection) {
        Channel pinged = connection.getChannel();
        connection.async(StringCodec.INSTANCE, RedisCommands.PING).whenComplete((pong, failure) -> {
            if (failure instanceof RedisTimeoutException && pinged.isActive()) {
                Future<?> unused = close(List.of(connection), pool.getFreeConnections()::contains);
            }
        });
    }

    /** True if an answer is overdue: that to the request with these parameters, or to an earlier one. */
    static boolean isSilent(RedisConnection connection, Object[] parameters) {
        QueueCommand oldest = connection.getCurrentCommandData();
        return oldest != null && (oldest.isExecuted() || hasParameters(oldest, parameters));
    }

    private static boolean hasParameters(QueueCommand command, Object[] parameters) {
        if (command instanceof CommandsData batch) {
            return hasParameters(batch.getCommands().get(0), parameters);
        }
        return command instanceof CommandData<?, ?> data && data.getParams() == parameters;
    }

    /**
     * True if the queue still contains a request that was cancelled before it was written. Redisson 3 leaves it there, and keeps back
     * later answers.
     */
    static boolean hasUnwrittenRequest(RedisConnection connection) {
        Queue<QueueCommandHolder> queue =
                connection.getChannel().attr(CommandsQueue.COMMANDS_QUEUE).get();
        return queue != null
                && queue.stream().anyMatch(each -> each.getChannelPromise().isCancelled());
    }
}
