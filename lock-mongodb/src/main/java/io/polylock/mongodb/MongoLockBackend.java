// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.client.MongoDatabase;
import io.polylock.mongodb.Change.Client;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;

/**
 * Locks in a collection of MongoDB 7.0 or newer, with one document for each lock. Each change is one atomic update on the
 * primary that a majority confirms, so a failover loses no lock. Thread-safe.
 *
 * <pre>{@code
 * LockManager locks = LockManager.of(MongoLockBackend.of(client.getDatabase("shop")));
 * }</pre>
 */
public final class MongoLockBackend implements LockBackend {

    private final BackendThreads threads = new BackendThreads("polylock-mongodb", LockClock.system());
    private final Runnable closeClient;
    private final Duration retention;
    private final Commands commands;
    private final ChangeStreamSignals signals;
    private final UpdateQueue acquires;
    private final UpdateQueue releases;
    private final List<BackendFeature> features;

    MongoLockBackend(MongoDatabase database, MongoOptions options, Runnable closeClient) {
        this.closeClient = closeClient;
        retention = options.retention();
        commands = new Commands(database, options.collection(), threads);
        signals = new ChangeStreamSignals(commands, threads);
        Batches batches = new Batches(commands, request -> update(Change.RENEW, request));
        acquires = new UpdateQueue(commands, threads, new CollectionSetup(commands)::require, batches::acquire);
        releases = new UpdateQueue(commands, threads, deadline -> {}, batches::release);
        features = List.of(
                new Fencing() {},
                (Handover) this::handOver,
                batches,
                signals,
                ReadLeases.of(this, request -> modify(update(Change.HOLD_BACK_READERS, request), request)),
                new MongoInspection(commands),
                new MongoAsyncRequests());
    }

    /**
     * Creates a backend on the client of the application, with {@link MongoOptions#DEFAULTS}. Sends no request.
     *
     * @param database the database of the locks; its write concern, read preference and timeout do not apply to them
     * @return a backend that leaves the client open
     */
    public static MongoLockBackend of(MongoDatabase database) {
        return of(database, MongoOptions.DEFAULTS);
    }

    /**
     * Creates a backend on the client of the application. Sends no request.
     *
     * @param database the database of the locks; its write concern, read preference and timeout do not apply to them
     * @param options the collection and the retention
     * @return a backend that leaves the client open
     */
    public static MongoLockBackend of(MongoDatabase database, MongoOptions options) {
        DriverVersion.require();
        return new MongoLockBackend(
                Objects.requireNonNull(database, "database"), Objects.requireNonNull(options, "options"), () -> {});
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        Update update = update(Change.ACQUIRE, request);
        return EarlyTimeouts.repeat(request.answerWithin(), deadline -> acquires.run(update, deadline))
                .acquisition(request);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return modify(update(Change.RENEW, request), request).ownership(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        return released(request, releases.run(update(Change.RELEASE, request), Deadline.in(request.answerWithin())));
    }

    private Ownership released(LockRequest request, LockDocument before) {
        Ownership found = before.ownership(request);
        if (found == Ownership.HELD && !request.isRead()) {
            signals.released(request.name(), before);
        }
        return found;
    }

    private Acquisition handOver(OwnerToken giver, LockRequest heir) {
        Update update = update(Change.HAND_OVER, heir);
        update.variables().put("giver", new BsonString(giver.value()));
        return modify(update, heir).handover(heir);
    }

    private LockDocument modify(Update update, LockRequest request) {
        return EarlyTimeouts.repeat(request.answerWithin(), deadline -> commands.modify(update, deadline));
    }

    private Update update(Change change, LockRequest request) {
        BsonDocument variables = new BsonDocument()
                .append("owner", new BsonString(request.owner().value()))
                .append("label", new BsonString(request.label()))
                .append("ttl", new BsonInt64(request.ttlMillis()))
                .append("retention", new BsonInt64(retention.toMillis()))
                .append("client", signals.client());
        Client client = signals.isWatched(request.name()) ? Client.WAITING : Client.NOT_WAITING;
        return new Update(request.name(), change.inMode(request.mode()), client, variables);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        signals.close();
        threads.close();
        closeClient.run();
    }

    @Override
    public String toString() {
        return commands.toString();
    }

    private final class MongoAsyncRequests implements AsyncRequests {

        @Override
        public LockBackend backend() {
            return MongoLockBackend.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            Update update = update(Change.ACQUIRE, request);
            return EarlyTimeouts.repeatAsync(request.answerWithin(), deadline -> acquires.submit(update, deadline))
                    .thenApply(lock -> lock.acquisition(request));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return releases.submit(update(Change.RELEASE, request), Deadline.in(request.answerWithin()))
                    .thenApply(before -> released(request, before));
        }
    }
}
