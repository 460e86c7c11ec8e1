// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.spi.Deadline;
import java.util.function.Consumer;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.UnifiedJedis;

/** Subscribes through the public methods of a Jedis client. The client's own timeouts limit the time for connecting. */
public final class JedisSubscriberTransport implements SubscriberTransport {

    private final UnifiedJedis client;

    public JedisSubscriberTransport(UnifiedJedis client) {
        this.client = client;
    }

    @Override
    public void subscribe(JedisPubSub subscriber, String channel, Deadline deadline, Consumer<Runnable> abort) {
        // This cannot close the connection itself: if the server does not answer, the operating system ends it.
        // It fails if the subscription has ended, or never began.
        abort.accept(() -> BestEffort.quietly(subscriber::unsubscribe));
        client.subscribe(subscriber, channel);
    }

    @Override
    public String serverName() {
        return "the Redis of the given " + client.getClass().getSimpleName();
    }

    /** Leaves the client open, because it belongs to the application. */
    @Override
    public void close() {}
}
