// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import java.time.Duration;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;

/** A connection that one request uses alone. */
public interface RedisConnection {

    /** For connections that wait for messages: 100 years. */
    Deadline NO_DEADLINE = Deadline.in(Duration.ofDays(36_500));

    Connection connection();

    /** Writes a command into the buffer of the connection. It is sent by {@link #flush}, or before the next reply is read. */
    default void send(CommandArguments command) {
        connection().sendCommand(command);
    }

    default void flush() {
        var _ = connection().getMany(0); // the only method of Jedis that flushes without reading a reply
    }

    /** Reads the next reply. Returns {@link ReplyValues#NOTHING} if the server replied {@code null}. */
    default Object receive() {
        return ReplyValues.orNothing(connection().getOne());
    }

    /** Sends a command and reads its reply before the deadline. */
    default Object exchange(CommandArguments command, Deadline deadline) {
        setDeadline(deadline);
        send(command);
        return receive();
    }

    /** Sets the deadline of all following reads. */
    void setDeadline(Deadline deadline);

    /** Closes the connection at once, without a message to the server. A thread that reads from it gets an exception. */
    void abort();
}
