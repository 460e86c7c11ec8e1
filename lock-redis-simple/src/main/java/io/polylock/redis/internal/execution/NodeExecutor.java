// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.script.Script;
import io.polylock.spi.Deadline;
import java.util.concurrent.CompletableFuture;
import redis.clients.jedis.CommandArguments;

/** The requests to one node of a cluster. Thread-safe. */
public interface NodeExecutor extends AsyncScriptExecutor {

    /** Runs a script, also on a node that imports its slot. */
    Object run(RoutedCall call, QueueKind queue, Deadline deadline);

    @Override
    default Object run(Script.Call call, QueueKind queue, Deadline deadline) {
        return run(RoutedCall.toOwner(call), queue, deadline);
    }

    /** Does the same without a waiting thread. */
    CompletableFuture<Object> submit(RoutedCall call, QueueKind queue, Deadline deadline);

    @Override
    default CompletableFuture<Object> submit(Script.Call call, QueueKind queue, Deadline deadline) {
        return submit(RoutedCall.toOwner(call), queue, deadline);
    }

    /** Sends a command that only reads. */
    Object query(CommandArguments command, Deadline deadline);
}
