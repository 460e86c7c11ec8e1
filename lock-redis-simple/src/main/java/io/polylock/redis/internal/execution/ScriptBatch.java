// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.internal.support.Deadline;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.execution.ScriptExecutor.Result;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisNoScriptException;

/**
 * Several scripts that share a round trip on one connection. Redis replies in the order of the requests, and the batch reads every
 * reply, also one whose caller has given up. For one thread.
 */
final class ScriptBatch {

    /** A write has no time limit, so a batch must fit into the send buffer of a socket whose server reads nothing. */
    private static final int MOST_BYTES = 32 * 1024;

    private final PooledScriptExecutor executor;
    private final List<BatchedRequest> requests;
    private final Deadline deadline;
    private final Optional<ReplicaAcknowledgement> replicas;
    private final Map<BatchedRequest, Result> unacknowledged = new LinkedHashMap<>();
    private Optional<LockBackendException> serverError = Optional.empty();

    ScriptBatch(
            PooledScriptExecutor executor, List<BatchedRequest> requests, Optional<ReplicaAcknowledgement> replicas) {
        this.executor = executor;
        this.requests = requests;
        this.deadline = requests.stream()
                .map(BatchedRequest::deadline)
                .reduce((one, other) -> one.nanos() - other.nanos() > 0 ? one : other)
                .orElseThrow();
        this.replicas = replicas;
    }

    /** Removes the requests of one batch from the head of a queue, and drops those that were withdrawn. */
    static List<BatchedRequest> take(Queue<BatchedRequest> queue) {
        List<BatchedRequest> taken = new ArrayList<>();
        for (int bytes = 0; bytes < MOST_BYTES && !queue.isEmpty(); ) {
            BatchedRequest next = queue.remove();
            if (!next.isDone()) {
                taken.add(next);
                bytes += next.bytes();
            }
        }
        return taken;
    }

    /** The latest deadline of the requests. */
    Deadline deadline() {
        return deadline;
    }

    /**
     * Runs the scripts, and completes each request as soon as its result is known.
     *
     * @throws LockBackendException also after all scripts have a result, if one of them failed by an error that concerns the
     *     server: the connection must not be used again
     */
    void run(RedisConnection connection) {
        connection.setDeadline(deadline);
        List<BatchedRequest> written = new ArrayList<>(requests.size());
        for (BatchedRequest request : requests) {
            if (request.claim()) {
                connection.send(executor.command(request.call()));
                written.add(request);
            }
        }
        for (List<BatchedRequest> notCached = readReplies(connection, written); !notCached.isEmpty(); ) {
            notCached = readReplies(connection, sendAgain(connection, notCached));
        }
        awaitReplicas(connection);
        if (serverError.isPresent()) {
            throw serverError.get();
        }
    }

    /** Returns the requests whose script the server no longer had. They have not run. */
    private List<BatchedRequest> readReplies(RedisConnection connection, List<BatchedRequest> written) {
        List<BatchedRequest> notCached = new ArrayList<>();
        for (BatchedRequest request : written) {
            try {
                answered(request, connection.receive());
            } catch (JedisNoScriptException e) {
                notCached.add(request);
            } catch (JedisDataException e) {
                LockBackendException failure = RedisErrors.refused(executor.place(), e);
                request.complete(new Result.Failed(failure));
                if (RedisErrors.concernsServer(failure)) {
                    serverError = Optional.of(failure);
                }
            }
        }
        return notCached;
    }

    private void answered(BatchedRequest request, Object reply) {
        if (replicas.isPresent() && request.call().script().isLease(reply)) {
            unacknowledged.put(request, new Result.Reply(reply));
        } else {
            request.complete(new Result.Reply(reply));
        }
    }

    /** Sends the text of each script once, which puts it into the cache for the following requests. */
    private List<BatchedRequest> sendAgain(RedisConnection connection, List<BatchedRequest> notCached) {
        Set<Script> sentAsText = new HashSet<>();
        List<BatchedRequest> written = new ArrayList<>();
        for (BatchedRequest request : notCached) {
            Script.Call call = request.call();
            if (request.deadline().hasPassed()) {
                request.complete(new Result.Failed(RedisErrors.noTimeLeft(executor.place())));
            } else {
                connection.send(sentAsText.add(call.script()) ? call.byText() : call.byDigest());
                written.add(request);
            }
        }
        return written;
    }

    private void awaitReplicas(RedisConnection connection) {
        if (unacknowledged.isEmpty()) {
            return;
        }
        try {
            replicas.orElseThrow().await(connection, deadline, executor.place());
            unacknowledged.forEach(BatchedRequest::complete);
        } catch (LockBackendException e) {
            unacknowledged.keySet().forEach(request -> request.fail(e));
        }
    }
}
