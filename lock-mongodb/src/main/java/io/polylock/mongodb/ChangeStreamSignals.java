// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.mongodb.MongoException;
import com.mongodb.client.MongoChangeStreamCursor;
import com.mongodb.client.MongoCursor;
import com.mongodb.client.MongoIterable;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.SignalListeners;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonObjectId;
import org.bson.BsonString;
import org.bson.BsonValue;

/** Release signals by one change stream, which is open while calls wait and for a moment afterwards. Thread-safe. */
final class ChangeStreamSignals implements ReleaseSignals {

    /** The server records a change as an update or as a whole document, whichever is shorter. */
    private static final BsonDocument SIGNALS = BsonDocument.parse("""
            {$match: {$or: [{'updateDescription.updatedFields.signal': {$exists: true}},
                            {'fullDocument.signal': {$exists: true}}]}}""");

    private static final BsonDocument FIELDS = BsonDocument.parse("""
            {$project: {documentKey: 1, clusterTime: 1,
                        woken: {$ifNull: ['$updateDescription.updatedFields.woken', '$fullDocument.woken']}}}""");

    private static final Duration KEPT_OPEN = Duration.ofSeconds(1);
    private static final Duration TIME_TO_ASK = Duration.ofMillis(10);
    private static final long REPLY_INTERVAL_MILLIS = 500;
    private static final long SILENCE_LIMIT_MILLIS = 3_000;
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(200);

    /** A stream opens while the one that it replaces still waits for a reply. */
    private static final int READERS = 2;

    private final Commands commands;
    private final BackendThreads threads;
    private final BsonValue client = new BsonObjectId();
    private final SignalListeners listeners = new SignalListeners();
    private final DelayedSignals delays;

    @GuardedBy("this")
    private final StreamScope scope = new StreamScope(listeners);

    @GuardedBy("this")
    private int currentStream;

    @GuardedBy("this")
    private boolean isClosed;

    @GuardedBy("this")
    private boolean isReading;

    @GuardedBy("this")
    private boolean hasGap;

    @GuardedBy("this")
    private Deadline unusedFrom = Deadline.in(KEPT_OPEN);

    @GuardedBy("this")
    private CompletableFuture<Optional<MongoException>> opened = new CompletableFuture<>();

    /** Completes with the number of the last stream when all streams have ended. */
    @GuardedBy("this")
    private CompletableFuture<Integer> allEnded = CompletableFuture.completedFuture(0);

    ChangeStreamSignals(Commands commands, BackendThreads threads) {
        this.commands = commands;
        this.threads = threads;
        this.delays = new DelayedSignals(client, listeners, threads);
    }

    @Override
    public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
        Deadline deadline = threads.deadlineIn(answerWithin);
        if (commands.isBehindRouter(deadline)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    "a router holds back the signals of " + commands + " for seconds, until every shard has reported");
        }
        Subscription subscription = listeners.add(name, listener);
        try {
            awaitStream(name, threads.remaining(deadline));
            return subscription;
        } catch (RuntimeException | Error e) {
            subscription.close();
            throw e;
        }
    }

    @Override
    public Optional<Duration> leftToOthers(LockName name) {
        return listeners.leftToOthers(name);
    }

    boolean isWatched(LockName name) {
        return listeners.isWatched(name);
    }

    /** The id of this client in the lists of waiting clients. */
    BsonValue client() {
        return client;
    }

    /** To be called after this client has released a lock. */
    void released(LockName name, LockDocument before) {
        listeners.leaveToOthers(name, before.hasWaitersBesides(client) ? Optional.of(TIME_TO_ASK) : Optional.empty());
    }

    /** Waits for the next reply, after which the thread closes the cursor on the server. That needs the client to be open. */
    void close() {
        threads.await(stop(), Duration.ofMillis(2 * REPLY_INTERVAL_MILLIS));
    }

    private synchronized CompletableFuture<Integer> stop() {
        isClosed = true;
        return allEnded;
    }

    private void awaitStream(LockName name, Duration limit) {
        try {
            Optional<MongoException> failure = start(name).get(limit.toNanos(), TimeUnit.NANOSECONDS);
            if (failure.isPresent()) {
                throw Failures.of(failure.get(), Outcome.NOT_APPLIED, commands.toString());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockBackendException(
                    Outcome.NOT_APPLIED, "interrupted before " + commands + " opened a stream", e);
        } catch (ExecutionException | TimeoutException e) {
            throw new LockBackendException(Outcome.NOT_APPLIED, commands + " did not open a change stream in time", e);
        }
    }

    private synchronized CompletableFuture<Optional<MongoException>> start(LockName name) {
        if (isClosed) {
            throw new IllegalStateException("the backend for " + commands + " is closed");
        }
        unusedFrom = Deadline.in(KEPT_OPEN);
        boolean isMissing = scope.add(name);
        if (!isReading) {
            replaceStream(Duration.ZERO);
        } else if (isMissing) {
            scope.removeFilter();
            replaceStream(Duration.ZERO);
        }
        return opened;
    }

    private synchronized void replaceStream(Duration delay) {
        if (opened.isDone()) {
            hasGap |= isReading && !scope.hasPosition();
            opened = new CompletableFuture<>();
        }
        int stream = ++currentStream;
        CompletableFuture<Integer> end = new CompletableFuture<>();
        isReading = threads.after(delay, threads.pool("signals", READERS), () -> read(stream, end))
                .isPresent();
        if (isReading) {
            allEnded = allEnded.thenCombine(end, Math::max);
        }
    }

    /** The driver resumes the stream after a single failure, without losing an event. The cursor ends if the collection is dropped. */
    private void read(int stream, CompletableFuture<Integer> end) {
        Optional<MongoException> failure = Optional.empty();
        try (MongoCursor<BsonDocument> events = query().cursor()) {
            if (confirm(stream)) {
                listeners.gap();
            }
            while (isNeeded(stream) && events.getServerCursor() != null) {
                Optional.ofNullable(events.tryNext())
                        .or(() -> resumeToken(events))
                        .filter(next -> advance(stream, next))
                        .ifPresent(this::deliver);
            }
        } catch (MongoException e) {
            failure = Optional.of(e);
        } catch (IllegalStateException closed) {
            failure = Optional.of(new MongoException("the client is closed", closed));
        } finally {
            end.complete(stream);
            ended(stream, failure);
        }
    }

    private synchronized MongoIterable<BsonDocument> query() {
        return scope.resume(commands.collection()
                        .withTimeout(SILENCE_LIMIT_MILLIS, TimeUnit.MILLISECONDS)
                        .watch(List.of(scope.filter(), SIGNALS, FIELDS)))
                .maxAwaitTime(REPLY_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
                .withDocumentClass(BsonDocument.class);
    }

    private static Optional<BsonDocument> resumeToken(MongoCursor<BsonDocument> events) {
        return Optional.ofNullable(((MongoChangeStreamCursor<BsonDocument>) events).getResumeToken())
                .map(token -> new BsonDocument("_id", token));
    }

    /** The successor of a stream repeats what that has received after its replacement. */
    private synchronized boolean advance(int stream, BsonDocument next) {
        return stream == currentStream && scope.advanceTo(next);
    }

    private void deliver(BsonDocument event) {
        if (event.get("documentKey") instanceof BsonDocument key && key.get("_id") instanceof BsonString name) {
            delays.released(name.getValue(), event.get("woken") instanceof BsonArray woken ? woken : new BsonArray());
        }
    }

    /** Returns true if subscriptions may have missed a signal before this stream. */
    private synchronized boolean confirm(int stream) {
        if (stream != currentStream) {
            return false;
        }
        opened.complete(Optional.empty());
        boolean hadGap = hasGap;
        hasGap = false;
        return hadGap;
    }

    private synchronized boolean isNeeded(int stream) {
        if (!listeners.isEmpty()) {
            unusedFrom = Deadline.in(KEPT_OPEN);
        }
        if (isClosed || unusedFrom.hasPassed()) {
            return false;
        }
        if (stream == currentStream && scope.restoreFilter()) {
            replaceStream(Duration.ZERO);
        }
        return stream == currentStream;
    }

    private synchronized void ended(int stream, Optional<MongoException> failure) {
        if (stream != currentStream) {
            return;
        }
        if (failure.isPresent()) {
            opened.complete(failure);
        }
        scope.reset();
        isReading = hasGap = !isClosed && !listeners.isEmpty();
        if (isReading) {
            replaceStream(PAUSE_AFTER_FAILURE);
        }
    }
}
