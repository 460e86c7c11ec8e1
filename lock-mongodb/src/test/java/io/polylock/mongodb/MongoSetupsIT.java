// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.ServerApi;
import com.mongodb.ServerApiVersion;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoDatabase;
import com.mongodb.event.ConnectionCheckedInEvent;
import com.mongodb.event.ConnectionClosedEvent;
import com.mongodb.event.ConnectionCreatedEvent;
import com.mongodb.event.ConnectionPoolListener;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Collections that do not keep locks, and servers that are slow. */
@Tag("mongodb")
class MongoSetupsIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration SHORT_LIMIT = Duration.ofMillis(200);
    private static final MongoServer SERVER = Mongo.startServer();

    private final SlowPool pool = new SlowPool();
    private final Mongo mongo = new Mongo(SERVER, "", pool);
    private final LockBackend backend = MongoLockBackend.of(mongo.database());

    @AfterEach
    void closeClient() {
        backend.close();
        mongo.close();
    }

    @AfterAll
    static void stopServer() {
        SERVER.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
                    collation: {locale: 'en', strength: 2}  | use a collection without one
                    viewOn: 'orders', pipeline: []          | use a collection only for locks
                    validator: {price: {$exists: true}}     | use a collection only for locks
                    timeseries: {timeField: 'expires'}      | use a collection only for locks
                    capped: true, size: 4096                | use a collection that is not
                    """)
    void unsuitableCollectionIsRefused(String options, String remedy) {
        mongo.run("{create: 'polylock', " + options + "}");

        assertRefused(mongo.database(), remedy);
    }

    @ParameterizedTest
    @ValueSource(strings = {"key: {expires: 1}, expireAfterSeconds: 3600", "key: {label: 1}, unique: true"})
    void harmfulIndexIsRefused(String index) {
        mongo.run("{createIndexes: 'polylock', indexes: [{name: 'own', " + index + "}]}");

        assertRefused(mongo.database(), "drop it");
    }

    @Test
    void strictStableApiGetsLocksAndStillRefusesACappedCollection() {
        token(backend.tryAcquire(TestRequests.fresh("first").withAnswerWithin(PATIENCE)));
        MongoClientSettings strict = MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(SERVER.url()))
                .serverApi(ServerApi.builder()
                        .version(ServerApiVersion.V1)
                        .strict(true)
                        .build())
                .build();
        try (MongoClient client = MongoClients.create(strict);
                LockBackend second =
                        MongoLockBackend.of(client.getDatabase(mongo.database().getName()))) {
            assertThat(token(second.tryAcquire(request()))).isPositive();

            mongo.run("{drop: 'polylock'}");
            mongo.run("{create: 'polylock', capped: true, size: 4096}");
            assertRefused(client.getDatabase(mongo.database().getName()), "use a collection that is not");
        }
    }

    @Test
    void databaseThatIsNotReplicatedIsRefused() {
        assertRefused(mongo.client().getDatabase("local"), "use another database");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{createIndexes: 'polylock', indexes: [{name: 'own', key: {createdAt: 1}, expireAfterSeconds: 60}]}",
                "{createIndexes: 'polylock', indexes: [{name: 'own', key: {job: 1}, unique: true, sparse: true}]}",
                "{createIndexes: 'polylock', indexes: [{name: 'own', key: {expires: 1}}]}",
                "{createIndexes: 'polylock', indexes: [{name: 'own', key: {keepUntil: 1}, expireAfterSeconds: 60}]}"
            })
    void harmlessCollectionIsAccepted(String command) {
        mongo.run(command);

        token(backend.tryAcquire(request()));
    }

    @Test
    void writeThatIsNotConfirmedInTimeNamesTheLagAndTheSetting() {
        token(backend.tryAcquire(request()));
        mongo.failNext("findAndModify", "blockConnection: true, blockTimeMS: 3000");

        LockBackendException late =
                failure(() -> backend.tryAcquire(request().withAnswerWithin(Duration.ofMillis(1_500))));

        assertThat(late).hasMessageContainingAll("replication lag", "answerWithin");
    }

    @Test
    void shortRequestLeavesItsNewConnectionToTheNextOneAndIsNotSentLate() {
        token(backend.tryAcquire(request()));
        mongo.holdBack("count");
        new Thread(() -> mongo.run("{count: 'polylock'}")).start();
        Eventually.until(PATIENCE, () -> !mongo.sent("count").isEmpty());
        int returned = pool.returned.get();

        pool.opening = SHORT_LIMIT.multipliedBy(3);
        LockBackendException late = failure(() -> backend.tryAcquire(request().withAnswerWithin(SHORT_LIMIT)));
        Eventually.until(PATIENCE, () -> pool.returned.get() > returned || pool.closed.get() > 0);

        assertThat(pool.closed).hasValue(0);
        assertThat(late.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(mongo.sent("findAndModify")).hasSize(1);
    }

    private static void assertRefused(MongoDatabase database, String remedy) {
        try (LockBackend unsuitable = MongoLockBackend.of(database)) {
            LockBackendException refusal = failure(() -> unsuitable.tryAcquire(request()));

            assertThat(refusal.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(refusal).hasMessageEndingWith(remedy);
        }
    }

    private static LockRequest request() {
        return TestRequests.fresh("a").withAnswerWithin(PATIENCE);
    }

    /** Delays new connections, as TLS and a login do. */
    private static final class SlowPool implements ConnectionPoolListener {

        private final AtomicInteger returned = new AtomicInteger();
        private final AtomicInteger closed = new AtomicInteger();
        private volatile Duration opening = Duration.ZERO;

        @Override
        public void connectionCreated(ConnectionCreatedEvent event) {
            Eventually.until(PATIENCE, Deadline.in(opening)::hasPassed);
        }

        @Override
        public void connectionCheckedIn(ConnectionCheckedInEvent event) {
            returned.incrementAndGet();
        }

        @Override
        public void connectionClosed(ConnectionClosedEvent event) {
            closed.incrementAndGet();
        }
    }
}
