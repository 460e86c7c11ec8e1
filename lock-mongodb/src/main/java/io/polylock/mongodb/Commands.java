// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.MongoSocketException;
import com.mongodb.MongoTimeoutException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import org.bson.BsonBoolean;
import org.bson.BsonDocument;
import org.bson.BsonDocumentWrapper;
import org.bson.BsonInt32;
import org.bson.BsonString;
import org.bson.BsonValue;
import org.bson.BsonWriter;
import org.bson.codecs.Encoder;
import org.bson.codecs.EncoderContext;

/**
 * Sends commands to the primary within a deadline. Uses {@code runCommand} without a session, which belongs to no transaction, and
 * which the driver does not repeat after a lost answer. Thread-safe.
 */
final class Commands {

    private static final Duration IDLE = Duration.ofSeconds(1);

    /** The driver subtracts its round trip time from a limit, and sends nothing if no time is left. */
    private static final long SHORTEST_LIMIT_MILLIS = 100;

    private final MongoDatabase database;
    private final String collection;
    private final BackendThreads threads;
    private final ShortLimits limits;
    private final StoreClock clock = new StoreClock(this);
    private volatile Optional<MongoException> lastFailure = Optional.empty();
    private volatile Deadline idleFrom = Deadline.in(IDLE);

    Commands(MongoDatabase database, String collection, BackendThreads threads) {
        this.database = database.withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
                .withReadPreference(ReadPreference.primary())
                .withReadConcern(ReadConcern.DEFAULT);
        this.collection = collection;
        this.threads = threads;
        this.limits = new ShortLimits(threads);
    }

    /** Begins a command for the collection. */
    BsonDocument named(String command) {
        return new BsonDocument(command, new BsonString(collection));
    }

    /** Runs a command that changes no lock. */
    BsonDocument read(BsonDocument command, Deadline deadline) {
        return readUnless(Set.of(), command, deadline).orElseThrow();
    }

    /** As {@link #read}, but empty if the server answers with one of these errors. */
    Optional<BsonDocument> readUnless(Set<Integer> errorCodes, BsonDocument command, Deadline deadline) {
        requirePrimary(deadline);
        try {
            return Optional.of(send(command, deadline));
        } catch (MongoException e) {
            if (errorCodes.contains(Failures.code(e))) {
                return Optional.empty();
            }
            throw Failures.of(e, Outcome.NOT_APPLIED, toString());
        }
    }

    /** As {@link #read}, but empty if the role, the Stable API or the server does not allow the command. */
    Optional<BsonDocument> readIfOffered(BsonDocument command, Deadline deadline) {
        return readUnless(Failures.NOT_OFFERED, command, deadline);
    }

    /** Runs a command that changes a lock, and returns when a majority has stored the change. */
    BsonDocument write(BsonDocument command, Deadline deadline) {
        clock.addTo(command, deadline);
        requirePrimary(deadline);
        Majority majority = new Majority();
        BsonDocument reply;
        try {
            reply = send(command.append("writeConcern", new BsonDocumentWrapper<>("majority", majority)), deadline);
        } catch (MongoException e) {
            throw Failures.of(e, majority.giveUp(), toString());
        }
        if (reply.get("writeConcernError") instanceof BsonDocument error) { // arrives with ok: 1
            String reason =
                    error.getString("errmsg", new BsonString("no reason")).getValue();
            throw new LockBackendException(
                    Outcome.UNKNOWN, "no majority confirmed a write to " + this + ": " + reason + Failures.LAG);
        }
        return reply;
    }

    /** Changes one lock, and returns its document as {@link Update#addTo} describes. */
    LockDocument modify(Update update, Deadline deadline) {
        return write(update.addTo(named("findAndModify")), deadline).get("value") instanceof BsonDocument found
                ? new LockDocument(found)
                : LockDocument.MISSING;
    }

    /** Reads locks in the order of their names. Takes a name, or a condition for names. */
    List<LockDocument> find(BsonValue id, int limit, Deadline deadline) {
        BsonDocument command = named("find")
                .append("filter", new BsonDocument("_id", id))
                .append("projection", LockDocument.PROJECTION)
                .append("sort", new BsonDocument("_id", new BsonInt32(1)))
                .append("limit", new BsonInt32(limit))
                .append("batchSize", new BsonInt32(limit))
                .append("singleBatch", BsonBoolean.TRUE);
        return firstBatch(read(clock.addTo(command, deadline), deadline)).stream()
                .map(LockDocument::new)
                .toList();
    }

    static List<BsonDocument> firstBatch(BsonDocument reply) {
        return reply.getDocument("cursor").getArray("firstBatch").stream()
                .map(BsonValue::asDocument)
                .toList();
    }

    boolean isReplicaSet(Deadline deadline) {
        return clock.hello(deadline).containsKey("setName");
    }

    boolean isBehindRouter(Deadline deadline) {
        return clock.isBehindRouter(deadline);
    }

    MongoCollection<BsonDocument> collection() {
        return database.getCollection(collection, BsonDocument.class);
    }

    void requireOpen() {
        if (threads.isClosed()) {
            throw new IllegalStateException("the backend for " + this + " is closed");
        }
    }

    @Override
    public String toString() {
        return "the MongoDB collection " + database.getName() + "." + collection;
    }

    /** Waits for a primary if none has answered recently. Its failure shows that no lock was changed. */
    void requirePrimary(Deadline deadline) {
        requireOpen();
        if (idleFrom.hasPassed()) {
            try {
                send(new BsonDocument("ping", new BsonInt32(1)), deadline);
            } catch (MongoSocketException closedWhileIdle) {
                // The pool does not check idle connections, but it has dropped all of them after this failure.
            } catch (MongoException e) {
                throw Failures.of(e, Outcome.NOT_APPLIED, toString());
            }
        }
    }

    /** The driver also derives the server's limit, {@code maxTimeMS}, from the timeout. */
    private BsonDocument send(BsonDocument command, Deadline deadline) {
        long millis = Math.max(SHORTEST_LIMIT_MILLIS, deadline.remainingMillis());
        BsonDocument reply = limits.run(
                Duration.ofMillis(millis),
                limit -> run(command, limit),
                () -> lastFailure
                        .map(last -> "; before that: " + last.getMessage())
                        .orElse(""));
        idleFrom = Deadline.in(IDLE);
        return reply;
    }

    private BsonDocument run(BsonDocument command, Duration limit) {
        try {
            BsonDocument reply = database.withTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                    .runCommand(command, ReadPreference.primary(), BsonDocument.class);
            lastFailure = Optional.empty();
            return reply;
        } catch (MongoTimeoutException e) {
            lastFailure = Optional.of(e);
            throw e;
        }
    }

    /** The failure of a request that ran out of time in a queue. The last timeout tells why, such as a refused connection. */
    LockBackendException notSentInTime() {
        return lastFailure
                .map(timeout -> Failures.of(timeout, Outcome.NOT_APPLIED, toString()))
                .orElseGet(() -> new LockBackendException(
                        Outcome.NOT_APPLIED, this + " did not answer earlier requests in time" + Failures.LAG));
    }

    /**
     * The write concern of one command. The driver throws the same exceptions before and after it has sent a command, but it encodes the
     * command only when it has a connection. A command whose write concern was never encoded was therefore not sent.
     */
    private static final class Majority implements Encoder<String> {

        @GuardedBy("this")
        private Outcome outcomeOfFailure = Outcome.NOT_APPLIED;

        @GuardedBy("this")
        private boolean isGivenUp;

        /** Prevents that the command is sent from now on. */
        synchronized Outcome giveUp() {
            isGivenUp = true;
            return outcomeOfFailure;
        }

        @Override
        public synchronized void encode(BsonWriter writer, String w, EncoderContext context) {
            if (isGivenUp) {
                throw new CancellationException("the request ended before it had a connection");
            }
            outcomeOfFailure = Outcome.UNKNOWN;
            writer.writeStartDocument();
            writer.writeString("w", w);
            writer.writeBoolean("j", true);
            writer.writeEndDocument();
        }

        @Override
        public Class<String> getEncoderClass() {
            return String.class;
        }
    }
}
