// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.signal.SignalContext;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * The connection on which a backend is subscribed to channels of one master of a cluster, and the thread that reads from it.
 * Replaces the subscription of Jedis, which ends when the server refuses one of several channels. It is not opened again after an
 * error. Thread-safe.
 */
final class ShardSubscriberConnection {

    /**
     * The number of commands that are sent before their replies are read. So few fit into the buffers, and a write never blocks.
     */
    private static final int MOST_UNANSWERED = 64;

    /**
     * A command for a channel.
     *
     * @param identity distinguishes the same command if it is sent twice
     */
    private record Request(Command command, ShardChannel channel, Object identity) {

        boolean is(Command otherCommand, String channelName) {
            return command == otherCommand && channel.name().equals(channelName);
        }
    }

    private final Host node;
    private final ConnectionPool pool;
    private final SignalContext context;
    private final ClusterSignalSubscriber listener;
    private volatile long lastTrafficNanos;

    @GuardedBy("this")
    private final Map<String, ShardChannel> channels = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Deque<Request> unsent = new ArrayDeque<>();

    @GuardedBy("this")
    private final Deque<Request> unanswered = new ArrayDeque<>();

    @GuardedBy("this")
    private Optional<RedisConnection> connection = Optional.empty();

    @GuardedBy("this")
    private boolean ended;

    /**
     * Creates the connection without connecting.
     *
     * @param pool provides the connection, and is closed with it
     * @param listener receives the events of the connection, on its thread or on that of a check
     */
    ShardSubscriberConnection(Host node, ConnectionPool pool, SignalContext context, ClusterSignalSubscriber listener) {
        this.node = node;
        this.pool = pool;
        this.context = context;
        this.listener = listener;
    }

    /** Connects on a new thread. Channels that are subscribed to in the meantime are sent afterwards. */
    ShardSubscriberConnection start() {
        context.startReader(this::receiveAll);
        return this;
    }

    Host node() {
        return node;
    }

    synchronized void subscribe(ShardChannel channel) {
        channels.put(channel.name(), channel);
        request(channel.type().subscribe, channel);
    }

    synchronized void unsubscribe(ShardChannel channel) {
        if (channels.remove(channel.name()) != null) {
            request(channel.type().unsubscribe, channel);
        }
    }

    synchronized boolean hasNoChannels() {
        return channels.isEmpty();
    }

    /** Closes the connection without waiting for the server. */
    synchronized void close() {
        ended = true;
        connection.ifPresent(RedisConnection::abort);
        pool.close();
    }

    private void receiveAll() {
        try {
            RedisConnection opened = pool.borrow(Deadline.in(context.timeouts().answer()));
            try {
                opened.setDeadline(RedisConnection.NO_DEADLINE);
                begin(opened);
                while (true) {
                    receive(opened);
                }
            } finally {
                pool.discard(opened);
            }
        } catch (RuntimeException | Error e) {
            end(e);
        }
    }

    private synchronized void begin(RedisConnection opened) {
        connection = Optional.of(opened);
        if (ended) {
            opened.abort();
        }
        lastTrafficNanos = context.nanoTime();
        context.after(context.timeouts().idle(), this::check);
        sendRequests();
    }

    private void receive(RedisConnection from) {
        Object reply;
        try {
            reply = from.connection().getUnflushedObject();
        } catch (JedisDataException error) {
            lastTrafficNanos = context.nanoTime();
            nextAnswered().ifPresent(request -> refused(request, error));
            return;
        }
        lastTrafficNanos = context.nanoTime();
        if (!(reply instanceof List<?> parts && parts.size() == 3)) {
            return;
        }
        String channelName = ReplyValues.text(parts.get(1));
        switch (ReplyValues.text(parts.get(0))) {
            case "message", "smessage" -> context.listener().released(ReplyValues.text(parts.get(2)));
            case "subscribe", "ssubscribe" ->
                nextAnswered().ifPresent(request -> listener.subscribed(this, request.channel));
            case "unsubscribe" -> unsubscribed(Command.UNSUBSCRIBE, channelName);
            case "sunsubscribe" -> unsubscribed(Command.SUNSUBSCRIBE, channelName);
            default -> {
                // future versions of Redis may send other messages
            }
        }
    }

    /** Handles the reply to an UNSUBSCRIBE, or the same message without a request, which the server sends when a slot moves. */
    private void unsubscribed(Command command, String channelName) {
        Optional<ShardChannel> moved;
        synchronized (this) {
            Request next = unanswered.peek();
            if (next != null && next.is(command, channelName)) {
                nextAnswered();
                return;
            }
            boolean isBeingSubscribed = next != null && next.is(Command.SSUBSCRIBE, channelName);
            moved = isBeingSubscribed ? Optional.empty() : Optional.ofNullable(channels.remove(channelName));
        }
        moved.ifPresent(channel -> listener.moved(this, channel));
    }

    private void refused(Request request, JedisDataException error) {
        if (request.command == request.channel.type().subscribe) {
            synchronized (this) {
                channels.remove(request.channel.name());
            }
            listener.refused(this, request.channel, error);
        }
    }

    /** The request that a reply belongs to. The server replies in the order of the requests. */
    private synchronized Optional<Request> nextAnswered() {
        Optional<Request> request = Optional.ofNullable(unanswered.poll());
        sendRequests();
        return request;
    }

    private synchronized void request(Command command, ShardChannel channel) {
        unsent.add(new Request(command, channel, new Object()));
        sendRequests();
    }

    private synchronized void sendRequests() {
        if (connection.isEmpty() || ended) {
            return;
        }
        try {

            while (unanswered.size() < MOST_UNANSWERED && !unsent.isEmpty()) {
                Request request = unsent.remove();
                connection.get().send(new CommandArguments(request.command).addObjects(request.channel.name()));
                unanswered.add(request);
                context.after(context.timeouts().answer(), () -> requireAnswer(request));
            }
            connection.get().flush();
        } catch (JedisException broken) {
            connection.get().abort(); // the reading thread gets an exception and reports it
        }
    }

    private void requireAnswer(Request request) {
        boolean silent;
        synchronized (this) {
            silent = unanswered.contains(request)
                    && context.nanoTime() - lastTrafficNanos
                            >= context.timeouts().answer().toNanos();
        }
        if (silent) {
            end(new SocketTimeoutException("no answer in time"));
        }
    }

    /** Subscribes to a known channel again if the connection is idle, because unlike PING this needs no other permission. */
    private synchronized void check() {
        if (ended) {
            return;
        }
        Duration left = context.timeouts().idle().minusNanos(context.nanoTime() - lastTrafficNanos);
        if (left.toNanos() <= 0) {
            channels.values().stream().findFirst().ifPresent(this::subscribe);
            left = context.timeouts().idle();
        }
        context.after(left, this::check);
    }

    private void end(Throwable reason) {
        synchronized (this) {
            if (ended) {
                return;
            }
            close();
        }
        listener.ended(this, reason);
    }
}
