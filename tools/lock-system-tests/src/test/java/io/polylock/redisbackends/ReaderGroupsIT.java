// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisbackends;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.StoredFormatScenario.assertAnHour;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.RedisClient;

/** What readers do on one server, beyond the rules of the test kit. */
@Timeout(60)
@ParameterizedClass
@EnumSource(RedisBackend.class)
class ReaderGroupsIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final RedisServer server;
    private final RedisClient redis;
    private final LockBackend backend;
    private final Readers readers;
    private final Inspection inspection;

    private final String name = UUID.randomUUID().toString();

    private final RedisBackend kind;

    ReaderGroupsIT(RedisBackend kind) {
        this.kind = kind;
        server = RedisServer.start();
        redis = JedisClients.pooled(server);
        backend = kind.open(server.url());
        readers = new Readers(backend);
        inspection = backend.feature(Inspection.class).orElseThrow();
        granted(backend, fresh("connected"));
    }

    @AfterEach
    void stop() {
        backend.close();
        redis.close();
        server.close();
    }

    @Test
    void aFullGroupAdmitsOnlyItsMembersAndInspectionCountsThem() {
        List<LockRequest> members = Stream.generate(this::request).limit(256).toList();
        assertThat(members.stream().map(each -> token(readers.tryAcquire(each))).distinct())
                .hasSize(1);
        assertThat(label()).isEqualTo("readers (256)");

        assertThat(contended(readers.tryAcquire(request())).freeIn()).contains(Duration.ofMillis(100));
        token(readers.tryAcquire(members.get(0)));
        assertThat(readers.release(members.get(0))).isEqualTo(Ownership.HELD);
        readers.holdBackReaders(request());

        assertThat(inspection.list(Optional.empty(), 1_000, LIMIT).holders())
                .filteredOn(holder -> holder.name().equals(name))
                .extracting(holder -> holder.label().orElseThrow())
                .containsExactly("readers (255)");
        assertThat(inspection.revoke(new LockName(name), LIMIT).flatMap(Holder::label))
                .contains("readers (255)");
        assertThat(readers.renew(members.get(1))).isEqualTo(Ownership.ABSENT);
    }

    @Test
    void aMemberThatHasEndedIsNeitherCountedNorRenewed() {
        Stream.generate(this::request).limit(255).forEach(each -> token(readers.tryAcquire(each)));
        LockRequest ended = request().withTtl(Duration.ofMillis(10));
        token(readers.tryAcquire(ended));
        until(LIMIT, () -> label().equals("readers (255)"));

        assertThat(readers.renew(ended)).isEqualTo(Ownership.OTHER_OWNER);
        token(readers.tryAcquire(request()));
        assertThat(label()).isEqualTo("readers (256)");
    }

    @Test
    void aRepeatedRequestChangesNoOtherMember() {
        LockRequest repeated = request();
        LockRequest other = request();
        long token = token(readers.tryAcquire(repeated));
        assertThat(token(readers.tryAcquire(repeated))).isEqualTo(token);
        token(readers.tryAcquire(other));
        readers.holdBackReaders(request());
        assertThat(token(readers.tryAcquire(repeated))).isEqualTo(token);
        assertThat(label()).isEqualTo("readers (2)");

        assertThat(readers.release(repeated)).isEqualTo(Ownership.HELD);
        assertThat(readers.release(repeated)).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(readers.release(other)).isEqualTo(Ownership.HELD);
        assertThat(readers.release(other)).isEqualTo(Ownership.ABSENT);

        LockRequest writer = request();
        token(backend.tryAcquire(writer));
        assertThat(readers.release(other)).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(backend.release(writer)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aFullServerRenewsHoldsBackAndReleasesButAdmitsNoReader() {
        LockRequest first = request();
        LockRequest second = request();
        token(readers.tryAcquire(first));
        token(readers.tryAcquire(second));
        server.ask("CONFIG", "SET", "maxmemory", "1");
        try {
            LockBackendException full = failure(() -> readers.tryAcquire(request()));
            assertThat(full).hasMessageContaining("maxmemory");
            assertThat(full.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(label()).isEqualTo("readers (2)");

            assertThat(readers.renew(first.withTtl(Duration.ofHours(1)))).isEqualTo(Ownership.HELD);
            assertAnHour(Duration.ofMillis(redis.pttl(kind.key(name))));
            readers.holdBackReaders(request());
            contended(readers.tryAcquire(request()));
            assertThat(readers.release(first)).isEqualTo(Ownership.HELD);
            assertThat(readers.release(second)).isEqualTo(Ownership.HELD);
            assertThat(redis.exists(kind.key(name))).isFalse();
        } finally {
            server.ask("CONFIG", "SET", "maxmemory", "0");
        }
    }

    @Test
    @Tag("gate")
    void aReplicaGivesNoAnswerAboutReaders() {
        LockRequest member = request();
        try (RedisServer replica = RedisServer.start();
                LockBackend misled = kind.open(replica.url())) {
            Readers outdated = new Readers(misled);
            token(answered(() -> outdated.tryAcquire(member)));
            outdated.holdBackReaders(request());
            replica.ask("REPLICAOF", replica.host(), Integer.toString(replica.port()));

            for (Runnable request : List.<Runnable>of(
                    () -> outdated.tryAcquire(request()),
                    () -> outdated.renew(request()),
                    () -> outdated.release(request()))) {
                assertThat(failure(request)).hasMessageContaining("READONLY");
            }
        }
    }

    @Test
    void aGroupKeepsItsMembersIfItsCompanionKeyIsLost() {
        LockRequest member = request();
        long lost = token(readers.tryAcquire(member));
        redis.del(kind.companion(name));

        assertThat(readers.renew(member)).isEqualTo(Ownership.HELD);
        contended(backend.tryAcquire(request()));
        assertThat(label()).isEqualTo("readers (1)");
        assertThat(token(readers.tryAcquire(request()))).isGreaterThan(lost);
        assertThat(contended(backend.tryAcquire(request())).freeIn()).isEmpty();
    }

    @Test
    void aWriterWithTheLabelOfAGroupIsNoGroup() {
        LockRequest writer = new LockRequest(
                new LockName(name), OwnerToken.of("0123456789abcdef0123456789abcdef"), "readers", LIMIT, LIMIT);
        token(backend.tryAcquire(writer));

        assertThat(contended(backend.tryAcquire(request())).freeIn()).isPresent();
        readers.holdBackReaders(request());
        assertThat(label()).isEqualTo("readers");
        backend.release(writer);
        readers.holdBackReaders(request());
        token(readers.tryAcquire(request()));
    }

    private LockRequest request() {
        return fresh(name).withAnswerWithin(LIMIT);
    }

    private String label() {
        return inspection
                .inspect(new LockName(name), LIMIT)
                .flatMap(Holder::label)
                .orElseThrow();
    }
}
