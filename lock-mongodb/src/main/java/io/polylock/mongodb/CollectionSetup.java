// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import org.bson.BsonArray;
import org.bson.BsonDocument;

/** Checks the collection, and creates it with the index that deletes documents after their retention. Thread-safe. */
final class CollectionSetup {

    private static final String INDEX = "{name: 'keepUntil', key: {keepUntil: 1}, expireAfterSeconds: 0}";

    /** After a drop, the next acquire creates the collection without the index. */
    private static final Duration CHECK_INTERVAL = Duration.ofMinutes(10);

    private final Commands commands;
    private volatile Deadline nextCheck = Deadline.in(Duration.ZERO);

    CollectionSetup(Commands commands) {
        this.commands = commands;
    }

    /** Several threads and clients may do this at the same time, because the server ignores an index that exists. */
    void require(Deadline deadline) {
        if (!nextCheck.hasPassed()) {
            return;
        }
        List<BsonDocument> indexes = indexes(deadline);
        if (indexes.stream().anyMatch(index -> key(index).containsKey("_id") && index.containsKey("collation"))) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    commands
                            + " has a collation, by which different names can be one lock; use a collection without one");
        }
        if (indexes.isEmpty()) {
            createIndex(deadline);
        } else if (indexes.stream().noneMatch(index -> key(index).containsKey("keepUntil"))) {
            addIndex(deadline);
        }
        nextCheck = Deadline.in(CHECK_INTERVAL);
    }

    /** Locks work without the index. Its build can be slow if the collection has documents, and waits for members that are down. */
    private void addIndex(Deadline deadline) {
        try {
            createIndex(deadline.share(2, Duration.ZERO));
        } catch (LockBackendException e) {
            SafeLog.logFailure(
                    Level.WARNING, () -> "old locks stay in " + commands + " until you create the index " + INDEX, e);
        }
    }

    private void createIndex(Deadline deadline) {
        commands.read(commands.named("createIndexes").append("indexes", BsonArray.parse("[" + INDEX + "]")), deadline);
    }

    private List<BsonDocument> indexes(Deadline deadline) {
        try {
            return Commands.firstBatch(commands.read(commands.named("listIndexes"), deadline));
        } catch (LockBackendException e) {
            if (Failures.isMissingCollection(e)) {
                return List.of();
            }
            throw e;
        }
    }

    private static BsonDocument key(BsonDocument index) {
        return index.getDocument("key");
    }
}
