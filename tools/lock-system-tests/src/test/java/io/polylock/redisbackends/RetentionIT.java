// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisbackends;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.polylock.redis.RedisLockBackend;
import io.polylock.redisson.RedissonLockBackend;
import io.polylock.servers.RedisFaults;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import io.polylock.tck.FaultInjector;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClient;

/** The default retention of one minute, on a server whose clock the tests move. */
@ParameterizedClass
@EnumSource(RedisBackend.class)
class RetentionIT {

    private final RedisServer server = RedisFaults.serverWith(RedisServerOptions.DEFAULTS);
    private final Jedis redis = JedisClients.single(server);
    private final LockBackend backend;
    private final RedisBackend kind;
    private final LockRequest request = fresh("job", Duration.ofMinutes(5)).withAnswerWithin(Duration.ofSeconds(20));

    RetentionIT(RedisBackend kind) {
        this.kind = kind;
        this.backend = kind.open(server.url());
    }

    @AfterEach
    void close() {
        backend.close();
        redis.close();
        server.close();
    }

    @Test
    void theKeyOutlastsALeaseByTheRetention() {
        token(backend.tryAcquire(request));
        assertThat(secondsLeft()).isBetween(330L, 360L);

        backend.renew(request.withTtl(Duration.ofMinutes(8)));
        assertThat(secondsLeft()).isBetween(520L, 550L);

        backend.release(request);
        assertThat(secondsLeft()).isBetween(30L, 60L);

        token(backend.tryAcquire(request));
        backend.feature(Inspection.class).orElseThrow().revoke(request.name(), request.answerWithin());
        assertThat(secondsLeft()).isBetween(30L, 60L);
    }

    @Test
    void aBackendOnAClientOfTheApplicationHasTheSameDefault() {
        Config config = new Config().setNettyThreads(2);
        config.useSingleServer().setAddress(server.url()).setConnectionMinimumIdleSize(1);
        RedissonClient redisson = Redisson.create(config);
        try (RedisClient jedis = RedisClient.create(server.host(), server.port());
                LockBackend given =
                        kind == RedisBackend.REDISSON ? RedissonLockBackend.of(redisson) : RedisLockBackend.of(jedis)) {
            cycle(given);

            assertThat(secondsLeft()).isBetween(30L, 60L);
        } finally {
            redisson.shutdown(0, 10, TimeUnit.SECONDS);
        }
    }

    @Test
    void aReleaseWithTheDefaultTtlLeavesTheKeyAsItIs() {
        LockRequest ordinary = request.withTtl(Duration.ofSeconds(30));
        token(backend.tryAcquire(ordinary));
        redis.configResetStat();

        assertThat(backend.release(ordinary)).isEqualTo(Ownership.HELD);

        assertThat(redis.info("commandstats")).doesNotContain("cmdstat_pexpire", "cmdstat_time");
        assertThat(secondsLeft()).isBetween(61L, 90L);
    }

    @Test
    void aRetentionOfSecondsIsNotProlongedByTheDefaultTtl() {
        try (LockBackend brief = kind.openWithRetention(server.url(), Duration.ofSeconds(5))) {
            LockRequest ordinary = request.withTtl(Duration.ofSeconds(30));
            token(brief.tryAcquire(ordinary));

            assertThat(brief.release(ordinary)).isEqualTo(Ownership.HELD);

            assertThat(secondsLeft()).isLessThanOrEqualTo(5);
        }
    }

    @Test
    void theKeyOutlastsTheLastReaderByTheRetention() {
        Readers readers = new Readers(backend);
        FaultInjector faults = RedisFaults.on(server, kind);
        LockRequest other = fresh("job", Duration.ofMinutes(2)).withAnswerWithin(request.answerWithin());
        long token = token(readers.tryAcquire(request));
        for (int i = 0; i < 5; i++) {
            faults.jumpClock(Duration.ofMinutes(4));
            assertThat(readers.renew(request)).isEqualTo(Ownership.HELD);
        }
        assertThat(secondsLeft()).isBetween(340L, 370L);

        assertThat(token(readers.tryAcquire(other))).isEqualTo(token);
        readers.holdBackReaders(other.withTtl(Duration.ofSeconds(2)));
        assertThat(secondsLeft()).isBetween(330L, 370L);

        readers.release(request);
        assertThat(secondsLeft()).isBetween(150L, 180L);

        readers.release(other);
        assertThat(secondsLeft()).isBetween(30L, 60L);
    }

    @Test
    void theRetentionOfTheLastHolderApplies() {
        try (LockBackend other = kind.openWithRetention(server.url(), Duration.ofDays(30))) {
            long first = cycle(backend);
            long second = cycle(other);
            assertThat(Duration.ofSeconds(secondsLeft()).toDays()).isEqualTo(30);

            assertThat(List.of(first, second, cycle(backend))).isSorted().doesNotHaveDuplicates();
            assertThat(secondsLeft()).isBetween(30L, 60L);
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 3600, 1", "61, 59, 1", "61, 3600, -1"})
    void tokensDecreaseOnlyIfTheKeyHasExpiredAndTheClockStepsBackFurther(int idleSeconds, int stepSeconds, int order) {
        FaultInjector faults = RedisFaults.on(server, kind);
        long first = cycle(backend);
        faults.jumpClock(Duration.ofSeconds(idleSeconds));
        assertThat(secondsLeft() > 0).isEqualTo(idleSeconds < 60);

        faults.jumpClock(Duration.ofSeconds(-stepSeconds));

        assertThat(Long.signum(cycle(backend) - first)).isEqualTo(order);
    }

    @Test
    void aNodeKeepsATokenThatIsAheadOfItsClockByMoreThanTheRetention() {
        assumeTrue(kind == RedisBackend.JEDIS, "only this backend confirms tokens");
        QuorumMember node = backend.feature(QuorumMember.class).orElseThrow();
        Vote.Joined joined = (Vote.Joined) node.join(request, Optional.empty());
        long inHalfAnHour = joined.token() + 1_800_000_000L;
        assertThat(node.confirm(
                        request, node.memory(request.answerWithin()).incarnation(), inHalfAnHour, Duration.ofHours(1)))
                .isInstanceOf(Vote.Confirmed.class);

        backend.release(request);

        assertThat(secondsLeft()).isBetween(1_830L, 1_860L);
    }

    private long cycle(LockBackend client) {
        long token = token(client.tryAcquire(request));
        assertThat(client.release(request)).isEqualTo(Ownership.HELD);
        return token;
    }

    private long secondsLeft() {
        return redis.ttl(kind.companion("job"));
    }
}
