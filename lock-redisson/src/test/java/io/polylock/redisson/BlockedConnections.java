// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.servers.testing.TestRequests;
import java.net.URI;
import java.util.Collections;
import java.util.UUID;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.StringCodec;
import redis.clients.jedis.Jedis;

/** Occupies connections of a client with commands that wait for an element of an empty queue. */
final class BlockedConnections {

    private final String queue = "queue-" + UUID.randomUUID();
    private final URI server;
    private final int count;

    BlockedConnections(String url, int count) {
        this.server = URI.create(url);
        this.count = count;
    }

    void block(RedissonClient client) {
        for (int i = 0; i < count; i++) {
            var _ = client.getBlockingQueue(queue, StringCodec.INSTANCE).takeAsync();
        }
    }

    /**
     * Fills the queue. After a cancellation, Redisson sometimes sends the command again on a connection that it has returned to its
     * pool, and the next request on that connection gets no answer.
     */
    void unblock() {
        try (Jedis redis = new Jedis(server, Math.toIntExact(TestRequests.ANSWER_WITHIN.toMillis()))) {
            redis.rpush(queue, Collections.nCopies(count, "element").toArray(String[]::new));
        }
    }
}
