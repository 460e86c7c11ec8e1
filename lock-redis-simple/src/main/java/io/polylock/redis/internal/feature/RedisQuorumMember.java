// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.spi.Deadline;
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
    private final PersistenceWarning persistence;

    public RedisQuorumMember(RedisOperations operations, ScriptExecutor executor) {
        this.operations = operations;
        this.executor = executor;
        this.persistence = new PersistenceWarning(executor);
    }

    @Override
    public Vote.Join join(LockRequest request, Optional<OwnerToken> giver) {
        return operations.join(request, giver).run(executor);
    }

    @Override
    public Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
        return operations.confirm(request, incarnation, token, maxSkew).run(executor);
    }

    /** Also checks the persistence, because a quorum calls this only in the background and for an operator. */
    @Override
    public Memory memory(Duration answerWithin) {
        Deadline deadline = Deadline.in(answerWithin);
        Memory memory = operations.memory(answerWithin).run(executor);
        persistence.check(deadline);
        return memory;
    }

    @Override
    public Memory vouch(Duration answerWithin) {
        return operations.vouch(answerWithin).run(executor);
    }
}
