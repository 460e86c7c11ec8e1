// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.redis.internal.execution.AsyncScriptExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.master.LeaseStep;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * One request to Redis, which is executed once, with or without a waiting thread. Its timeout starts then.
 *
 * @param parser translates the reply, given the address of the server for messages. It must not block
 * @param <T> the answer
 */
public record RedisOperation<T>(
        Script.Call call, QueueKind queue, Duration answerWithin, BiFunction<Object, String, T> parser) {

    /** Waits for the answer. */
    public T run(ScriptExecutor executor) {
        return parser.apply(executor.run(call, queue, Deadline.in(answerWithin)), executor.serverName());
    }

    /** The same request for a quorum, which neither waits for the replicas of a node nor writes leases back to one. */
    RedisOperation<T> onNodeOfQuorum() {
        return new RedisOperation<>(call.as(LeaseStep.Other.NONE), queue, answerWithin, parser);
    }

    /** Sends the request without a thread that waits for the answer. */
    CompletableFuture<T> submit(AsyncScriptExecutor executor) {
        return executor.submit(call, queue, Deadline.in(answerWithin))
                .thenApply(reply -> parser.apply(reply, executor.serverName()));
    }
}
