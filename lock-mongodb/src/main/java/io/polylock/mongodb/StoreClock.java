// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoException;
import io.polylock.LockBackendException;
import io.polylock.spi.Deadline;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt32;
import org.bson.BsonNull;
import org.bson.BsonString;
import org.bson.BsonValue;

/**
 * The one clock that ends the leases. {@code $$NOW} is the clock of the server that the client talks to, so each command through a router
 * first reads the clock of a shard. That time lies between the start of the request and its write, which is all that a lease needs.
 * Thread-safe.
 */
final class StoreClock {

    /** The expression for the time, in a command that has passed {@link #addTo}. */
    static final String NOW = "{$ifNull: ['$$shardTime', '$$NOW']}";

    private static final BsonArray FIRST_SHARD =
            BsonArray.parse("[{$collStats: {}}, {$sort: {shard: 1}}, {$limit: 1}]");

    private final Commands commands;
    private final AtomicBoolean isShardHidden = new AtomicBoolean();
    private volatile Optional<BsonDocument> hello = Optional.empty();

    StoreClock(Commands commands) {
        this.commands = commands;
    }

    BsonDocument addTo(BsonDocument command, Deadline deadline) {
        BsonValue time = isBehindRouter(deadline) && !isShardHidden.get() ? ofShard(deadline) : BsonNull.VALUE;
        return command.append(
                "let", command.getDocument("let", new BsonDocument()).append("shardTime", time));
    }

    boolean isBehindRouter(Deadline deadline) {
        return new BsonString("isdbgrid").equals(hello(deadline).get("msg"));
    }

    BsonDocument hello(Deadline deadline) {
        if (hello.isEmpty()) {
            hello = Optional.of(commands.read(new BsonDocument("hello", new BsonInt32(1)), deadline));
        }
        return hello.orElseThrow();
    }

    private BsonValue ofShard(Deadline deadline) {
        BsonDocument command =
                commands.named("aggregate").append("pipeline", FIRST_SHARD).append("cursor", new BsonDocument());
        try {
            Optional<BsonDocument> reply = commands.readIfOffered(command, deadline);
            if (reply.isEmpty() && !isShardHidden.getAndSet(true)) {
                CollectionSetup.warn(
                        "leases in " + commands
                                + " end by the clock of each router, so keep these clocks synchronised, or grant collStats and restart");
            }
            return reply.flatMap(found -> Commands.firstBatch(found).stream().findFirst())
                    .<BsonValue>map(shard -> shard.getDateTime("localTime"))
                    .orElse(BsonNull.VALUE);
        } catch (LockBackendException e) {
            if (e.getCause() instanceof MongoException cause && Failures.code(cause) == Failures.NAMESPACE_NOT_FOUND) {
                return BsonNull.VALUE; // A missing database has neither a shard nor a lock.
            }
            throw e;
        }
    }
}
