// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.servers.RedisQuorum;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two of three Redis nodes crash, and come back with the data on their disks. */
@Tag("gate")
class RestartedNodesIT {

    private static final Duration SHORT_TTL = Duration.ofSeconds(6);
    private static final Duration LONG_TTL = Duration.ofHours(1);
    private static final Duration BOUND = Duration.ofSeconds(5);
    private static final Duration LIMIT = Duration.ofSeconds(60);

    @Test
    void nodesThatCrashOnSnapshotsDoNotCountUntilTheirQuarantineHasEnded() {
        try (RedisQuorum quorum = RedisQuorum.start(3);
                RedlockBackend running = open(quorum, SHORT_TTL)) {
            running.initialise(BOUND);
            majority(quorum).forEach(server -> server.ask("SAVE"));
            assertThat(running.tryAcquire(request("job", SHORT_TTL))).isInstanceOf(Acquisition.Granted.class);

            long crash = System.nanoTime();
            crashMajority(quorum);
            try (RedlockBackend late = open(quorum, SHORT_TTL)) {
                Eventually.until(LIMIT, () -> grants(running, "job") || grants(late, "job"));
            }

            assertThat(Duration.ofNanos(System.nanoTime() - crash)).isGreaterThan(SHORT_TTL);
        }
    }

    @Test
    void nodesThatFlushEachWriteCountAtOnce() {
        RedisServerOptions durable =
                RedisServerOptions.DEFAULTS.withAppendOnlyFile().withConfigLine("appendfsync always");
        try (RedisQuorum quorum = RedisQuorum.start(3, durable);
                RedlockBackend running = open(quorum, LONG_TTL)) {
            running.initialise(BOUND);
            assertThat(running.tryAcquire(request("job", LONG_TTL))).isInstanceOf(Acquisition.Granted.class);

            crashMajority(quorum);

            Eventually.until(LIMIT, () -> grants(running, "another"));
            assertThat(grants(running, "job")).isFalse();
            assertAllCount(quorum);
        }
    }

    /** The data of an earlier release has no such key. */
    @Test
    void aMissingProcessKeyChangesNothing() {
        try (RedisQuorum quorum = RedisQuorum.start(3)) {
            try (RedlockBackend operator = open(quorum, LONG_TTL)) {
                operator.initialise(BOUND);
            }
            for (RedisServer server : majority(quorum)) {
                assertThat(server.ask("DEL", "polylock\u0001process")).containsExactly("1");
                server.ask("SAVE");
            }

            crashMajority(quorum);

            assertAllCount(quorum);
        }
    }

    private static void assertAllCount(RedisQuorum quorum) {
        try (RedlockBackend late = open(quorum, LONG_TTL)) {
            assertThat(late.tryAcquire(request("free", LONG_TTL))).isInstanceOf(Acquisition.Granted.class);
            assertThat(late.nodes(BOUND)).extracting(NodeStatus::state).containsOnly(NodeStatus.State.UP);
        }
    }

    private static List<RedisServer> majority(RedisQuorum quorum) {
        return quorum.servers().subList(0, 2);
    }

    private static void crashMajority(RedisQuorum quorum) {
        majority(quorum).forEach(RedisServer::kill);
        majority(quorum).forEach(RedisServer::restart);
    }

    private static RedlockBackend open(RedisQuorum quorum, Duration maxTtl) {
        return (RedlockBackend) LockBackend.open(BackendUrl.parse(quorum.url() + "?maxTtl=" + maxTtl.toMillis()));
    }

    private static boolean grants(RedlockBackend backend, String name) {
        LockRequest request = request(name, SHORT_TTL);
        try {
            return backend.tryAcquire(request) instanceof Acquisition.Granted;
        } catch (LockBackendException noMajority) {
            return false;
        }
    }

    private static LockRequest request(String name, Duration ttl) {
        return new LockRequest(new LockName(name), OwnerToken.random(), "test", ttl, BOUND);
    }
}
