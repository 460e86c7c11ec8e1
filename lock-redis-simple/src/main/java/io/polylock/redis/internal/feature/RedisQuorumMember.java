// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.Optional;

/** The requests of a quorum to one Redis server, which is one of its nodes. Thread-safe. */
public final class RedisQuorumMember implements QuorumMember {

    private final RedisOperations operations;
    private final ScriptExecutor executor;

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

    @Override
    public Memory memory(Duration answerWithin) {
        return operations.memory(answerWithin).run(executor);
    }

    @Override
    public Memory vouch(Duration answerWithin) {
        return operations.vouch(answerWithin).run(executor);
    }
}
