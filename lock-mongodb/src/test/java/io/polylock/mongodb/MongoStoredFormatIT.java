// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static io.polylock.servers.testing.StoredFormatScenario.HOUR;
import static io.polylock.servers.testing.StoredFormatScenario.assertAnHour;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.StoredFormatScenario;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.time.Duration;
import org.bson.BsonDocument;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Format version 1. Clients of other versions share the collection, so these values must never change. */
@Tag("mongodb")
class MongoStoredFormatIT {

    private static final MongoServer SERVER = Mongo.startServer();
    private static final String OWNER = "0123456789abcdef0123456789abcdef";
    private static final LockRequest REQUEST =
            new LockRequest(new LockName("orders"), OwnerToken.of(OWNER), "worker-7", HOUR, Duration.ofSeconds(30));

    /** A lock whose dates and token are in the year 2100, so that the clock does not change them. */
    private static final String FUTURE =
            "_id: 'orders', token: NumberLong('4102444800000000'), keepUntil: new Date(4102448400000)";

    private final Mongo mongo = new Mongo(SERVER, "");
    private final MongoLockBackend backend = MongoLockBackend.of(mongo.database());
    private final Readers readers = new Readers(backend);
    private final StoredFormatScenario scenario = new StoredFormatScenario(backend, "orders");

    @AfterEach
    void closeClient() {
        backend.close();
        mongo.close();
    }

    @AfterAll
    static void stopServer() {
        SERVER.close();
    }

    @Test
    void storedLockIsContendedAndShown() {
        scenario.assertRefusedAndHolderShown(this::hold);
    }

    @Test
    void releasedLockIsGrantedWithTheNextToken() {
        scenario.assertGrantedWithNextToken(token -> {
            hold(token);
            release();
        });
    }

    @Test
    void storedReleaseWakesAWaitingClient() {
        scenario.assertWokenByRelease(this::hold, this::release);
    }

    @Test
    void grantAndReleaseWriteTheFormat() {
        insert("{" + FUTURE + ", owner: 'x', label: '', expires: new Date(0), signal: 1, woken: [], readers: []}");

        token(backend.tryAcquire(REQUEST));
        long expires = expires();
        assertAnHour(Duration.ofMillis(expires - 1 - System.currentTimeMillis()));
        String granted = FUTURE.replace("00')", "01')") + ", owner: '" + OWNER + "', label: 'worker-7'";
        assertStored("{" + granted + ", expires: new Date(" + expires + ")}");

        backend.release(REQUEST);
        assertStored("{" + granted + ", expires: new Date(0), signal: 1}");
    }

    @Test
    void releaseNamesTheWaitingClientsAndRemovesTheFirst() {
        String first = "ObjectId('000000000000000000000001')";
        String second = "ObjectId('000000000000000000000002')";
        String lock = FUTURE + ", owner: '" + OWNER + "', label: ''";
        insert("{" + lock + ", expires: new Date(4102444800000), waiters: [" + first + ", " + second + "]}");

        backend.release(REQUEST);

        assertStored("{" + lock + ", expires: new Date(0), signal: 1, woken: [" + first + ", " + second
                + "], waiters: [" + second + "]}");
    }

    @Test
    void firstGrantCreatesTheIndexAndKeepsTheDocumentForAnHourAfterItsLease() {
        token(backend.tryAcquire(REQUEST));

        assertThat(Commands.firstBatch(mongo.run("{listIndexes: 'polylock'}")))
                .contains(BsonDocument.parse("{v: 2, key: {keepUntil: 1}, name: 'keepUntil', expireAfterSeconds: 0}"));
        assertThat(mongo.documents().get(0).getDateTime("keepUntil").getValue() - expires())
                .isEqualTo(3_599_999);
    }

    @Test
    void groupOfReadersHasTheFormat() {
        insert("{" + FUTURE + ", owner: 'x', label: '', expires: new Date(0)}");

        token(readers.tryAcquire(REQUEST));

        String end = "expires: new Date(" + expires() + ")";
        assertStored("{" + FUTURE.replace("00')", "01')") + ", owner: '" + OWNER + "', label: '', signal: 1, " + end
                + ", readers: [{owner: '" + OWNER + "', " + end + "}]}");
    }

    @Test
    void storedGroupKeepsItsMembersAndHoldsBackOthers() {
        String end = "expires: new Date(4102444800000)";
        insert("{" + FUTURE + ", owner: 'x', label: '', " + end
                + ", heldBackUntil: new Date(4102444800000), readers: [{owner: '" + OWNER + "', " + end + "}]}");
        LockRequest other = new LockRequest(REQUEST.name(), OwnerToken.random(), "", HOUR, REQUEST.answerWithin());

        assertThat(readers.renew(REQUEST)).isEqualTo(Ownership.HELD);
        assertThat(contended(readers.tryAcquire(other)).freeIn().orElseThrow()).isGreaterThan(HOUR);
    }

    private void hold(String token) {
        long end = System.currentTimeMillis() + HOUR.toMillis();
        insert("{_id: 'orders', owner: '" + OWNER + "', label: 'worker-7', token: NumberLong('" + token
                + "'), expires: new Date(" + end + "), keepUntil: new Date(4102448400000)}");
    }

    private void release() {
        mongo.run(
                "{update: 'polylock', updates: [{q: {_id: 'orders'}, u: {$set: {expires: new Date(0), signal: 1}}}]}");
    }

    private void insert(String document) {
        mongo.run("{insert: 'polylock', documents: [" + document + "]}");
    }

    private long expires() {
        return mongo.documents().get(0).getDateTime("expires").getValue();
    }

    private void assertStored(String document) {
        assertThat(mongo.documents()).containsExactly(BsonDocument.parse(document));
    }
}
