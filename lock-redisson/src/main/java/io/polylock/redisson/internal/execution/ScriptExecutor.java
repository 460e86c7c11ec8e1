// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.redisson.internal.client.BrokenConnections;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.RedissonInternals.Sent;
import io.polylock.redisson.internal.client.ScriptCall;
import io.polylock.redisson.internal.client.ScriptRequest;
import io.polylock.redisson.internal.client.SendGuard;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs scripts through a Redisson client. A request that was written to a connection is never sent again, unless the server has
 * answered that it did nothing. Thread-safe.
 *
 * <ol>
 *   <li>Connects, if the client is not connected yet.
 *   <li>Sends the digest of the script.
 *   <li>Waits for the reply. {@link ScriptAttempt} sends the script again if the server has certainly not run it.
 *   <li>Converts a failure to a {@link LockBackendException}. A request that the {@link SendGuard} withdraws is not applied.
 * </ol>
 */
public final class ScriptExecutor implements AutoCloseable {

    /** Limits the new connections to an address that keeps leading to a replica or a former master. */
    private static final Duration RECONNECT_INTERVAL = Duration.ofSeconds(1);

    private final RedissonInternals internals;
    private final BackendThreads threads;
    private final LazyConnector connector;
    private final String serverName;

    private final ExpiringFlag hasReconnected = new ExpiringFlag();

    /**
     * Sends nothing yet.
     *
     * @param serverName the address of the server, for messages
     */
    public ScriptExecutor(RedissonInternals internals, BackendThreads threads, String serverName) {
        this.internals = internals;
        this.threads = threads;
        this.serverName = serverName;
        this.connector = new LazyConnector(internals, threads, serverName);
    }

    public String serverName() {
        return serverName;
    }

    /** Returns the reply of a script, or {@link ReplyValues#NOTHING} for a null. */
    public Object run(ScriptCall call, Deadline deadline) {
        connect(deadline);
        return send(call, deadline).finish();
    }

    /** Returns at once. The client must be connected. */
    ScriptProgress send(ScriptCall call, Deadline deadline) {
        Sent sent = internals.sendDigest(new ScriptRequest(call, deadline));
        return ScriptAttempt.first(this, internals, sent, sent::request)
                .expectReply((_, reply) -> new ScriptProgress.Done(reply));
    }

    /**
     * The address of the master of a key. Empty for one server, and before the first connection, which Redisson would make on this
     * thread.
     */
    public String masterOf(Supplier<String> key) {
        return !internals.isOneServer() && connector.isConnected()
                ? internals.masterAddress(key.get()).map(Object::toString).orElse("")
                : "";
    }

    /** The failure of a request whose deadline has passed in a queue. */
    LockBackendException notSentInTime() {
        TimeoutException timeout = new TimeoutException();
        return connector.isConnected()
                ? RedissonErrors.noFreeConnection(serverName, timeout)
                : connector.tooLate(timeout);
    }

    /** Connects, unless the client is connected. */
    public void connect(Deadline deadline) {
        requireOpen();
        try {
            if (internals.isShutDown()) {
                throw RedissonErrors.shutDown(serverName);
            }
            if (deadline.hasPassed()) {
                throw RequestFailures.noTimeLeft(serverName);
            }
            connector.await(deadline);
        } catch (LockBackendException e) {
            if (e.outcome() == Outcome.REFUSED) {
                requireOpen(); // Closing the backend may have shut down its own client meanwhile.
            }
            throw e;
        }
    }

    /** Waits for a result of the client. */
    public Object await(Future<?> future, Deadline deadline) {
        try {
            return ReplyValues.orNothing(future.get(deadline.remainingNanos(), TimeUnit.NANOSECONDS));
        } catch (ExecutionException | CancellationException e) {
            throw !internals.isCluster() && RedissonErrors.isMoved(e)
                    ? RedissonErrors.clusterNode(serverName)
                    : RedissonErrors.of(serverName, e);
        } catch (TimeoutException e) {
            future.cancel(false);
            throw RedissonErrors.noAnswer(serverName, e);
        } catch (InterruptedException e) {
            future.cancel(false);
            throw RedissonErrors.interrupted(serverName, e);
        }
    }

    public void requireOpen() {
        if (threads.isClosed()) {
            throw new IllegalStateException("the backend of " + serverName + " is closed");
        }
    }

    /** Closes the threads of the backend, and refuses further requests. */
    @Override
    public void close() {
        threads.close();
        connector.close();
    }

    /** Waits for the reply to one attempt. */
    Object reply(Sent sent) {
        Deadline deadline = sent.request().deadline();
        try {
            return await(sent.reply(), deadline);
        } catch (LockBackendException e) {
            boolean withdrawn = sent.guard().withdraw();
            if (RedissonErrors.isMissingAnswer(e)) {
                sent.onMissingAnswer().run();
            } else if (RedissonErrors.isFromReplica(e)) {
                reconnect(sent.request().call().lockKey(), deadline);
            }
            if (!withdrawn || e.outcome() != Outcome.UNKNOWN) {
                throw e;
            }
            throw threads.isClosed()
                    ? RedissonErrors.closedBeforeSending(serverName, e)
                    : RedissonErrors.notSent(serverName, e);
        }
    }

    /** Closes the idle connections to the master of a key. Waits, because the next request would take one before it is closed. */
    void reconnect(String key, Deadline deadline) {
        if (hasReconnected.trySetFor(RECONNECT_INTERVAL)) {
            tryOnConnections(key, BrokenConnections::closeIdle, deadline);
        }
    }

    /** Waits until the network threads for the master of a request are free. Returns false if they are still busy at the deadline. */
    boolean awaitNetworkThreads(ScriptRequest request, Deadline deadline) {
        return tryOnConnections(request.call().lockKey(), BrokenConnections::networkThreadsFree, deadline);
    }

    /** Runs a task on the connections to the master of a key. Returns false if it has not ended by the deadline. */
    private boolean tryOnConnections(String key, Function<BrokenConnections, Future<?>> task, Deadline deadline) {
        try {
            var _ = await(task.apply(internals.connections(key)), deadline);
            return true;
        } catch (LockBackendException | RejectedExecutionException _) {
            return false;
        }
    }
}
