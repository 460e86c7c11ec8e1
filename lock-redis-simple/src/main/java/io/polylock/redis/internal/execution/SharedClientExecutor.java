// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.redis.internal.connection.JedisConnectionPool;
import io.polylock.redis.internal.connection.RenewalConnections;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.redissupport.internal.master.Arbiter;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.util.List;
import java.util.Map;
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

    public SharedClientExecutor(
            BackendThreads threads, Pool<Connection> pool, ReplicaAcknowledgement replicas, LeaseKeeper keeper) {
        JedisConnectionPool application = new JedisConnectionPool(threads, pool);
        Arbiter arbiter = replicas.isAutomatic()
                ? Arbiter.ofAddress(_ -> application.replicationOnNewConnection())
                : Arbiter.NONE;
        ServerLink link = new ServerLink(keeper, replicas, arbiter, ServerLink.Keys.ANY, application::serverName);
        this.requests = new PooledScriptExecutor(threads, application, pool.getMaxTotal(), link);
        this.renewals = new PooledScriptExecutor(
                threads, new RenewalConnections(threads, application), RenewalConnections.SIZE, link);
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
    public Map<String, String> settings(String pattern, Deadline deadline) {
        return requests.settings(pattern, deadline);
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
