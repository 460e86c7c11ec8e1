// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.Script.Route;
import io.polylock.redissupport.internal.RequestFailures;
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

    /** The command, the digest of the script and the number of keys, in the protocol of Redis. */
    private static final int COMMAND_BYTES = 72;

    private static final int BYTES_AROUND_AN_ARGUMENT = 8;

    private final PooledScriptExecutor executor;
    private final RedisConnection connection;
    private final ReplicaAcknowledgement replicas;
    private final Map<BatchedRequest<Script.Call, Object>, Object> unacknowledged = new LinkedHashMap<>();

    private Optional<LockBackendException> serverError = Optional.empty();

    ScriptBatch(PooledScriptExecutor executor, RedisConnection connection, ReplicaAcknowledgement replicas) {
        this.executor = executor;
        this.connection = connection;
        this.replicas = replicas;
    }

    /** The approximate size of a call on the connection. */
    static int bytes(Script.Call call) {
        int text = call.route() == Route.IMPORTER ? call.script().text().length : 0;
        return COMMAND_BYTES + text + bytes(call.keys()) + bytes(call.arguments());
    }

    private static int bytes(List<String> arguments) {
        int sum = 0;
        for (String argument : arguments) {
            sum += argument.getBytes(UTF_8).length + BYTES_AROUND_AN_ARGUMENT;
        }
        return sum;
    }

    /**
     * Sends the scripts, and completes each request as soon as its result is known.
     *
     * @param deadline the latest deadline of the requests
     * @throws LockBackendException also after all scripts have a result, if one of them failed by an error that concerns the
     *     server: the connection must not be used again
     */
    void run(List<BatchedRequest<Script.Call, Object>> requests, Deadline deadline) {
        connection.setDeadline(deadline);
        List<BatchedRequest<Script.Call, Object>> notCached = readReplies(send(requests));
        while (!notCached.isEmpty()) {
            notCached = readReplies(sendAgain(notCached));
        }
        awaitReplicas(deadline);
        if (serverError.isPresent()) {
            throw serverError.get();
        }
    }

    /** Puts the scripts into the buffer of the connection, except those whose deadline has passed. */
    private List<BatchedRequest<Script.Call, Object>> send(List<BatchedRequest<Script.Call, Object>> requests) {
        List<BatchedRequest<Script.Call, Object>> sent = new ArrayList<>(requests.size());
        for (BatchedRequest<Script.Call, Object> request : requests) {
            if (request.claim()) {
                Script.Call call = request.content();
                if (call.route() == Route.IMPORTER) {
                    connection.send(new CommandArguments(Command.ASKING));
                    connection.send(call.byText());
                } else {
                    connection.send(executor.command(call));
                }
                sent.add(request);
            }
        }
        return sent;
    }

    /** Returns the requests whose script the server no longer had. They have not run. */
    private List<BatchedRequest<Script.Call, Object>> readReplies(List<BatchedRequest<Script.Call, Object>> sent) {
        List<BatchedRequest<Script.Call, Object>> notCached = new ArrayList<>();
        for (BatchedRequest<Script.Call, Object> request : sent) {
            try {
                answered(
                        request,
                        request.content().route() == Route.IMPORTER ? receiveAfterAsking() : connection.receive());
            } catch (JedisNoScriptException _) {
                notCached.add(request);
            } catch (JedisDataException e) {
                LockBackendException failure = RedisErrors.refused(executor.serverName(), e);
                request.failed(failure);
                if (RedisErrors.concernsServer(failure)) {
                    serverError = Optional.of(failure);
                }
            }
        }
        return notCached;
    }

    /** Reads both replies. If the server refused ASKING and therefore redirects the script, the refusal is the error. */
    private Object receiveAfterAsking() {
        try {
            var _ = connection.receive();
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

    private void answered(BatchedRequest<Script.Call, Object> request, Object reply) {
        if (replicas.count() > 0 && request.content().script().isLease(reply)) {
            unacknowledged.put(request, reply);
        } else {
            request.answered(reply);
        }
    }

    /** Sends the text of each script once, which puts it into the cache for the following requests. */
    private List<BatchedRequest<Script.Call, Object>> sendAgain(List<BatchedRequest<Script.Call, Object>> notCached) {
        Set<Script> sentAsText = new HashSet<>();
        List<BatchedRequest<Script.Call, Object>> sent = new ArrayList<>();
        for (BatchedRequest<Script.Call, Object> request : notCached) {
            Script.Call call = request.content();
            if (request.deadline().hasPassed()) {
                request.failed(RequestFailures.noTimeLeft(executor.serverName()));
            } else {
                connection.send(sentAsText.add(call.script()) ? call.byText() : call.byDigest());
                sent.add(request);
            }
        }
        return sent;
    }

    private void awaitReplicas(Deadline deadline) {
        if (unacknowledged.isEmpty()) {
            return;
        }
        try {
            replicas.await(connection, deadline, executor.serverName());
            unacknowledged.forEach(BatchedRequest::answered);
        } catch (LockBackendException e) {
            unacknowledged.keySet().forEach(request -> request.failed(e));
        }
    }
}
