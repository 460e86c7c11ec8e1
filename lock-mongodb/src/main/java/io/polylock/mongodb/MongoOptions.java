// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.Objects;

/**
 * Options of the MongoDB backend.
 *
 * @param collection the collection of the locks: 1 to 120 letters, digits, dots, hyphens and underscores. Clients exclude each other
 *     only if they use the same database and collection
 * @param retention the time for which the document of a lock keeps its fencing token after the last lease: 1 second to 30 days
 */
public record MongoOptions(String collection, Duration retention) {

    /** The collection {@code polylock}, and a retention of one hour. */
    public static final MongoOptions DEFAULTS = new MongoOptions("polylock", Retention.DEFAULT.duration());

    /**
     * Checks the values.
     *
     * @throws IllegalArgumentException if a value is invalid; the message says why
     */
    public MongoOptions {
        if (!Objects.requireNonNull(collection, "collection").matches("(?!system\\.)\\w[\\w.-]{0,119}")) {
            throw new IllegalArgumentException(
                    "the name of the collection must be 1 to 120 letters, digits, dots, hyphens and"
                            + " underscores, and must not begin with '.', '-' or 'system.'");
        }
        retention = new Retention(retention).duration();
    }

    /**
     * Returns these options with another collection.
     *
     * @param newCollection its name
     */
    public MongoOptions withCollection(String newCollection) {
        return new MongoOptions(newCollection, retention);
    }

    /**
     * Returns these options with another retention.
     *
     * @param newRetention 1 second to 30 days
     */
    public MongoOptions withRetention(Duration newRetention) {
        return new MongoOptions(collection, newRetention);
    }
}
