// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.internal.support.Deadline;
import io.polylock.redis.internal.connection.RedisConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** The reply to a script that was sent. The script keeps its connection until the reply was read. For one thread at a time. */
final class UnreadReply implements PendingReply {

    private static final long NANOS_PER_MILLI = 1_000_000;

    private final RedisConnection connection;
    private final Deadline deadline;
    private final Supplier<Object> receive;

    /**
     * Creates a reply that was not read yet.
     *
     * @param receive reads the reply and gives the connection back
     */
    UnreadReply(RedisConnection connection, Deadline deadline, Supplier<Object> receive) {
        this.connection = connection;
        this.deadline = deadline;
        this.receive = receive;
    }

    @Override
    public Optional<Object> reply(Duration longest) {
        return isReadable(longest) ? Optional.of(receive.get()) : Optional.empty();
    }

    private boolean isReadable(Duration longest) {
        long nanos = Math.max(0, Math.min(longest.toNanos(), deadline.remainingNanos()));
        int millis = (int) Math.min(Integer.MAX_VALUE, (nanos + NANOS_PER_MILLI - 1) / NANOS_PER_MILLI);
        try {
            return connection.awaitReadable(millis) || deadline.hasPassed();
        } catch (IOException broken) {
            return true; // reading fails with the same error
        }
    }
}
