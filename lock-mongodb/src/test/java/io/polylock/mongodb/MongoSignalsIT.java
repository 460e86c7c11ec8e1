// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.MongoServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The filter of the change stream. In each test the client waits for the lock "first". */
@Tag("mongodb")
class MongoSignalsIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final MongoServer SERVER = Mongo.startServer();

    private final Mongo mongo = new Mongo(SERVER, "");
    private final LockBackend backend = MongoLockBackend.of(mongo.database());
    private final RecordingSignalListener first = new RecordingSignalListener();
    private final RecordingSignalListener further = new RecordingSignalListener();

    @BeforeEach
    void watchFirstLock() {
        use("first");
        watch("first", first);
    }

    @AfterEach
    void closeClient() {
        mongo.letGo();
        backend.close();
        mongo.close();
    }

    @AfterAll
    static void stopServer() {
        SERVER.close();
    }

    @Test
    void serverSendsOnlyTheReleasesOfWatchedLocks() {
        IntStream.range(0, 20).forEach(i -> use("other-" + i));
        use("first");

        assertThat(first.awaitRelease()).isTrue();
        assertThat(mongo.events()).containsExactly("first");
    }

    @Test
    void releaseBetweenTwoStreamsIsSignalledOnce() {
        use("first");
        assertThat(first.awaitRelease()).isTrue();
        mongo.holdBack("aggregate");
        new Thread(() -> watch("further", further)).start();
        Eventually.until(PATIENCE, () -> mongo.sent("aggregate").size() == 2);

        use("first");
        mongo.letGo();
        use("further");

        assertThat(further.awaitRelease()).isTrue();
        assertThat(first.pendingReleases()).isOne();
        assertThat(first.hadGap()).isFalse();
    }

    @Test
    void filterReturnsAfterTheEventOfALockThatItExcludes() {
        use("first");
        assertThat(first.awaitRelease()).isTrue();
        watch("further", further);
        mongo.holdBack("aggregate");
        use("other");
        Eventually.until(PATIENCE, () -> mongo.sent("aggregate").size() == 3);
        int before = mongo.events().size();

        use("other");
        use("further");
        mongo.letGo();

        assertThat(further.awaitRelease()).isTrue();
        assertThat(further.hadGap()).isFalse();
        assertThat(mongo.events().stream().skip(before)).containsExactly("further");
    }

    @Test
    void thousandsOfLocksShareAStreamWithoutAFilter() {
        List<Subscription> subscriptions = IntStream.range(0, 5_000)
                .mapToObj(i -> watch("further-" + i, further))
                .toList();
        use("further-4999");

        assertThat(further.awaitRelease()).isTrue();

        subscriptions.forEach(Subscription::close);
        Eventually.until(PATIENCE, () -> lastStream().contains("$in"));

        assertThat(lastStream()).contains("first").doesNotContain("further-1000");
    }

    private String lastStream() {
        return mongo.sent("aggregate").stream()
                .reduce((earlier, later) -> later)
                .orElseThrow()
                .toJson();
    }

    private Subscription watch(String name, RecordingSignalListener listener) {
        return backend.feature(ReleaseSignals.class).orElseThrow().watch(new LockName(name), listener, PATIENCE);
    }

    private void use(String name) {
        LockRequest request = TestRequests.fresh(name).withAnswerWithin(PATIENCE);
        token(backend.tryAcquire(request));
        backend.release(request);
    }
}
