// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import java.util.Map;

/** Runs Lua scripts on Redis. Thread-safe. */
public interface ScriptExecutor extends AutoCloseable {

    /** Runs a script. Returns {@link ReplyValues#NOTHING} if the server replied {@code null}. */
    Object run(Script.Call call, QueueKind queue, Deadline deadline);

    /**
     * Sets the listener for connections that broke, were silent or led to a replica. It must return quickly. Only an executor with
     * one pool of connections calls it.
     */
    default void setLossListener(Runnable listener) {}

    /** Reads settings by CONFIG GET. Returns none if the server does not tell them in time, or if there are several servers. */
    default Map<String, String> settings(String pattern, Deadline deadline) {
        return Map.of();
    }

    /** The address of the server, for messages. */
    String serverName();

    @Override
    void close();
}
