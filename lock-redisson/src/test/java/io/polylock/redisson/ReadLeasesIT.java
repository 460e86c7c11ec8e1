// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.servers.RedisServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.RedisClient;

/** What readers do on one server, beyond the rules of the test kit. */
@Timeout(60)
class ReadLeasesIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private static RedisServer server;
    private static RedisClient redis;
    private static LockBackend backend;
    private static Readers readers;

    private final String name = UUID.randomUUID().toString();

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        redis = JedisClients.pooled(server);
        backend = open(server.url());
        readers = new Readers(backend);
        granted(backend, fresh("connected"));
    }

    @AfterAll
    static void stop() {
        backend.close();
        redis.close();
        server.close();
    }

    @Test
    void aReadAndAWriteCostTwoRequestsEach() throws InterruptedException {
        try (ServerProxy proxy = ServerProxy.to(server);
                LockManager locks = TestManagers.of(open(proxy.url()))) {
            DistributedLock write = locks.lock(name);
            DistributedLock read = write.withMode(LockMode.READ);
            write.acquire(LIMIT).close();
            read.acquire(LIMIT).close();
            proxy.forgetRequests();

            read.acquire(LIMIT).close();
            write.acquire(LIMIT).close();
            token(readers.tryAcquire(request()));
            read.acquire(LIMIT).close();

            assertThat(proxy.requests())
                    .filteredOn(command -> command.startsWith("EVAL"))
                    .isEqualTo(Collections.nCopies(6, "EVALSHA"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"hlen", "hkeys", "hget", "pexpireat"})
    void aReadWithoutAPermissionIsRefusedWithTheRemedy(String command) {
        try (LockBackend restricted = openWith(List.of("~*", "&*", "+@all", "-" + command))) {
            LockBackendException refusal = failure(() -> new Readers(restricted).tryAcquire(request()));

            assertThat(refusal).hasMessageContaining("a permission that locks need: +" + command);
            assertThat(refusal.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(redis.exists(name)).isFalse();
        }
    }

    @Test
    void aWriterNeedsNoneOfThePermissionsOfReaders() {
        LockRequest reader = request();
        token(readers.tryAcquire(reader));
        try (LockBackend writer = openWith(List.of("~*", "&*", "+@all", "-hlen", "-hkeys", "-hget", "-pexpireat"))) {
            assertThat(contended(writer.tryAcquire(request())).freeIn()).isEmpty();
            new Readers(writer).holdBackReaders(request());
            contended(readers.tryAcquire(request()));

            readers.release(reader);
            token(writer.tryAcquire(request()));
        }
    }

    @Test
    void inspectionWithoutHgetShowsAGroupWithoutItsSize() {
        token(readers.tryAcquire(request()));
        try (LockBackend monitor = openWith(List.of("~*", "&*", "+@all", "-hget"))) {
            assertThat(monitor.feature(Inspection.class)
                            .flatMap(each -> each.revoke(new LockName(name), LIMIT))
                            .flatMap(Holder::label))
                    .contains("readers");
        }
    }

    private LockRequest request() {
        return fresh(name).withAnswerWithin(LIMIT);
    }

    /** A backend whose user has these rules. */
    private static LockBackend openWith(List<String> rules) {
        server.ask(Stream.concat(Stream.of("ACL", "SETUSER", "locks", "reset", "on", ">x"), rules.stream())
                .toArray(String[]::new));
        return open(server.url().replace("//", "//locks:x@"));
    }

    private static LockBackend open(String url) {
        return RedissonFixture.openPatiently(url);
    }
}
