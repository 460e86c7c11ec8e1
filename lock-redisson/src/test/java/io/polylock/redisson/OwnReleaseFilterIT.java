// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals.Subscription;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/**
 * A manager that releases a lock receives the message of its own release. It must not take the message for a signal, because it
 * leaves the lock to other waiting managers for a moment. If there is no other waiting manager, the message is a signal.
 */
@Timeout(60)
class OwnReleaseFilterIT {

    private static final int ROUNDS = 50;

    private RedisServer server;
    private RedissonClient client;
    private RedissonClient other;
    private RedissonLockBackend releasing;

    @BeforeEach
    void start() {
        server = RedisServer.start();
        Config config = RedissonFixture.config(server.url());
        client = Redisson.create(config);
        other = Redisson.create(config);
        releasing = RedissonLockBackend.of(client);
    }

    @AfterEach
    void stop() {
        releasing.close();
        client.shutdown();
        other.shutdown();
        server.close();
    }

    @Test
    void anOwnReleaseIsNoSignalWhileAnotherClientIsSubscribed() throws Exception {
        assertOnlyTheOtherBackendIsSignalled(RedissonLockBackend.of(other));
    }

    /** The server counts the two backends as one subscriber. */
    @Test
    void anOwnReleaseIsNoSignalWhileAnotherBackendOfTheSameClientIsSubscribed() throws Exception {
        assertOnlyTheOtherBackendIsSignalled(RedissonLockBackend.of(client));
    }

    private void assertOnlyTheOtherBackendIsSignalled(RedissonLockBackend another) throws InterruptedException {
        RecordingSignalListener own = new RecordingSignalListener();
        RecordingSignalListener others = new RecordingSignalListener();
        try (another;
                Subscription one = RecordingSignalListener.watch(releasing, "shared", own);
                Subscription two = RecordingSignalListener.watch(another, "shared", others)) {
            assertThat(one).isNotSameAs(two);
            for (int i = 0; i < ROUNDS; i++) {
                acquireAndRelease(releasing, "shared");
                assertThat(others.awaitRelease()).isTrue();
                acquireAndRelease(another, "shared");
                assertThat(own.awaitRelease()).as("the release of another").isTrue();
            }
            // a backend signals its own release after all if no other one follows soon
            assertThat(own.pendingReleases() + others.pendingReleases())
                    .as("own releases that were signalled")
                    .isLessThan(ROUNDS);
        }
    }

    @Test
    void anOwnReleaseIsASignalIfTheOtherManagerDoesNotTakeTheLock() throws Exception {
        RecordingSignalListener own = new RecordingSignalListener();
        try (RedissonLockBackend frozen = RedissonLockBackend.of(other)) {
            RecordingSignalListener.watch(releasing, "unused", own);
            RecordingSignalListener.watch(frozen, "unused", new RecordingSignalListener());

            acquireAndRelease(releasing, "unused");

            assertThat(own.awaitRelease()).isTrue();
        }
    }

    @Test
    @Tag("gate")
    void anOwnReleaseIsASignalIfNoOtherManagerWaits() throws Exception {
        RecordingSignalListener own = new RecordingSignalListener();
        try (Subscription listening = RecordingSignalListener.watch(releasing, "alone", own)) {
            assertThat(listening).isNotNull();
            for (int i = 0; i < ROUNDS; i++) {
                acquireAndRelease(releasing, "alone");
                assertThat(own.awaitRelease()).isTrue();
            }
            releasing.release(fresh("alone")); // a lease that has ended, so there is no message
            assertThat(own.pendingReleases()).isZero();
        }
    }

    private static void acquireAndRelease(RedissonLockBackend backend, String name) {
        LockRequest held = fresh(name);
        token(backend.tryAcquire(held));
        backend.release(held);
    }
}
