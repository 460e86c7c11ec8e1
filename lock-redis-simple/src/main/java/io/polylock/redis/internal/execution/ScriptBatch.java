// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.internal.support.redis.RequestFailures;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.execution.RoutedCall.Route;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BatchedRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisNoScriptException;
import redis.clients.jedis.exceptions.JedisRedirectionException;

/**
 * One or several scripts in a round trip on one connection. Redis replies in the order of the requests, and the batch reads every
 * reply, also one whose caller has given up. For one thread at a time.
 */
final class ScriptBatch {

    private final PooledScriptExecutor executor;
    private final List<BatchedRequest<RoutedCall, Object>> requests;
    private final Deadline deadline;
    private final Optional<ReplicaAcknowledgement> replicas;
    private final Map<BatchedRequest<RoutedCall, Object>, Object> unacknowledged = new LinkedHashMap<>();
    private final List<BatchedRequest<RoutedCall, Object>> written = new ArrayList<>();
    private Optional<LockBackendException> serverError = Optional.empty();

    ScriptBatch(
            PooledScriptExecutor executor,
            List<BatchedRequest<RoutedCall, Object>> requests,
            Optional<ReplicaAcknowledgement> replicas) {
        this.executor = executor;
        this.requests = requests;
        this.deadline = BatchedRequest.latestDeadline(requests);
        this.replicas = replicas;
    }

    /** The latest deadline of the requests. */
    Deadline deadline() {
        return deadline;
    }

    /** Puts the scripts into the buffer of the connection, except those whose deadline has passed. */
    void write(RedisConnection connection) {
        connection.setDeadline(deadline);
        for (BatchedRequest<RoutedCall, Object> request : requests) {
            if (request.claim()) {
                Script.Call call = request.content().call();
                if (request.content().route() == Route.IMPORTER) {
                    connection.send(new CommandArguments(Command.ASKING));
                    connection.send(call.byText());
                } else {
                    connection.send(executor.command(call));
                }
                written.add(request);
            }
        }
    }

    /**
     * Reads the replies, and completes each request as soon as its result is known.
     *
     * @throws LockBackendException also after all scripts have a result, if one of them failed by an error that concerns the
     *     server: the connection must not be used again
     */
    void read(RedisConnection connection) {
        for (List<BatchedRequest<RoutedCall, Object>> notCached = readReplies(connection, written);
                !notCached.isEmpty(); ) {
            notCached = readReplies(connection, sendAgain(connection, notCached));
        }
        awaitReplicas(connection);
        if (serverError.isPresent()) {
            throw serverError.get();
        }
    }

    /** Returns the requests whose script the server no longer had. They have not run. */
    private List<BatchedRequest<RoutedCall, Object>> readReplies(
            RedisConnection connection, List<BatchedRequest<RoutedCall, Object>> sent) {
        List<BatchedRequest<RoutedCall, Object>> notCached = new ArrayList<>();
        for (BatchedRequest<RoutedCall, Object> request : sent) {
            try {
                answered(
                        request,
                        request.content().route() == Route.IMPORTER
                                ? receiveAfterAsking(connection)
                                : connection.receive());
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

    /** Reads both replies. If the server refused ASKING and therefore redirects the script, the refusal is the error. */
    private static Object receiveAfterAsking(RedisConnection connection) {
        try {
            Object unused = connection.receive();
        } catch (JedisDataException refusal) {
            if (RedisErrors.isConnectionRejected(refusal)) {
                throw refusal; // no second reply follows
            }
            try {
                return connection.receive();
            } catch (JedisRedirectionException redirection) {
                throw refusal;
            }
        }
        return connection.receive();
    }

    private void answered(BatchedRequest<RoutedCall, Object> request, Object reply) {
        if (replicas.isPresent() && request.content().call().script().isLease(reply)) {
            unacknowledged.put(request, reply);
        } else {
            request.answered(reply);
        }
    }

    /** Sends the text of each script once, which puts it into the cache for the following requests. */
    private List<BatchedRequest<RoutedCall, Object>> sendAgain(
            RedisConnection connection, List<BatchedRequest<RoutedCall, Object>> notCached) {
        Set<Script> sentAsText = new HashSet<>();
        List<BatchedRequest<RoutedCall, Object>> sent = new ArrayList<>();
        for (BatchedRequest<RoutedCall, Object> request : notCached) {
            Script.Call call = request.content().call();
            if (request.deadline().hasPassed()) {
                request.failed(RequestFailures.noTimeLeft(executor.place()));
            } else {
                connection.send(sentAsText.add(call.script()) ? call.byText() : call.byDigest());
                sent.add(request);
            }
        }
        return sent;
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
