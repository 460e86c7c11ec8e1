// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.spi.Deadline;
import redis.clients.jedis.CommandArguments;

/** The requests to one node of a cluster. Thread-safe. */
public interface NodeExecutor extends AsyncScriptExecutor {

    /** Sends a command that only reads. */
    Object query(CommandArguments command, Deadline deadline);
}
