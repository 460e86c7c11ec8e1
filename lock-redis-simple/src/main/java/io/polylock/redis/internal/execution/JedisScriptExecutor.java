// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redis.internal.connection.SettingQuery;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisNoScriptException;
import redis.clients.jedis.exceptions.JedisRedirectionException;

/**
 * Runs scripts through the public methods of a Jedis client, which may send a request twice. A {@link GuardArgument} tells what an
 * error means for the outcome.
 *
 * <p>A worker thread calls the client. The client waits with its own timeouts, also to close a connection with TLS, and it
 * interrupts the threads that wait for a connection when it leaves a former master. Thread-safe.
 */
public final class JedisScriptExecutor implements ScriptExecutor {

    private final UnifiedJedis client;
    private final BackendThreads threads;
    private final Map<Script, Script> guarded = new ConcurrentHashMap<>();

    public JedisScriptExecutor(BackendThreads threads, UnifiedJedis client) {
        this.threads = threads;
        this.client = client;
    }

    /** Has no queues, because the client does not show how many connections it has. */
    @Override
    public Object run(Script.Call call, QueueKind queue, Deadline deadline) {
        if (deadline.hasPassed()) {
            throw RequestFailures.noTimeLeft(serverName());
        }
        GuardArgument guard = new GuardArgument();
        FutureTask<Object> reply = new FutureTask<>(() -> executeOnCurrentPool(call, guard));
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        Runnable work = () -> {
            reply.run();
            ended.complete(true);
        };
        if (!threads.tryExecute("client", work)) {
            work.run(); // the backend is closed, or no thread can be started
        }
        // An interrupt ends only the wait for a connection. A thread that was interrupted before may have to release a
        // lock.
        boolean wasInterrupted = Thread.interrupted();
        try {
            Futures.awaitEnd(ended, LockClock.system(), Duration.ofNanos(deadline.remainingNanos()), interrupt -> {
                if (guard.withdrawIfUnsent()) {
                    throw RequestFailures.interrupted(serverName(), interrupt);
                }
            });
            return switch (reply.state()) {
                case SUCCESS -> reply.resultNow();
                case FAILED -> throw failure(reply.exceptionNow(), guard);
                case RUNNING, CANCELLED ->
                    throw guard.withdraw()
                            ? RedisErrors.queuedTooLong(serverName())
                            : RedisErrors.noAnswer(serverName(), new TimeoutException());
            };
        } finally {
            reply.cancel(true); // ends the worker's wait for a connection, or for the client's next attempt
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public Map<String, String> settings(String pattern, Deadline deadline) {
        CompletableFuture<Map<String, String>> value = new CompletableFuture<>();
        boolean started = threads.tryExecute("client", () -> value.complete(new SettingQuery(pattern).through(client)));
        return threads.await(value, started ? threads.remaining(deadline) : Duration.ZERO)
                .orElse(Map.of());
    }

    public UnifiedJedis client() {
        return client;
    }

    @Override
    public String serverName() {
        return "the Redis of the given " + client.getClass().getSimpleName();
    }

    /** Leaves the client open, because it belongs to the application. */
    @Override
    public void close() {}

    /** The client closes the pool of a former master. Only a client that is closed itself has no other pool. */
    private Object executeOnCurrentPool(Script.Call call, GuardArgument guard) {
        try {
            return execute(call, guard);
        } catch (RuntimeException e) {
            boolean poolWasClosed =
                    RedisErrors.find(e, IllegalStateException.class).isPresent()
                            || RedisErrors.find(e, InterruptedException.class).isPresent();
            if (!poolWasClosed || !guard.isWaiting()) {
                throw e;
            }
            return execute(call, guard);
        }
    }

    private Object execute(Script.Call call, GuardArgument guard) {
        Script script = guarded.computeIfAbsent(call.script(), GuardArgument::guarded);
        List<byte[]> keys = bytes(call.keys());
        try {
            return send(call, guard, arguments -> client.evalsha(script.digest(), keys, arguments));
        } catch (JedisNoScriptException notCached) {
            guard.rejected();
            return send(call, guard, arguments -> client.eval(script.text(), keys, arguments));
        }
    }

    /**
     * Passes the guard among byte arrays, because Jedis accepts both types in this list. Its methods that declare the type of the
     * guard would bypass the client's key preprocessor.
     */
    @SuppressWarnings("unchecked")
    private static Object send(Script.Call call, GuardArgument guard, Function<List<byte[]>, Object> command) {
        List<Object> arguments = new ArrayList<>(bytes(call.arguments()));
        arguments.add(guard);
        try {
            return ReplyValues.orNothing(command.apply((List<byte[]>) (List<?>) arguments));
        } catch (ClassCastException | ArrayStoreException readByASubclass) {
            if (!guard.isWaiting()) {
                throw readByASubclass;
            }
            arguments.set(arguments.size() - 1, guard.uncounted());
            return ReplyValues.orNothing(command.apply((List<byte[]>) (List<?>) arguments));
        }
    }

    private LockBackendException failure(Throwable error, GuardArgument guard) {
        int sends = guard.sends();
        if (sends == 0) {
            return RedisErrors.find(error, IllegalStateException.class).isPresent()
                    ? RedisErrors.closed(error)
                    : RedisErrors.noConnection(serverName(), error);
        }
        if (error.getCause() instanceof JedisRedirectionException redirection && !guard.wasSentBeforeRejection()) {
            // a cluster client reports a redirection as the cause only if no attempt failed otherwise
            return new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "no node of " + serverName() + " accepted the request: " + redirection.getMessage(),
                    error);
        }
        Optional<JedisDataException> rejection = RedisErrors.find(error, JedisDataException.class);
        if (rejection.isEmpty()) {
            return RedisErrors.noAnswer(serverName(), error);
        }
        LockBackendException refusal = RedisErrors.refused(serverName(), rejection.get());
        return sends == 1 && !isFromHandshake(rejection.get())
                ? refusal
                : new LockBackendException(
                        Outcome.UNKNOWN,
                        refusal.getMessage() + "; whether an earlier attempt of the client was applied is unknown",
                        refusal);
    }

    /** Such an error is no answer to the request. Only its stack trace shows where it comes from. */
    private static boolean isFromHandshake(JedisDataException error) {
        return Arrays.stream(error.getStackTrace())
                .anyMatch(frame -> frame.getMethodName().equals("initializeFromClientConfig"));
    }

    private static List<byte[]> bytes(List<String> texts) {
        return texts.stream().map(text -> text.getBytes(UTF_8)).toList();
    }
}
