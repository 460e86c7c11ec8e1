// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.connection.JedisConnectionPool;
import io.polylock.redis.internal.connection.RenewalConnections;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import redis.clients.jedis.Connection;
import redis.clients.jedis.util.Pool;

/**
 * Runs scripts on the pool of the application's client, and renewals on {@link RenewalConnections}. Renewals have their own executor, so
 * that they stand in no queue behind requests that wait for that pool. Thread-safe.
 */
public final class SharedClientExecutor implements AsyncScriptExecutor {

    private final PooledScriptExecutor requests;
    private final PooledScriptExecutor renewals;

    public SharedClientExecutor(BackendThreads threads, Pool<Connection> pool, ReplicaAcknowledgement replicas) {
        JedisConnectionPool application = new JedisConnectionPool(threads, pool);
        this.requests = new PooledScriptExecutor(threads, application, pool.getMaxTotal(), replicas);
        this.renewals =
                requests.onSameServer(threads, new RenewalConnections(threads, application), RenewalConnections.SIZE);
    }

    @Override
    public Object run(Script.Call call, QueueKind queue, Deadline deadline) {
        return executor(queue).run(call, queue, deadline);
    }

    @Override
    public CompletableFuture<Object> submit(Script.Call call, QueueKind queue, Deadline deadline) {
        return executor(queue).submit(call, queue, deadline);
    }

    /** Outside a cluster, only renewals are sent in this way. */
    @Override
    public List<ScriptResult> runAll(List<Script.Call> calls, Deadline deadline) {
        return renewals.runAll(calls, deadline);
    }

    @Override
    public void setLossListener(Runnable listener) {
        requests.setLossListener(listener);
        renewals.setLossListener(listener);
    }

    @Override
    public Optional<String> setting(String name, Deadline deadline) {
        return requests.setting(name, deadline);
    }

    @Override
    public String serverName() {
        return requests.serverName();
    }

    @Override
    public void close() {
        requests.close();
        renewals.close();
    }

    private PooledScriptExecutor executor(QueueKind queue) {
        return queue == QueueKind.RENEWAL ? renewals : requests;
    }
}
