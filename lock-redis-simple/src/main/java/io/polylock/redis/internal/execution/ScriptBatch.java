// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.internal.support.BatchedRequest;
import io.polylock.internal.support.Deadline;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisNoScriptException;

/**
 * Several scripts that share a round trip on one connection. Redis replies in the order of the requests, and the batch reads every
 * reply, also one whose caller has given up. For one thread.
 */
final class ScriptBatch {

    /** The command, the digest of the script and the number of keys, in the protocol of Redis. */
    private static final int COMMAND_BYTES = 72;

    private static final int BYTES_AROUND_AN_ARGUMENT = 8;

    private final PooledScriptExecutor executor;
    private final List<BatchedRequest<Script.Call, Object>> requests;
    private final Deadline deadline;
    private final Optional<ReplicaAcknowledgement> replicas;
    private final Map<BatchedRequest<Script.Call, Object>, Object> unacknowledged = new LinkedHashMap<>();
    private Optional<LockBackendException> serverError = Optional.empty();

    ScriptBatch(
            PooledScriptExecutor executor,
            List<BatchedRequest<Script.Call, Object>> requests,
            Optional<ReplicaAcknowledgement> replicas) {
        this.executor = executor;
        this.requests = requests;
        this.deadline = BatchedRequest.latestDeadline(requests);
        this.replicas = replicas;
    }

    static int bytes(Script.Call call) {
        return COMMAND_BYTES + bytes(call.keys()) + bytes(call.arguments());
    }

    private static int bytes(List<String> arguments) {
        int sum = 0;
        for (String argument : arguments) {
            sum += argument.getBytes(UTF_8).length + BYTES_AROUND_AN_ARGUMENT;
        }
        return sum;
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
        List<BatchedRequest<Script.Call, Object>> written = new ArrayList<>(requests.size());
        for (BatchedRequest<Script.Call, Object> request : requests) {
            if (request.claim()) {
                connection.send(executor.command(request.content()));
                written.add(request);
            }
        }
        for (List<BatchedRequest<Script.Call, Object>> notCached = readReplies(connection, written);
                !notCached.isEmpty(); ) {
            notCached = readReplies(connection, sendAgain(connection, notCached));
        }
        awaitReplicas(connection);
        if (serverError.isPresent()) {
            throw serverError.get();
        }
    }

    /** Returns the requests whose script the server no longer had. They have not run. */
    private List<BatchedRequest<Script.Call, Object>> readReplies(
            RedisConnection connection, List<BatchedRequest<Script.Call, Object>> written) {
        List<BatchedRequest<Script.Call, Object>> notCached = new ArrayList<>();
        for (BatchedRequest<Script.Call, Object> request : written) {
            try {
                answered(request, connection.receive());
            } catch (JedisNoScriptException e) {
                notCached.add(request);
            } catch (JedisDataException e) {
                LockBackendException failure = RedisErrors.refused(executor.place(), e);
                request.failed(failure);
                if (RedisErrors.concernsServer(failure)) {
                    serverError = Optional.of(failure);
                }
            }
        }
        return notCached;
    }

    private void answered(BatchedRequest<Script.Call, Object> request, Object reply) {
        if (replicas.isPresent() && request.content().script().isLease(reply)) {
            unacknowledged.put(request, reply);
        } else {
            request.answered(reply);
        }
    }

    /** Sends the text of each script once, which puts it into the cache for the following requests. */
    private List<BatchedRequest<Script.Call, Object>> sendAgain(
            RedisConnection connection, List<BatchedRequest<Script.Call, Object>> notCached) {
        Set<Script> sentAsText = new HashSet<>();
        List<BatchedRequest<Script.Call, Object>> written = new ArrayList<>();
        for (BatchedRequest<Script.Call, Object> request : notCached) {
            Script.Call call = request.content();
            if (request.deadline().hasPassed()) {
                request.failed(RedisErrors.noTimeLeft(executor.place()));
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
            unacknowledged.forEach(BatchedRequest::answered);
        } catch (LockBackendException e) {
            unacknowledged.keySet().forEach(request -> request.failed(e));
        }
    }
}
