// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.Deadline;
import io.polylock.redis.internal.execution.ScriptExecutor.Result;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * A script that travels with others, with its own deadline and result. Either a batch claims it and writes it, or it is withdrawn and
 * never written. Thread-safe.
 */
final class BatchedRequest {

    /** The command, the digest of the script and the number of keys, in the protocol of Redis. */
    private static final int COMMAND_BYTES = 72;

    private static final int BYTES_AROUND_AN_ARGUMENT = 8;

    private final Script.Call call;
    private final Deadline deadline;
    private final Supplier<String> place;
    private final int bytes;
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
    private final CompletableFuture<Result> result = new CompletableFuture<>();

    /** A timed wait for the future would create an exception each time, and a quorum waits in short steps. */
    private final CountDownLatch done = new CountDownLatch(1);

    private enum State {
        WAITING,
        WRITTEN,
        WITHDRAWN
    }

    BatchedRequest(Script.Call call, Deadline deadline, Supplier<String> place) {
        this.call = call;
        this.deadline = deadline;
        this.place = place;
        this.bytes = COMMAND_BYTES + bytes(call.keys()) + bytes(call.arguments());
    }

    Script.Call call() {
        return call;
    }

    Deadline deadline() {
        return deadline;
    }

    /** The approximate size on the connection. */
    int bytes() {
        return bytes;
    }

    boolean isDone() {
        return result.isDone();
    }

    /** Returns true if the batch may write the script: it was not withdrawn, and time is left. */
    boolean claim() {
        if (deadline.hasPassed()) {
            withdraw(RedisErrors.noTimeLeft(place.get()));
        }
        return state.compareAndSet(State.WAITING, State.WRITTEN);
    }

    /** Sets the result of a script that was written. The first result counts. */
    void complete(Result first) {
        result.complete(first);
        done.countDown();
    }

    /** Ends the request with a failure that is not its own reply, so that the outcome depends on whether it was written. */
    void fail(LockBackendException failure) {
        boolean isUnknown = failure.outcome() == Outcome.UNKNOWN;
        withdraw(isUnknown ? RedisErrors.notSent(place.get(), failure) : failure);
        if (state.get() == State.WRITTEN) {
            complete(new Result.Failed(isUnknown ? failure : RedisErrors.noAnswer(place.get(), failure)));
        }
    }

    /** The result, after the batch has ended. */
    Result result() {
        return result.join();
    }

    /**
     * Implements {@link PendingReply}. An interrupt withdraws a request that was not written. A written one is awaited, as on a connection
     * of its own, and the interrupt stays set.
     */
    Optional<Object> reply(Duration longest) {
        await(longest.toNanos() < deadline.remainingNanos() ? Deadline.in(longest) : deadline);
        if (!isDone() && deadline.hasPassed()) {
            withdraw(RedisErrors.queuedTooLong(place.get()));
            fail(RedisErrors.noAnswer(place.get(), new TimeoutException()));
        } else if (!isDone()) {
            return Optional.empty();
        }
        if (result() instanceof Result.Failed failed) {
            throw copyForCaller(failed.failure());
        }
        return Optional.of(((Result.Reply) result()).value());
    }

    private void await(Deadline end) {
        boolean interrupted = false;
        while (!isDone() && !end.hasPassed()) {
            try {
                boolean unused = done.await(end.remainingNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                withdraw(RedisErrors.interrupted(place.get(), e));
                interrupted = Thread.interrupted(); // the line above has set the flag, which would end the next wait
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void withdraw(LockBackendException reason) {
        if (state.compareAndSet(State.WAITING, State.WITHDRAWN)) {
            complete(new Result.Failed(reason));
        }
    }

    /** The original has the stack trace of the sender, and may be shared by all requests of a batch. */
    private static LockBackendException copyForCaller(LockBackendException failure) {
        String message = String.valueOf(failure.getMessage());
        Throwable cause = failure.getCause();
        return cause == null
                ? new LockBackendException(failure.outcome(), message)
                : new LockBackendException(failure.outcome(), message, cause);
    }

    private static int bytes(List<String> arguments) {
        int sum = 0;
        for (String argument : arguments) {
            sum += argument.getBytes(UTF_8).length + BYTES_AROUND_AN_ARGUMENT;
        }
        return sum;
    }
}
