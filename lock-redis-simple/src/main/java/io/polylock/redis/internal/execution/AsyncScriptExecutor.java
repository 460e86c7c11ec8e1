// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.spi.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Has connections to itself, and so also runs batches, and scripts for which no thread waits. Thread-safe. */
public interface AsyncScriptExecutor extends ScriptExecutor {

    /** Does the same as {@link #run}, but never blocks. The future completes by the deadline, on a thread that must not block. */
    CompletableFuture<Object> submit(Script.Call call, QueueKind queue, Deadline deadline);

    /** Runs several scripts in as few round trips as possible. The results are in the order of the calls. */
    List<ScriptResult> runAll(List<Script.Call> calls, Deadline deadline);
}
