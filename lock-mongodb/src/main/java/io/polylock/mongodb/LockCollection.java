// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.LockBackendException;
import io.polylock.mongodb.Change.Client;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/** Applies a {@link Change} to the document of a lock. Thread-safe. */
final class LockCollection implements BatchRenewal {

    private final Commands commands;
    private final Batches batches;
    private final Duration retention;
    private final ChangeStreamSignals signals;

    LockCollection(Commands commands, Duration retention, ChangeStreamSignals signals) {
        this.commands = commands;
        this.batches = new Batches(commands);
        this.retention = retention;
        this.signals = signals;
    }

    /** Returns the document as it is after the change, or a moment later. */
    LockDocument acquire(LockRequest request) {
        Update update = update(Change.ACQUIRE, request);
        return EarlyTimeouts.repeat(
                request.answerWithin(), deadline -> batches.acquires().run(update, deadline));
    }

    CompletableFuture<LockDocument> acquireAsync(LockRequest request) {
        Update update = update(Change.ACQUIRE, request);
        return EarlyTimeouts.repeatAsync(
                request.answerWithin(), deadline -> batches.acquires().submit(update, deadline));
    }

    /** Returns the document as it is after the change. */
    LockDocument handOver(OwnerToken giver, LockRequest heir) {
        Update update = update(Change.HAND_OVER, heir);
        update.variables().put("giver", new BsonString(giver.value()));
        return EarlyTimeouts.repeat(
                heir.answerWithin(),
                deadline -> commands.modify(commands.findAndModify(update).append("new", BsonBoolean.TRUE), deadline));
    }

    /** Returns the document as it was before the change. */
    LockDocument renew(LockRequest request) {
        return extend(Change.RENEW, request);
    }

    void holdBackReaders(LockRequest request) {
        LockDocument unused = extend(Change.HOLD_BACK_READERS, request);
    }

    private LockDocument extend(Change change, LockRequest request) {
        Update update = update(change, request);
        return EarlyTimeouts.repeat(
                request.answerWithin(), deadline -> commands.modify(commands.findAndModify(update), deadline));
    }

    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        return send(requests, batches::renew);
    }

    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests) {
        return send(requests, batches::probe);
    }

    private List<RenewResult> send(
            List<LockRequest> requests, BiFunction<List<Update>, Deadline, List<RenewResult>> batch) {
        List<Update> updates =
                requests.stream().map(request -> update(Change.RENEW, request)).toList();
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

    /** Returns the document as it was before the change, or a moment earlier. */
    LockDocument release(LockRequest request) {
        return batches.releases().run(update(Change.RELEASE, request), Deadline.in(request.answerWithin()));
    }

    CompletableFuture<LockDocument> releaseAsync(LockRequest request) {
        return batches.releases().submit(update(Change.RELEASE, request), Deadline.in(request.answerWithin()));
    }

    /** Returns the document as it was before the change. */
    LockDocument revoke(LockName name, String ownerHint, Deadline deadline) {
        BsonDocument variables = new BsonDocument("hint", new BsonString(ownerHint));
        return commands.modify(
                commands.findAndModify(new Update(name, Change.REVOKE, Client.NOT_WAITING, variables)), deadline);
    }

    void close() {
        batches.close();
    }

    private Update update(Change change, LockRequest request) {
        BsonDocument variables = new BsonDocument(
                        "owner", new BsonString(request.owner().value()))
                .append("label", new BsonString(request.label()))
                .append("ttl", new BsonInt64(request.ttlMillis()))
                .append("retention", new BsonInt64(retention.toMillis()))
                .append("client", signals.client());
        Client client = signals.isWatched(request.name()) ? Client.WAITING : Client.NOT_WAITING;
        return new Update(request.name(), change.inMode(request.mode()), client, variables);
    }
}
