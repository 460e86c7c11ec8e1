// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.client.ChangeStreamIterable;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.support.SignalListeners;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.bson.BsonDocument;
import org.bson.conversions.Bson;

/**
 * Decides which locks the change stream reports, and where its successor begins. The filter of a stream cannot change. So a further lock
 * gets a stream without a filter, which serves all new locks for a while, and is then replaced by one with a filter. Not thread-safe.
 */
final class StreamScope {

    private static final Duration UNFILTERED = Duration.ofSeconds(2);
    private static final int MOST_NAMES = 1_000;

    private final SignalListeners listeners;
    private final Set<LockName> names = new HashSet<>();
    private Optional<Deadline> unfilteredUntil = Optional.empty();

    /** The last event, or a later resume token. */
    private Optional<BsonDocument> position = Optional.empty();

    StreamScope(SignalListeners listeners) {
        this.listeners = listeners;
    }

    /** Returns true if the stream does not report this lock. */
    boolean add(LockName name) {
        return names.add(name) && unfilteredUntil.isEmpty();
    }

    void removeFilter() {
        names.removeIf(name -> !listeners.isWatched(name));
        unfilteredUntil = Optional.of(Deadline.in(UNFILTERED));
    }

    /** Returns true if the time without a filter has ended now. */
    boolean restoreFilter() {
        if (unfilteredUntil.filter(Deadline::hasPassed).isEmpty()) {
            return false;
        }
        unfilteredUntil = Optional.empty();
        if (names.size() > MOST_NAMES) {
            removeFilter();
        }
        return unfilteredUntil.isEmpty();
    }

    Bson filter() {
        return Aggregates.match(
                unfilteredUntil.isPresent()
                        ? Filters.empty()
                        : Filters.in(
                                "documentKey._id",
                                names.stream().map(LockName::value).toList()));
    }

    /** Takes an event, or a resume token as the {@code _id} of a document. Returns false if the position is already there. */
    boolean advanceTo(BsonDocument next) {
        if (position.filter(last -> last.getDocument("_id").equals(next.get("_id")))
                .isPresent()) {
            return false;
        }
        position = Optional.of(next);
        return true;
    }

    boolean hasPosition() {
        return position.isPresent();
    }

    /** The server refuses the token of an event that the new filter excludes, so a stream begins at the time of an event. */
    ChangeStreamIterable<BsonDocument> resume(ChangeStreamIterable<BsonDocument> stream) {
        return position.map(last -> last.containsKey("clusterTime")
                        ? stream.startAtOperationTime(last.getTimestamp("clusterTime"))
                        : stream.resumeAfter(last.getDocument("_id")))
                .orElse(stream);
    }

    /** Forgets the position, and the locks without a subscription. */
    void reset() {
        position = Optional.empty();
        names.removeIf(name -> !listeners.isWatched(name));
        unfilteredUntil = unfilteredUntil.filter(end -> !names.isEmpty());
    }
}
