// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;

/** The requests of a quorum to one Redis server, which is one of its nodes. Thread-safe. */
public final class RedisQuorumMember implements QuorumMember {

    /** A server that forbids CONFIG is asked this seldom, because it logs each refusal. */
    private static final Duration AFTER_REFUSAL = Duration.ofMinutes(10);

    private final RedisOperations operations;
    private final ScriptExecutor executor;
    private final ExpiringFlag hidesSettings = new ExpiringFlag();

    public RedisQuorumMember(RedisOperations operations, ScriptExecutor executor) {
        this.operations = operations;
        this.executor = executor;
    }

    @Override
    public Vote.Join join(LockRequest request, Optional<OwnerToken> giver) {
        return operations.join(request, giver).run(executor);
    }

    @Override
    public Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
        return operations.confirm(request, incarnation, token, maxSkew).run(executor);
    }

    /** Also stores whether the server keeps each write, because a quorum calls this only in the background and for an operator. */
    @Override
    public Memory memory(Duration answerWithin) {
        return withPersistence(answerWithin, operations::memory);
    }

    @Override
    public Memory vouch(Duration answerWithin) {
        return withPersistence(answerWithin, operations::vouch);
    }

    private Memory withPersistence(
            Duration answerWithin, BiFunction<String, Duration, RedisOperation<Memory>> operation) {
        Deadline deadline = Deadline.in(answerWithin);
        Map<String, String> settings =
                hidesSettings.isSet() ? Map.of() : executor.settings("*append*", deadline.share(2, Duration.ZERO));
        Memory memory = operation
                .apply(persistence(settings), Duration.ofNanos(deadline.remainingNanos()))
                .run(executor);
        if (settings.isEmpty()) {
            var _ = hidesSettings.trySetFor(AFTER_REFUSAL);
        }
        return memory;
    }

    private static String persistence(Map<String, String> settings) {
        if (!settings.containsKey("appendonly")) {
            return "";
        }
        boolean keepsEachWrite = "yes".equals(settings.get("appendonly"))
                && "always".equals(settings.get("appendfsync"))
                && !"yes".equals(settings.get("no-appendfsync-on-rewrite"));
        return keepsEachWrite ? "durable" : "forgetful";
    }
}
