// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.internal.DurationText;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Objects;

/**
 * Options of a Redis backend.
 *
 * @param prefix the text before the name of a lock in its key: at most 255 code points, well-formed, without control characters;
 *     may be empty; {@code lock:} by default. Only clients with the same prefix exclude each other
 * @param replicas the number of replicas that must acknowledge a grant or a renewal before it counts, 0 to 100, or
 *     {@link #ALL_IN_SYNC}, which is the default. With a number, nothing is granted while fewer replicas answer
 * @param replicasWithin the maximum time to wait for these replicas, within the timeout of the request, 1 ms to 1 minute; 1 s by
 *     default
 */
public record RedisOptions(String prefix, int replicas, Duration replicasWithin) {

    static final int MOST_REPLICAS = 100;
    static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

    /** In place of a number of replicas: all that keep up with the master. */
    public static final int ALL_IN_SYNC = -1;

    /** The prefix {@code lock:}, and all replicas that keep up. */
    public static final RedisOptions DEFAULTS = new RedisOptions("lock:", ALL_IN_SYNC, Duration.ofSeconds(1));

    /**
     * Checks the options.
     *
     * @throws IllegalArgumentException if one breaks a rule; the message says which
     */
    public RedisOptions {
        requirePrefix(prefix);
        if (replicas < ALL_IN_SYNC || replicas > MOST_REPLICAS) {
            throw new IllegalArgumentException("replicas must be 0 to " + MOST_REPLICAS + " but was " + replicas);
        }
        if (replicasWithin.compareTo(Duration.ofMillis(1)) < 0 || replicasWithin.compareTo(LONGEST_WAIT) > 0) {
            throw new IllegalArgumentException(
                    "replicasWithin must be 1 ms to 1 minute but was " + DurationText.exact(replicasWithin));
        }
    }

    /**
     * Returns the same options with another prefix.
     *
     * @param newPrefix may be empty
     */
    public RedisOptions withPrefix(String newPrefix) {
        return new RedisOptions(newPrefix, replicas, replicasWithin);
    }

    /**
     * Returns the same options with another number of replicas.
     *
     * @param newReplicas 0 to 100, or {@link #ALL_IN_SYNC}
     */
    public RedisOptions withReplicas(int newReplicas) {
        return new RedisOptions(prefix, newReplicas, replicasWithin);
    }

    /**
     * Returns the same options with another timeout for the replicas.
     *
     * @param newReplicasWithin 1 ms to 1 minute
     */
    public RedisOptions withReplicasWithin(Duration newReplicasWithin) {
        return new RedisOptions(prefix, replicas, newReplicasWithin);
    }

    private static void requirePrefix(String prefix) {
        Objects.requireNonNull(prefix, "prefix");
        if (!prefix.isBlank()) {
            try {
                new LockName(prefix);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "a key prefix must follow the rules for lock names: " + e.getMessage(), e);
            }
        } else if (!prefix.isEmpty()) {
            throw new IllegalArgumentException("a key prefix must not be blank unless it is empty");
        }
    }
}
