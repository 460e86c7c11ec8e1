// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonString;

/** Checks the collection, and creates it with the index that deletes documents after their retention. Thread-safe. */
final class CollectionSetup {

    private static final System.Logger LOG = System.getLogger("io.polylock");
    private static final String INDEX = "{name: 'keepUntil', key: {keepUntil: 1}, expireAfterSeconds: 0}";

    private static final Pattern FIELD_OF_LOCK =
            Pattern.compile("(owner|label|token|expires|keepUntil|signal|waiters|woken|readers|heldBackUntil)(\\..*)?");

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
        if (commands.collection().getNamespace().getDatabaseName().equals("local") && commands.isReplicaSet(deadline)) {
            throw refused("is in a database that is not replicated; use another database");
        }
        commands.readUnless(Set.of(Failures.NAMESPACE_NOT_FOUND), commands.named("listIndexes"), deadline)
                .ifPresentOrElse(reply -> check(Commands.firstBatch(reply), deadline), () -> createIndex(deadline));
        nextCheck = Deadline.in(CHECK_INTERVAL);
    }

    private void check(List<BsonDocument> indexes, Deadline deadline) {
        indexes.forEach(this::check);
        if (indexes.stream().noneMatch(index -> key(index).containsKey("_id"))) {
            throw refused("is a time series; use a collection only for locks");
        }
        if (isCapped(deadline)) {
            throw refused("is capped, so it deletes held locks; use a collection that is not");
        }
        if (commands.isBehindRouter(deadline) && shardsOfOneName(deadline) > 1) {
            throw refused("has a shard key by which a lock can exist on two shards; shard it by _id or not at all");
        }
        if (indexes.stream().noneMatch(index -> key(index).containsKey("keepUntil"))) {
            addIndex(deadline);
        }
    }

    /** An expiry by {@code _id} deletes no lock, because a name is not a date. */
    private void check(BsonDocument index) {
        String name = index.getString("name").getValue();
        if (key(index).containsKey("_id")) {
            if (index.containsKey("collation")) {
                throw refused(
                        "has a collation, by which different names can be one lock; use a collection without one");
            }
        } else if (index.containsKey("expireAfterSeconds")
                && hasFieldOfLock(index)
                && !key(index).containsKey("keepUntil")) {
            throw refused("has the TTL index " + name + ", which deletes locks or their tokens too early; drop it");
        } else if (index.getBoolean("unique", BsonBoolean.FALSE).getValue()
                && (hasFieldOfLock(index) || !isSelective(index))) {
            throw refused("has the unique index " + name + ", by which one lock can block another; drop it");
        }
    }

    /** Only a capped collection accepts a tailable query. That needs no further privilege, but only the list is in the Stable API. */
    private boolean isCapped(Deadline deadline) {
        BsonDocument query = commands.named("find").append("tailable", BsonBoolean.TRUE);
        BsonDocument list = new BsonDocument("listCollections", new BsonInt32(1))
                .append("filter", commands.named("name").append("options.capped", BsonBoolean.TRUE));
        return commands.readIfOffered(list, deadline)
                .map(reply -> !Commands.firstBatch(reply).isEmpty())
                .orElseGet(
                        () -> commands.readIfOffered(explain(query), deadline).isPresent());
    }

    private int shardsOfOneName(Deadline deadline) {
        BsonDocument query = commands.named("find").append("filter", BsonDocument.parse("{_id: 'name'}"));
        BsonDocument none = new BsonDocument();
        return commands.readIfOffered(explain(query), deadline)
                .orElse(none)
                .getDocument("queryPlanner", none)
                .getDocument("winningPlan", none)
                .getArray("shards", new BsonArray())
                .size();
    }

    private static BsonDocument explain(BsonDocument query) {
        return new BsonDocument("explain", query).append("verbosity", new BsonString("queryPlanner"));
    }

    private LockBackendException refused(String causeAndRemedy) {
        return new LockBackendException(Outcome.REFUSED, commands + " " + causeAndRemedy);
    }

    /** Locks work without the index. Its build can be slow if the collection has documents, and waits for members that are down. */
    private void addIndex(Deadline deadline) {
        try {
            createIndex(deadline.share(2, Duration.ZERO));
        } catch (LockBackendException e) {
            warn("old locks stay in " + commands + " until you create the index " + INDEX + ": "
                    + String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    static void warn(String message) {
        try {
            LOG.log(Level.WARNING, message);
        } catch (RuntimeException brokenHandler) {
            // The request must work even if the logging of the application fails.
        }
    }

    private void createIndex(Deadline deadline) {
        commands.read(commands.named("createIndexes").append("indexes", BsonArray.parse("[" + INDEX + "]")), deadline);
    }

    private static boolean hasFieldOfLock(BsonDocument index) {
        return key(index).keySet().stream().anyMatch(FIELD_OF_LOCK.asMatchPredicate());
    }

    /** Other indexes treat a missing field as a value, which all locks would share. */
    private static boolean isSelective(BsonDocument index) {
        return index.getBoolean("sparse", BsonBoolean.FALSE).getValue() || index.containsKey("partialFilterExpression");
    }

    private static BsonDocument key(BsonDocument index) {
        return index.getDocument("key");
    }
}
