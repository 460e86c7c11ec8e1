// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.script.ScriptCalls;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/**
 * Finds out whether a server answers a command. A proxy may close the connection instead, which Redisson reports only as a missing answer.
 * Thread-safe.
 */
final class CommandProbe {

    private static final Duration TIME_LIMIT = Duration.ofMillis(300);

    private final ScriptExecutor executor;

    CommandProbe(ScriptExecutor executor) {
        this.executor = executor;
    }

    /**
     * Returns the answer, or empty if the server refuses the command. It also counts as refused if its answer is missing twice, although a
     * script between the attempts is answered.
     *
     * @throws LockBackendException if that is still open
     */
    Optional<Object> ask(Supplier<Future<?>> command, String key, Deadline deadline) {
        try {
            return attempt(command, deadline);
        } catch (LockBackendException e) {
            requireSilence(e, deadline);
        }
        var _ = executor.run(ScriptCalls.nothing(key), deadline);
        try {
            return attempt(command, deadline);
        } catch (LockBackendException e) {
            requireSilence(e, deadline);
            return Optional.empty();
        }
    }

    private Optional<Object> attempt(Supplier<Future<?>> command, Deadline deadline) {
        try {
            return Optional.of(executor.await(command.get(), deadline.within(TIME_LIMIT)));
        } catch (LockBackendException e) {
            if (RedissonErrors.isRefusal(e)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static void requireSilence(LockBackendException failure, Deadline deadline) {
        if (failure.outcome() != Outcome.UNKNOWN
                || deadline.hasPassed()
                || Thread.currentThread().isInterrupted()) {
            throw failure;
        }
    }
}
