// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;
import org.bson.BsonString;

/** Shows and revokes locks. */
final class MongoInspection implements Inspection {

    private final Commands commands;

    MongoInspection(Commands commands) {
        this.commands = commands;
    }

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        return commands.find(new BsonString(name.value()), 1, Deadline.in(answerWithin)).stream()
                .findFirst()
                .flatMap(LockDocument::holder);
    }

    /** A page reads a limited number of documents, because a busy store keeps millions of free locks for their retention. */
    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        BsonDocument laterNames = new BsonDocument("$gt", new BsonString(after.orElse("")));
        List<LockDocument> documents = commands.find(laterNames, LARGEST_PAGE, Deadline.in(answerWithin));
        List<Holder> holders = documents.stream()
                .flatMap(lock -> lock.holder().stream())
                .limit(limit)
                .toList();
        if (holders.size() == limit) {
            return new Page(holders, Optional.of(holders.get(limit - 1).name()));
        }
        return new Page(holders, documents.stream().map(LockDocument::name).reduce((earlier, later) -> later));
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return revokeIfHeldBy(name, "", answerWithin);
    }

    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        BsonDocument variables = new BsonDocument("hint", new BsonString(ownerHint));
        Update update = new Update(name, Change.REVOKE, Change.Client.NOT_WAITING, variables);
        LockDocument before = commands.modify(update, Deadline.in(answerWithin));
        if (before.isForeign()) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "the document '" + name + "' in " + commands
                            + " belongs to another program; delete it there if it is unused");
        }
        return before.holder().filter(holder -> before.hasOwner(ownerHint));
    }
}
