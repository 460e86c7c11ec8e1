// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import io.polylock.redisson.internal.client.ProbeCommand;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.TopologyQueries;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds out whether a server answers a command. A proxy may close the connection instead, which Redisson reports only as a missing answer.
 * A slow server looks the same, and must not pass for one that refuses. So a connection of the probe's own decides. Thread-safe.
 */
final class CommandProbe {

    private static final Duration TIME_ON_POOL = Duration.ofMillis(300);

    private final RedissonInternals internals;
    private final TopologyQueries queries;
    private final ScriptExecutor executor;

    /** They outlast their requests, so that requests in a hurry get a result too. */
    private final Map<Question, CompletableFuture<Object>> askedApart = new ConcurrentHashMap<>();

    private record Question(ProbeCommand command, String master) {}

    CommandProbe(RedissonInternals internals, TopologyQueries queries, ScriptExecutor executor) {
        this.internals = internals;
        this.queries = queries;
        this.executor = executor;
    }

    /**
     * Returns the answer of the master of a key, or empty if it refuses the command.
     *
     * @throws LockBackendException if that is still open
     */
    Optional<Object> ask(ProbeCommand command, String key, Deadline deadline) {
        try {
            return Optional.of(answer(new Question(command, executor.masterOf(() -> key)), key, deadline))
                    .filter(answer -> !answer.equals(ReplyValues.NOTHING));
        } catch (LockBackendException e) {
            if (RedissonErrors.isRefusal(e)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Object answer(Question question, String key, Deadline deadline) {
        if (!askedApart.containsKey(question)) {
            try {
                return executor.await(internals.ask(question.command, key), deadline.within(TIME_ON_POOL));
            } catch (LockBackendException e) {
                if (!RedissonErrors.isMissingAnswer(e)) {
                    throw e;
                }
            }
        }
        CompletableFuture<Object> apart =
                askedApart.computeIfAbsent(question, _ -> queries.askApart(question.command, key));
        try {
            return executor.await(apart.copy(), deadline);
        } finally {
            if (apart.isDone()) {
                askedApart.remove(question, apart);
            }
        }
    }
}
