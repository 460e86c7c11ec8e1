// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redis.internal.execution.AsyncScriptExecutor;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.script.QueuePosition;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.ReplyParser;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.redis.internal.signal.RedisReleaseSignals;
import io.polylock.redissupport.internal.LockReplies;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.SharedRenewals;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.Vote;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Defines each operation on a lock. The backend and its features only execute them. Thread-safe. */
public final class RedisOperations {

    private final ScriptCalls calls;
    private final ReplyParser replies;
    private final Optional<RedisReleaseSignals> signals;
    private final String polling;
    private final String publishForbidden;
    private final OneTimeLog log = new OneTimeLog();

    /**
     * Creates the operations of a backend.
     *
     * @param polling is logged once when a backend without signals finds a lock taken
     * @param publishForbidden is logged once when a release may not signal a waiting backend
     */
    public RedisOperations(
            RedisKeys keys, Optional<RedisReleaseSignals> signals, String polling, String publishForbidden) {
        this.calls = new ScriptCalls(keys);
        this.replies = new ReplyParser(keys);
        this.signals = signals;
        this.polling = polling;
        this.publishForbidden = publishForbidden;
    }

    public RedisOperation<Acquisition> acquire(LockRequest request) {
        Optional<QueuePosition> position = queuePosition(request);
        Script.Call call = request.isRead() ? calls.acquireRead(request, position) : calls.acquire(request, position);
        return new RedisOperation<>(call, QueueKind.ACQUIRE, request.answerWithin(), (reply, serverName) -> {
            Acquisition acquisition = replies.acquisition(reply, request.name(), serverName);
            answered(request, position, reply);
            if (acquisition instanceof Acquisition.Contended && signals.isEmpty()) {
                log.log(Level.INFO, polling);
            }
            return acquisition;
        });
    }

    public RedisOperation<Ownership> renew(LockRequest request) {
        return new RedisOperation<>(
                calls.renew(List.of(request)), QueueKind.RENEWAL, request.answerWithin(), LockReplies::ownership);
    }

    /** Renews and probes many locks in few round trips. */
    public BatchRenewal batchRenewal(
            AsyncScriptExecutor batches, ClosableScriptExecutor executor, BooleanSupplier isCluster) {
        return new SharedRenewals(
                isCluster,
                (leases, deadline) -> {
                    executor.requireOpen();
                    return batches.runAll(leases.stream().map(calls::renew).toList(), deadline);
                },
                reply -> LockReplies.ownership(reply, executor.serverName()),
                (locks, deadline) -> executor.run(calls.probe(locks), QueueKind.ACQUIRE, deadline));
    }

    public RedisOperation<Ownership> release(LockRequest request) {
        Script.Call call =
                request.isRead() ? calls.releaseRead(request) : calls.release(request, queuePosition(request));
        return new RedisOperation<>(call, QueueKind.HOLDER, request.answerWithin(), (reply, serverName) -> {
            boolean isForbidden = reply.equals(ReplyParser.HELD_WITHOUT_SIGNAL);
            if (isForbidden) {
                log.warn(publishForbidden);
            }
            Optional<String> signalled = ReplyParser.signalledChannel(reply);
            signals.ifPresent(each -> each.released(request.name(), signalled));
            return isForbidden || signalled.isPresent() ? Ownership.HELD : LockReplies.ownership(reply, serverName);
        });
    }

    public RedisOperation<Object> holdBackReaders(LockRequest request) {
        return new RedisOperation<>(
                calls.holdBackReaders(request), QueueKind.ACQUIRE, request.answerWithin(), (reply, _) -> reply);
    }

    public RedisOperation<Acquisition> handOver(OwnerToken giver, LockRequest heir) {
        return new RedisOperation<>(
                calls.handOver(giver, heir),
                QueueKind.HOLDER,
                heir.answerWithin(),
                (reply, serverName) -> replies.acquisition(reply, heir.name(), serverName));
    }

    /** With a giver, the request is the hand-over of a holder. */
    RedisOperation<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        Optional<QueuePosition> position = queuePosition(request);
        return new RedisOperation<>(
                calls.join(request, giver, position),
                giver.isPresent() ? QueueKind.HOLDER : QueueKind.ACQUIRE,
                request.answerWithin(),
                (reply, serverName) -> {
                    Vote.Join vote = replies.join(reply, request.name(), serverName);
                    answered(request, position, reply);
                    return vote;
                });
    }

    RedisOperation<Vote.Confirmation> confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
        if (token < 1 || token >= Fencing.TOKEN_LIMIT) {
            throw new LockBackendException(
                    Outcome.REFUSED, "a fencing token must be positive and below 2^53 but was " + token);
        }
        return new RedisOperation<>(
                calls.confirm(request, incarnation, token, maxSkew),
                QueueKind.HOLDER,
                request.answerWithin(),
                (reply, serverName) -> replies.confirmation(reply, request.name(), serverName));
    }

    RedisOperation<Memory> memory(String persistence, Duration answerWithin) {
        return new RedisOperation<>(calls.memory(persistence), QueueKind.HOLDER, answerWithin, ReplyParser::memory);
    }

    RedisOperation<Memory> vouch(String persistence, Duration answerWithin) {
        return new RedisOperation<>(calls.vouch(persistence), QueueKind.HOLDER, answerWithin, ReplyParser::memory);
    }

    RedisOperation<Optional<String>> exchangeSettings(String settings, Duration ttl, Duration answerWithin) {
        return new RedisOperation<>(
                calls.exchangeSettings(settings, ttl),
                QueueKind.HOLDER,
                answerWithin,
                (reply, _) -> ReplyValues.isText(reply) ? Optional.of(ReplyValues.text(reply)) : Optional.empty());
    }

    private Optional<QueuePosition> queuePosition(LockRequest request) {
        return signals.flatMap(each -> each.queuePosition(request.name()));
    }

    private void answered(LockRequest request, Optional<QueuePosition> position, Object reply) {
        if (LockReplies.isForeignHolder(reply)) {
            signals.ifPresent(each -> each.foreignHolderSeen(request.name()));
        }
        signals.ifPresent(each -> position.ifPresent(each::answered));
    }
}
