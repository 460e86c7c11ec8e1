// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.bson.BsonArray;
import org.bson.BsonValue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The list of waiting clients. In each test one client holds the lock, and three others wait for it. */
@Tag("mongodb")
class MongoTurnsIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final MongoServer SERVER = Mongo.startServer();

    private final Mongo mongo = new Mongo(SERVER, "");
    private final LockBackend holder = MongoLockBackend.of(mongo.database());
    private final List<MongoLockBackend> waiters = Stream.generate(() -> MongoLockBackend.of(mongo.database()))
            .limit(3)
            .toList();
    private final List<RecordingSignalListener> listeners =
            Stream.generate(RecordingSignalListener::new).limit(3).toList();
    private final LockRequest held = request();
    private List<BsonValue> ids = List.of();

    @BeforeEach
    void queueUp() {
        token(holder.tryAcquire(held));
        for (int i = 0; i < waiters.size(); i++) {
            watch(waiters.get(i), listeners.get(i));
            contended(waiters.get(i).tryAcquire(request()));
        }
        ids = stored("waiters");
        assertThat(ids).hasSize(3).doesNotHaveDuplicates();
    }

    @AfterEach
    void closeClients() {
        waiters.parallelStream().forEach(LockBackend::close);
        holder.close();
        mongo.close();
    }

    @AfterAll
    static void stopServer() {
        SERVER.close();
    }

    @Test
    void aClientThatAsksAgainKeepsItsPlace() {
        contended(waiters.get(0).tryAcquire(request()));

        assertThat(stored("waiters")).isEqualTo(ids);
    }

    @Test
    void aReleaseServesTheFirstClientAndAppendsItsOwnIfThatWaitsToo() {
        watch(holder, new RecordingSignalListener());

        holder.release(held);

        assertThat(stored("woken")).hasSize(4).startsWith(ids.toArray(BsonValue[]::new));
        assertThat(stored("waiters")).isEqualTo(stored("woken").subList(1, 4));
    }

    @Test
    void theLastClientIsSignalledAfterTheTimeOfThoseAheadOfIt() {
        long start = System.nanoTime();
        holder.release(held);

        assertThat(listeners.get(2).awaitRelease()).isTrue();

        assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThanOrEqualTo(Duration.ofMillis(100));
    }

    @Test
    void aGrantRemovesTheClientsAheadThatDidNotAsk() {
        holder.feature(Inspection.class).orElseThrow().revoke(held.name(), PATIENCE);
        assertThat(stored("waiters")).isEqualTo(ids.subList(1, 3));

        token(waiters.get(2).tryAcquire(request()));

        assertThat(stored("waiters")).isEmpty();
    }

    @Test
    void aClientThatHasNotWaitedLeavesTheListAsItIs() {
        holder.release(held);

        token(holder.tryAcquire(request()));

        assertThat(stored("waiters")).isEqualTo(ids.subList(1, 3));
    }

    @Test
    void aReaderThatJoinsAGroupLeavesTheList() {
        holder.release(held);
        token(new Readers(waiters.get(0)).tryAcquire(request()));

        token(new Readers(waiters.get(2)).tryAcquire(request()));

        assertThat(stored("waiters")).containsExactly(ids.get(1));
    }

    private void watch(LockBackend client, RecordingSignalListener listener) {
        client.feature(ReleaseSignals.class).orElseThrow().watch(held.name(), listener, PATIENCE);
    }

    private List<BsonValue> stored(String field) {
        return mongo.documents().get(0).getArray(field, new BsonArray()).getValues();
    }

    private static LockRequest request() {
        return TestRequests.fresh("queue").withAnswerWithin(PATIENCE);
    }
}
