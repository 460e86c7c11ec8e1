// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.Causes;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.commons.pool2.PooledObject;
import org.apache.commons.pool2.PooledObjectFactory;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisException;
import redis.clients.jedis.util.Pool;

/**
 * Borrows connections from the pool of the application's Jedis client. That pool opens and tests connections on the thread that
 * borrows or returns one, and waits for the server with the client's timeouts. Where this may happen, a worker thread does it, so
 * that the request keeps its deadline. Thread-safe.
 */
public final class JedisConnectionPool implements ConnectionPool {

    private static final String JOB = "connections";

    private final BackendThreads threads;
    private final Pool<Connection> pool;

    private final IdleCheck idleCheck;

    /** The number of requests that are borrowing a connection at the moment. */
    private final AtomicInteger borrowers = new AtomicInteger();

    /** Completes when the identity was read. */
    private final CompletableFuture<ServerIdentity> identity;

    public JedisConnectionPool(BackendThreads threads, Pool<Connection> pool) {
        this(threads, pool, new IdleCheck(threads.clock()), new CompletableFuture<>());
    }

    private JedisConnectionPool(
            BackendThreads threads,
            Pool<Connection> pool,
            IdleCheck idleCheck,
            CompletableFuture<ServerIdentity> identity) {
        this.threads = threads;
        this.pool = pool;
        this.idleCheck = idleCheck;
        this.identity = identity;
    }

    /** Borrows from another pool of the same {@link #factory}. */
    JedisConnectionPool onSameServer(Pool<Connection> other) {
        return new JedisConnectionPool(threads, other, idleCheck, identity);
    }

    PooledObjectFactory<Connection> factory() {
        return pool.getFactory();
    }

    /** Whether the backend has reached the server, and the client is still open. Takes no lock. */
    boolean isInUse() {
        return identity.isDone() && !pool.isClosed();
    }

    @Override
    public RedisConnection borrow(Deadline deadline) {
        SharedRedisConnection connection = borrowUnchecked(deadline);
        IdleCheck.Result result = idleCheck.run(connection, deadline);
        if (result == IdleCheck.Result.USABLE) {
            return connection;
        }
        discard(connection);
        if (deadline.hasPassed()) {
            throw RedisErrors.noConnection(serverName(), new TimeoutException());
        }
        if (result == IdleCheck.Result.BROKEN) {
            // the other idle connections are probably broken too, and there is no time to test each
            Object _ = mapErrors(deadline, () -> awaitWorker(deadline, this::clear, _ -> {}));
        }
        return borrowUnchecked(deadline);
    }

    private Pool<Connection> clear() {
        pool.clear();
        return pool;
    }

    private SharedRedisConnection borrowUnchecked(Deadline deadline) {
        Connection connection = borrowFromClient(deadline);
        try {
            // after the connection was borrowed, so that the size of the pool limits how many requests read the
            // identity at a time
            return new SharedRedisConnection(connection, identity(deadline).database(), serverName(), deadline);
        } catch (RuntimeException | Error e) {
            runOnWorker(() -> pool.returnResource(connection));
            throw e;
        }
    }

    @Override
    public void release(RedisConnection connection) {
        idleCheck.used(connection.connection());
        if (!((SharedRedisConnection) connection).restore()) {
            discard(connection);
        } else if (pool.getTestOnReturn() || closesReturnedConnection()) {
            runOnWorker(() -> pool.returnResource(connection.connection()));
        } else {
            pool.returnResource(connection.connection());
        }
    }

    /** Closing a connection with TLS waits for the server. */
    private boolean closesReturnedConnection() {
        return pool.isClosed() || (pool.getMaxIdle() >= 0 && pool.getNumIdle() >= pool.getMaxIdle());
    }

    @Override
    public void discard(RedisConnection connection) {
        connection.connection().setBroken();
        connection.abort();
        // the pool may fail to open a replacement, but the connection no longer counts as borrowed
        runOnWorker(() -> BestEffort.quietly(() -> pool.returnBrokenResource(connection.connection())));
    }

    @Override
    public String serverName() {
        return (identity.isDone() ? identity.resultNow().server() : Optional.<String>empty())
                .map(server -> "Redis at " + server)
                .orElse("the Redis of the given client");
    }

    /** Leaves the pool open, because it belongs to the application. */
    @Override
    public void close() {}

    private Connection borrowFromClient(Deadline deadline) {
        Callable<Connection> borrow = () -> pool.borrowObject(Duration.ofNanos(deadline.remainingNanos()));
        return mapErrors(deadline, () -> {
            int others = borrowers.getAndIncrement();
            try {
                return isWithoutNetwork(others) ? borrow.call() : awaitWorker(deadline, borrow, pool::returnResource);
            } finally {
                borrowers.decrementAndGet();
            }
        });
    }

    /** Returns whether the pool lends a connection without opening or testing one, if other requests borrow at the same time. */
    private boolean isWithoutNetwork(int others) {
        boolean exhausted = pool.getMaxTotal() >= 0 && pool.getNumActive() >= pool.getMaxTotal();
        return !pool.getTestOnBorrow() && !pool.getTestOnReturn() && (exhausted || pool.getNumIdle() > others);
    }

    /**
     * Read once, on a new connection, because the application may have changed the database of a pooled one. A result after the
     * deadline serves the next request, because connecting may always take longer than a request may.
     */
    private ServerIdentity identity(Deadline deadline) {
        if (!identity.isDone()) {
            identity.complete(mapErrors(deadline, () -> awaitWorker(deadline, this::readIdentity, identity::complete)));
        }
        return identity.resultNow();
    }

    /** Returns the answer to {@code INFO replication} on a connection outside the pool. Waits with the timeouts of the client. */
    public String replicationOnNewConnection() {
        return mapErrors(RedisConnection.NO_DEADLINE, () -> {
            PooledObject<Connection> connection = pool.getFactory().makeObject();
            try {
                return ReplyValues.text(connection
                        .getObject()
                        .executeCommand(new CommandArguments(Command.INFO).addObjects("replication")));
            } finally {
                pool.getFactory().destroyObject(connection);
            }
        });
    }

    private ServerIdentity readIdentity() throws Exception {
        PooledObject<Connection> connection = pool.getFactory().makeObject();
        try {
            long start = threads.clock().nanoTime();
            ServerIdentity read = ServerIdentity.of(connection.getObject(), serverName());
            idleCheck.roundTripEnded(start);
            return read;
        } finally {
            pool.getFactory().destroyObject(connection);
        }
    }

    private <T> T mapErrors(Deadline deadline, Callable<T> work) {
        if (deadline.hasPassed()) {
            throw RequestFailures.noTimeLeft(serverName());
        }
        try {
            return work.call();
        } catch (LockBackendException e) {
            throw e;
        } catch (InterruptedException e) {
            throw RequestFailures.interrupted(serverName(), e);
        } catch (NoSuchElementException e) {
            if (e.getCause() == null) {
                Causes.of(e).addReason(new TimeoutException("no connection in time"));
            }
            throw e.getCause() instanceof JedisException
                    ? RedisErrors.noConnection(serverName(), e)
                    : RedisErrors.allInUse(serverName(), e);
        } catch (IllegalStateException e) {
            throw RedisErrors.closed(e);
        } catch (Exception e) {
            throw RedisErrors.noConnection(serverName(), e);
        }
    }

    /** Runs work on a worker thread until the deadline. A result after the deadline goes to {@code late}. */
    private <T> T awaitWorker(Deadline deadline, Callable<T> work, Consumer<T> late) throws Exception {
        CompletableFuture<T> result = new CompletableFuture<>();
        threads.pool(JOB).execute(() -> {
            try {
                result.complete(work.call());
            } catch (Exception | Error e) {
                result.completeExceptionally(e);
            }
        });
        try {
            return result.get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        } catch (TimeoutException | InterruptedException e) {
            CompletableFuture<Void> _ = result.thenAcceptAsync(late, this::runOnWorker);
            throw e;
        }
    }

    private void runOnWorker(Runnable work) {
        if (!threads.tryExecute(JOB, work)) {
            work.run(); // the backend is closed, or no thread can be started
        }
    }
}
