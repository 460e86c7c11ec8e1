// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.mongodb.client.MongoDatabase;
import io.polylock.internal.support.ModuleVersions;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;

/**
 * Locks in a collection of MongoDB 5.0 or newer, with one document for each lock. Each change is one atomic update on the
 * primary that a majority confirms, so a failover loses no lock. Thread-safe.
 *
 * <pre>{@code
 * LockManager locks = LockManager.of(MongoLockBackend.of(client.getDatabase("shop")));
 * }</pre>
 */
public final class MongoLockBackend implements LockBackend {

    private final Commands commands;
    private final LockCollection locks;
    private final ChangeStreamSignals signals;
    private final List<BackendFeature> features;

    MongoLockBackend(MongoDatabase database, MongoOptions options, Runnable closeClient) {
        commands = new Commands(database, options.collection(), closeClient);
        signals = new ChangeStreamSignals(commands);
        locks = new LockCollection(commands, options.retention(), signals);
        Handover handover = this::handOver;
        features = List.of(
                new Fencing() {},
                handover,
                locks,
                signals,
                ReadLeases.of(this, locks::holdBackReaders),
                new MongoInspection(commands, locks),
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
        requireVersions();
        return new MongoLockBackend(
                Objects.requireNonNull(database, "database"), Objects.requireNonNull(options, "options"), () -> {});
    }

    static void requireVersions() {
        ModuleVersions.requireEqual(MongoLockBackend.class);
        if (Stream.of(MongoDatabase.class.getMethods())
                .noneMatch(method -> method.getName().equals("withTimeout"))) {
            throw new IllegalStateException(
                    "the MongoDB driver is too old to limit requests; use version 5.2 or newer");
        }
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return locks.acquire(request).acquisition(request);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return locks.renew(request).ownership(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        return released(request, locks.release(request));
    }

    private Ownership released(LockRequest request, LockDocument before) {
        Ownership found = before.ownership(request);
        if (found == Ownership.HELD && !request.isRead()) {
            signals.released(request.name(), before);
        }
        return found;
    }

    private Acquisition handOver(OwnerToken giver, LockRequest heir) {
        LockDocument lock = locks.handOver(giver, heir);
        return lock.ownership(heir) == Ownership.HELD ? lock.granted() : lock.contended(lock.remaining());
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        signals.close();
        locks.close();
        commands.close();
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
            return locks.acquireAsync(request).thenApply(lock -> lock.acquisition(request));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return locks.releaseAsync(request).thenApply(before -> released(request, before));
        }
    }
}
