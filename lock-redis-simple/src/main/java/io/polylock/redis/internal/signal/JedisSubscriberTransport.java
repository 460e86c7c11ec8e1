// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import io.polylock.spi.Deadline;
import java.util.function.Consumer;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisException;

/** Subscribes through the public methods of a Jedis client. The client's own timeouts limit the time for connecting. */
public record JedisSubscriberTransport(UnifiedJedis client) implements SubscriberTransport {

    @Override
    public void subscribe(JedisPubSub subscriber, String channel, Deadline deadline, Consumer<Runnable> abort) {
        abort.accept(() -> unsubscribe(subscriber));
        client.subscribe(subscriber, channel);
    }

    @Override
    public String place() {
        return "the Redis of the given " + client.getClass().getSimpleName();
    }

    /** Leaves the client open, because it belongs to the application. */
    @Override
    public void close() {}

    /** Cannot close the connection itself: if the server does not answer, the operating system ends it. */
    private static void unsubscribe(JedisPubSub subscriber) {
        try {
            subscriber.unsubscribe();
        } catch (JedisException ignored) {
            // the subscription has ended, or never began
        }
    }
}
