// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.MongoCommandException;
import com.mongodb.ServerAddress;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import io.polylock.spi.support.BatchedRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.bson.BsonArray;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonValue;

/**
 * The commands for several locks at once, which save most of the server's work. The reply to several updates contains no documents, so a
 * batch also reads them. Thread-safe.
 */
final class Batches implements BatchRenewal {

    private final Commands commands;
    private final Function<LockRequest, Update> renewal;

    /**
     * @param renewal creates the update that renews a lease
     */
    Batches(Commands commands, Function<LockRequest, Update> renewal) {
        this.commands = commands;
        this.renewal = renewal;
    }

    /** Returns the documents as they are a moment after the updates. */
    Map<String, LockDocument> acquire(List<BatchedRequest<Update, LockDocument>> batch) {
        write(batch);
        return readAfterWrite(updates(batch), BatchedRequest.latestDeadline(batch));
    }

    /**
     * Returns the documents as they were a moment before the updates, because a later read could show the next holder. An update compares
     * the owner again. If more or fewer documents change than the read predicts, the outcome is unknown.
     */
    Map<String, LockDocument> release(List<BatchedRequest<Update, LockDocument>> batch) {
        Map<String, LockDocument> before = read(updates(batch), BatchedRequest.latestDeadline(batch));
        long expected = updates(batch).stream()
                .filter(update -> update.ownership(before) == Ownership.HELD)
                .count();
        if (write(batch) != expected) {
            throw new LockBackendException(
                    Outcome.UNKNOWN, "a lock of " + commands + " changed while a batch of releases was under way");
        }
        return before;
    }

    /** An owner that holds its lock after the update has held it during the update, because no update restores a lease. */
    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        return send(requests, (updates, deadline) -> {
            Map<Integer, LockBackendException> failures = new HashMap<>();
            write(updates, deadline, failures::put);
            List<RenewResult> results = new ArrayList<>(answers(updates, readAfterWrite(updates, deadline)));
            failures.forEach((index, failure) -> results.set(index, new RenewResult.Failed(failure)));
            return results;
        });
    }

    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests) {
        return send(requests, (updates, deadline) -> answers(updates, read(updates, deadline)));
    }

    private List<RenewResult> send(
            List<LockRequest> requests, BiFunction<List<Update>, Deadline, List<RenewResult>> batch) {
        List<Update> updates = requests.stream().map(renewal).toList();
        try {
            return requests.stream()
                    .map(LockRequest::answerWithin)
                    .min(Comparator.naturalOrder())
                    .map(limit -> EarlyTimeouts.repeat(limit, deadline -> batch.apply(updates, deadline)))
                    .orElse(List.of());
        } catch (LockBackendException e) {
            return Collections.nCopies(requests.size(), new RenewResult.Failed(e));
        }
    }

    private static List<RenewResult> answers(List<Update> updates, Map<String, LockDocument> found) {
        return updates.stream()
                .<RenewResult>map(update -> new RenewResult.Answered(update.ownership(found)))
                .toList();
    }

    /** Ends each request whose statement has failed. */
    private long write(List<BatchedRequest<Update, LockDocument>> batch) {
        Deadline deadline = BatchedRequest.latestDeadline(batch);
        return write(
                updates(batch), deadline, (index, failure) -> batch.get(index).failed(failure));
    }

    /** Returns how many statements have changed a stored document. */
    private long write(List<Update> updates, Deadline deadline, BiConsumer<Integer, LockBackendException> onFailure) {
        BsonArray statements =
                new BsonArray(updates.stream().map(Update::asStatement).toList());
        BsonDocument command =
                commands.named("update").append("updates", statements).append("ordered", BsonBoolean.FALSE);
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
}
