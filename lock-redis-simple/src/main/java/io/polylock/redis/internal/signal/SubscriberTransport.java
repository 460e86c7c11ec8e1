// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import io.polylock.spi.Deadline;
import java.util.function.Consumer;
import redis.clients.jedis.JedisPubSub;

/** Provides the connection of a {@link SubscriberConnection}. Thread-safe. */
public interface SubscriberTransport extends AutoCloseable {

    /**
     * Subscribes to a channel, and returns or throws when the connection has ended.
     *
     * @param subscriber receives the messages
     * @param deadline limits the time for opening the connection, if the transport can limit it
     * @param abort receives, before the subscription begins, an action that ends the connection without waiting for the server
     */
    void subscribe(JedisPubSub subscriber, String channel, Deadline deadline, Consumer<Runnable> abort);

    /** The address of the server, for messages. */
    String serverName();

    @Override
    void close();
}
