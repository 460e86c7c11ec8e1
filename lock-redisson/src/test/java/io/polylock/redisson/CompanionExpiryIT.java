// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;

/** The last fencing token stays for one hour after its lease, and for one hour after the time that it stands for. */
@Timeout(60)
class CompanionExpiryIT {

    private static final String COMPANION = RedissonKeys.companion("lock");

    private static RedisServer server;
    private static Jedis redis;
    private static LockBackend backend;

    private final LockRequest request = fresh("lock", Duration.ofDays(7));

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        redis = JedisClients.single(server);
        backend = RedissonFixture.openWithAnHourOfRetention(server.url());
        granted(backend, fresh("connected"));
    }

    @AfterAll
    static void stop() {
        backend.close();
        redis.close();
        server.close();
    }

    @BeforeEach
    void reset() {
        redis.aclSetUser("default", "+@all");
        redis.flushAll();
    }

    @ParameterizedTest
    @CsvSource({"release, 0", "release, 48", "release, 500", "revoke, 0", "revoke, 48", "hand-over, 0", "hand-over, 48"
    })
    void theEndOfALongLeaseShortensTheCompanion(String end, long hoursAhead) {
        long seconds = Long.parseLong(redis.time().get(0)) + hoursAhead * 3_600;
        redis.set(COMPANION, new RedissonFixture().counter(seconds + "000000"));
        token(backend.tryAcquire(request));

        switch (end) {
            case "release" -> assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
            case "revoke" ->
                assertThat(backend.feature(Inspection.class)
                                .orElseThrow()
                                .revoke(request.name(), request.answerWithin()))
                        .isPresent();
            default -> token(backend.feature(Handover.class).orElseThrow().handOver(request.owner(), fresh("lock")));
        }

        assertCompanionStays(hoursAhead + 1);
    }

    @Test
    void aReleaseByAnotherOwnerLeavesTheCompanion() {
        token(backend.tryAcquire(request));

        assertThat(backend.release(fresh("lock"))).isEqualTo(Ownership.OTHER_OWNER);

        assertCompanionStays(7 * 24 + 1);
    }

    @Test
    void aReleaseLeavesAForeignValue() {
        token(backend.tryAcquire(request));
        redis.setrange(COMPANION, 0, "foreign");

        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);

        assertCompanionStays(7 * 24 + 1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-pttl", "-get", "-time", "-pexpire"})
    void aReleaseNeedsNoPermissionToShortenTheCompanion(String rule) {
        token(backend.tryAcquire(request));
        redis.aclSetUser("default", rule);

        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
    }

    private static void assertCompanionStays(long hours) {
        assertThat(redis.ttl(COMPANION)).isBetween(hours * 3_600 - 60, hours * 3_600 + 60);
    }
}
