// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.round;

import io.polylock.redlock.internal.node.QuorumNode;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A request to several nodes, and the rules for the end of its {@link Round}. No function may block.
 *
 * @param send sends the request to a node, with the time that is left. It reports every failure by the future
 * @param isDecided true if further answers cannot change the result
 * @param patience how long to wait for a node that answers nothing at all; empty while the answers are too few for any result
 */
public record Question<T>(
        BiFunction<QuorumNode, Duration, CompletableFuture<T>> send,
        Predicate<Answers<T>> isDecided,
        Function<Answers<T>, Optional<Duration>> patience) {}
