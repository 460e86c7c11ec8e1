// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoCommandException;
import com.mongodb.ServerAddress;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * Lets acquire requests, and releases, share commands when more than a few are under way, or no thread waits for them. That saves most of
 * the server's work, and leaves the pool to renewals and the application. The reply to several updates contains no documents, so a batch
 * also reads them. Thread-safe.
 */
final class Batches {

    private final BackendThreads threads = new BackendThreads("polylock-mongodb", LockClock.system());
    private final Commands commands;
    private final CollectionSetup setup;
    private final UpdateQueue acquires;
    private final UpdateQueue releases;

    Batches(Commands commands) {
        this.commands = commands;
        this.setup = new CollectionSetup(commands);
        this.acquires = new UpdateQueue(commands, new Acquires(), threads);
        this.releases = new UpdateQueue(commands, new Releases(), threads);
    }

    /** Answers with the document as it is after the update, or a moment later. */
    UpdateQueue acquires() {
        return acquires;
    }

    /** Answers with the document as it was before the update, or a moment earlier. */
    UpdateQueue releases() {
        return releases;
    }

    void close() {
        threads.close();
    }

    /**
     * Renews leases in one command, and then reads their documents. An owner that holds its lock afterwards has held it during the
     * update, because no update restores a lease.
     */
    List<RenewResult> renew(List<Update> updates, Deadline deadline) {
        Map<Integer, RenewResult> failed = new HashMap<>();
        var unused = write(
                updates.stream().map(Update::asStatement).toList(),
                deadline,
                (index, failure) -> failed.put(index, new RenewResult.Failed(failure)));
        Map<String, LockDocument> after = readAfterWrite(updates, deadline);
        return IntStream.range(0, updates.size())
                .mapToObj(i -> failed.getOrDefault(
                        i, new RenewResult.Answered(updates.get(i).ownership(after))))
                .toList();
    }

    List<RenewResult> probe(List<Update> updates, Deadline deadline) {
        Map<String, LockDocument> found = read(updates, deadline);
        return updates.stream()
                .<RenewResult>map(update -> new RenewResult.Answered(update.ownership(found)))
                .toList();
    }

    /** Ends each request whose statement has failed. */
    private long write(List<BatchedRequest<Update, LockDocument>> batch, Function<Update, BsonDocument> statement) {
        return write(
                updates(batch).stream().map(statement).toList(),
                BatchedRequest.latestDeadline(batch),
                (index, failure) -> batch.get(index).failed(failure));
    }

    /** Returns how many statements have changed a stored document. */
    private long write(
            List<BsonDocument> statements, Deadline deadline, BiConsumer<Integer, LockBackendException> onFailure) {
        BsonDocument command = commands.named("update")
                .append("updates", new BsonArray(statements))
                .append("ordered", BsonBoolean.FALSE);
        BsonDocument reply = commands.write(command, deadline);
        for (BsonValue each : reply.getArray("writeErrors", new BsonArray())) {
            var error = new MongoCommandException(each.asDocument(), new ServerAddress("primary"));
            onFailure.accept(
                    each.asDocument().getNumber("index").intValue(),
                    Failures.of(error, Outcome.UNKNOWN, commands.toString()));
        }
        return reply.getNumber("nModified").longValue();
    }

    private Map<String, LockDocument> read(List<Update> updates, Deadline deadline) {
        BsonArray ids = new BsonArray(updates.stream().map(Update::id).toList());
        return commands.find(new BsonDocument("$in", ids), updates.size(), deadline).stream()
                .collect(Collectors.toMap(LockDocument::name, lock -> lock, (first, repeated) -> repeated));
    }

    private Map<String, LockDocument> readAfterWrite(List<Update> updates, Deadline deadline) {
        try {
            return read(updates, deadline);
        } catch (LockBackendException e) {
            throw new LockBackendException(
                    Outcome.UNKNOWN, "the result of a write is unknown, because " + e.getMessage(), e);
        }
    }

    private static List<Update> updates(List<BatchedRequest<Update, LockDocument>> batch) {
        return batch.stream().map(BatchedRequest::content).toList();
    }

    private final class Acquires implements UpdateQueue.Sender {

        @Override
        public void prepare(Deadline deadline) {
            setup.require(deadline);
        }

        @Override
        public LockDocument sendAlone(Update update, Deadline deadline) {
            BsonDocument upsert = commands.findAndModify(update).append("upsert", BsonBoolean.TRUE);
            return commands.modify(upsert.append("new", BsonBoolean.TRUE), deadline);
        }

        @Override
        public Map<String, LockDocument> sendTogether(List<BatchedRequest<Update, LockDocument>> batch) {
            write(batch, update -> update.asStatement().append("upsert", BsonBoolean.TRUE));
            return readAfterWrite(updates(batch), BatchedRequest.latestDeadline(batch));
        }
    }

    private final class Releases implements UpdateQueue.Sender {

        @Override
        public LockDocument sendAlone(Update update, Deadline deadline) {
            return commands.modify(commands.findAndModify(update), deadline);
        }

        /**
         * A read after a release could show the next holder. The update compares the owner again. If it changes more or fewer documents
         * than the read predicts, the outcome is unknown.
         */
        @Override
        public Map<String, LockDocument> sendTogether(List<BatchedRequest<Update, LockDocument>> batch) {
            Map<String, LockDocument> before = read(updates(batch), BatchedRequest.latestDeadline(batch));
            long expected = batch.stream()
                    .map(BatchedRequest::content)
                    .filter(update -> update.ownership(before) == Ownership.HELD)
                    .count();
            if (write(batch, Update::asStatement) != expected) {
                throw new LockBackendException(
                        Outcome.UNKNOWN, "a lock of " + commands + " changed while a batch of releases was under way");
            }
            return before;
        }
    }
}
