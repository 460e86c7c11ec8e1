// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.AcquireLimiter;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.connection.SettingQuery;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Predicate;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * Runs scripts on connections of a pool. A script runs in three steps:
 *
 * <ol>
 *   <li>{@code withConnection} takes a connection that no other request uses until the reply was read, so that the deadline bounds the
 *       request and no client library sends it twice;
 *   <li>a {@link ScriptBatch} sends the script and reads the reply;
 *   <li>{@code withConnection} returns the connection and translates an error into what is known about the outcome.
 * </ol>
 *
 * <p>Scripts that would wait for a connection, and those for which no thread waits, share round trips through a {@link RequestQueue}. The requests of holders, such as
 * renewals and releases, have their own queue, so that they never wait behind acquire requests. Thread-safe.
 */
public final class PooledScriptExecutor implements NodeExecutor {

    /** With fewer, the requests to a distant server wait for a sender. Both queues together leave four of 16 connections to renewals. */
    private static final int MOST_SENDERS = 6;

    private final ConnectionPool pool;
    private final SenderThreads acquireSenders;
    private final SenderThreads holderSenders;
    private final RequestQueue<Script.Call, Object> acquireQueue;
    private final RequestQueue<Script.Call, Object> holderQueue;

    /** Gives batches the connections in their order. A pool prefers the sender that has just returned one to a sender that waits. */
    private final Semaphore turns;

    private final ServerLink link;
    private volatile Runnable lossListener = () -> {};

    /**
     * Creates an executor without connecting.
     *
     * @param connections the size of the pool, or a negative number if it has no limit
     * @param link is closed with the executor
     */
    public PooledScriptExecutor(BackendThreads threads, ConnectionPool pool, int connections, ServerLink link) {
        this.pool = pool;
        this.link = link;
        int limit = connections < 0 ? Integer.MAX_VALUE : connections;
        var shared = new RequestQueue.Pool(
                threads, limit, pool::serverName, () -> RedisErrors.queuedTooLong(pool.serverName()));
        this.acquireSenders = new SenderThreads(threads);
        this.holderSenders = new SenderThreads(threads);
        this.acquireQueue = newQueue(AcquireLimiter.unreserved(limit), shared, acquireSenders);
        this.holderQueue = newQueue(limit, shared, holderSenders);
        this.turns = new Semaphore(limit, true);
    }

    private RequestQueue<Script.Call, Object> newQueue(
            int connections, RequestQueue.Pool shared, SenderThreads senders) {
        return new RequestQueue<>(
                shared.withSenders(senders, MOST_SENDERS), connections, ScriptBatch::bytes, this::runBatch);
    }

    /** Runs a script as a batch of one on the thread of the caller, if a connection is free. */
    @Override
    public Object run(Script.Call call, QueueKind kind, Deadline deadline) {
        return queue(kind).call(call, deadline, alone -> execute(List.of(alone), deadline));
    }

    @Override
    public CompletableFuture<Object> submit(Script.Call call, QueueKind kind, Deadline deadline) {
        return queue(kind).submit(call, deadline);
    }

    @Override
    public List<ScriptResult> runAll(List<Script.Call> calls, Deadline deadline) {
        return holderQueue.runNow(calls, deadline).stream()
                .map(request -> ScriptResult.of(request::reply))
                .toList();
    }

    @Override
    public Object query(CommandArguments command, Deadline deadline) {
        return withConnection(deadline, connection -> connection.exchange(command, deadline), _ -> true);
    }

    @Override
    public Map<String, String> settings(String pattern, Deadline deadline) {
        return new SettingQuery(pattern).on(pool, deadline);
    }

    @Override
    public void setLossListener(Runnable listener) {
        lossListener = listener;
    }

    @Override
    public String serverName() {
        return pool.serverName();
    }

    @Override
    public void close() {
        pool.close();
        link.close();
        acquireSenders.close();
        holderSenders.close();
    }

    private RequestQueue<Script.Call, Object> queue(QueueKind kind) {
        return kind == QueueKind.ACQUIRE ? acquireQueue : holderQueue;
    }

    /** Gives every request a result, or throws the failure of the whole batch. */
    private void runBatch(List<BatchedRequest<Script.Call, Object>> requests) {
        Deadline deadline = BatchedRequest.latestDeadline(requests);
        requireTime(deadline);
        ConnectionPool.acquire(turns, deadline, serverName());
        try {
            execute(requests, deadline);
        } finally {
            turns.release();
        }
    }

    private void execute(List<BatchedRequest<Script.Call, Object>> requests, Deadline deadline) {
        var _ = withConnection(
                deadline,
                connection -> new ScriptBatch(link, connection, serverName(), deadline).run(requests),
                Boolean::booleanValue);
    }

    /**
     * Runs work on a connection and gives the connection back: to the pool, or closed if unread replies may follow. After an error
     * that concerns the server, and not only the request, the idle connections are closed too.
     */
    private <T> T withConnection(Deadline deadline, Function<RedisConnection, T> work, Predicate<T> isReusable) {
        if (link.serverCheck.isPending()) {
            link.serverCheck.run(pool, deadline);
        }
        RedisConnection connection = pool.borrow(deadline);
        boolean reusable = false;
        try {
            requireTime(deadline);
            T result = work.apply(connection);
            reusable = isReusable.test(result);
            return result;
        } catch (LockBackendException | JedisDataException e) {
            LockBackendException failure = e instanceof JedisDataException error
                    ? RedisErrors.refused(serverName(), error)
                    : (LockBackendException) e;
            reusable = !RedisErrors.concernsServer(failure);
            if (!reusable) {
                pool.discardIdle(connection);
            }
            throw failure;
        } catch (RuntimeException e) {
            if (!RedisErrors.isTimeout(e)) {
                pool.discardIdle(connection);
            }
            throw RedisErrors.noAnswer(serverName(), e);
        } finally {
            if (reusable) {
                pool.release(connection);
            } else {
                pool.discard(connection);
                lossListener.run();
            }
        }
    }

    private void requireTime(Deadline deadline) {
        if (deadline.hasPassed()) {
            throw RequestFailures.noTimeLeft(serverName());
        }
    }
}
