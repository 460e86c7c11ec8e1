// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.MongoCluster;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Two shards, one router with the right time, and one whose clock is ahead by more than any TTL of these tests. */
@Tag("mongodb")
class MongoClusterIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration TTL = Duration.ofMinutes(10);
    private static final MongoCluster CLUSTER = MongoCluster.start(2);

    private final MongoClient rightRouter = MongoClients.create(CLUSTER.url(0));
    private final MongoClient wrongRouter = MongoClients.create(CLUSTER.url(1));
    private final LockBackend right = MongoLockBackend.of(rightRouter.getDatabase("polylock"));
    private final LockBackend ahead = MongoLockBackend.of(wrongRouter.getDatabase("polylock"));

    @BeforeAll
    static void prepareCluster() {
        CLUSTER.shardCollection("polylock", "_id");
        CLUSTER.jumpClock(1, Duration.ofHours(1));
    }

    @AfterEach
    void closeClients() {
        right.close();
        ahead.close();
        rightRouter.close();
        wrongRouter.close();
    }

    @AfterAll
    static void stopServers() {
        CLUSTER.close();
    }

    @Test
    void leaseDoesNotEndByTheClockOfARouter() {
        LockRequest held = request("held");
        token(right.tryAcquire(held));

        contended(ahead.tryAcquire(request("held")));
        contended(readers(ahead).tryAcquire(request("held")));
        assertThat(inspection(ahead).inspect(held.name(), PATIENCE)).isPresent();
        assertThat(ahead.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(contended(right.tryAcquire(request("held"))).freeIn().orElseThrow())
                .isLessThanOrEqualTo(TTL);
        assertThat(ahead.release(held)).isEqualTo(Ownership.HELD);
        token(right.tryAcquire(request("held")));
    }

    @Test
    void readLeaseDoesNotEndByTheClockOfARouter() {
        LockRequest reader = request("read");
        token(readers(right).tryAcquire(reader));

        contended(ahead.tryAcquire(request("read")));
        assertThat(readers(ahead).renew(reader)).isEqualTo(Ownership.HELD);
        assertThat(inspection(ahead).revoke(reader.name(), PATIENCE)).isPresent();
    }

    @Test
    void batchesDoNotUseTheClockOfARouter() {
        List<LockRequest> held =
                IntStream.range(0, 100).mapToObj(i -> request("batch-" + i)).toList();
        assertThat(all(held, async(right)::tryAcquire)).hasOnlyElementsOfType(Acquisition.Granted.class);

        assertThat(all(held, each -> async(ahead).tryAcquire(request(each.name().value()))))
                .hasOnlyElementsOfType(Acquisition.Contended.class);
        assertThat(all(held, async(ahead)::release)).containsOnly(Ownership.HELD);
    }

    @Test
    void missingDatabaseHasNoHolderAndIsCreated() {
        LockRequest request = request("a");
        try (LockBackend backend = MongoLockBackend.of(wrongRouter.getDatabase("missing"))) {
            assertThat(inspection(backend).inspect(request.name(), PATIENCE)).isEmpty();

            token(backend.tryAcquire(request));

            assertThat(inspection(backend)
                            .inspect(request.name(), PATIENCE)
                            .orElseThrow()
                            .remaining()
                            .orElseThrow())
                    .isLessThanOrEqualTo(TTL);
        }
    }

    @Test
    void anotherShardKeyIsRefused() {
        CLUSTER.shardCollection("byOwner", "owner");
        try (LockBackend backend = MongoLockBackend.of(rightRouter.getDatabase("byOwner"))) {
            LockBackendException refusal = failure(() -> backend.tryAcquire(request("a")));

            assertThat(refusal.outcome()).as(refusal.getMessage()).isEqualTo(Outcome.REFUSED);
            assertThat(refusal).hasMessageEndingWith("shard it by _id or not at all");
        }
    }

    /** All ranges are on one shard, so the check of the collection passes. */
    @Test
    void aShardKeyThatAGrantChangesIsRefused() {
        rightRouter.getDatabase("admin").runCommand(BsonDocument.parse("{enableSharding: 'byRange'}"));
        rightRouter
                .getDatabase("admin")
                .runCommand(BsonDocument.parse("{shardCollection: 'byRange.polylock', key: {owner: 1}}"));
        try (LockBackend backend = MongoLockBackend.of(rightRouter.getDatabase("byRange"))) {
            LockBackendException refusal = failure(() -> {
                LockRequest first = request("a");
                backend.tryAcquire(first);
                backend.release(first);
                backend.tryAcquire(request("a"));
            });

            assertThat(refusal.outcome()).as(refusal.getMessage()).isEqualTo(Outcome.REFUSED);
            assertThat(refusal).hasMessageEndingWith("shard it by _id or not at all");
        }
    }

    private static <T> List<T> all(List<LockRequest> requests, Function<LockRequest, CompletionStage<T>> call) {
        List<CompletableFuture<T>> answers = requests.stream()
                .map(call)
                .map(CompletionStage::toCompletableFuture)
                .toList();
        return answers.stream().map(CompletableFuture::join).toList();
    }

    private static AsyncRequests async(LockBackend backend) {
        return backend.feature(AsyncRequests.class).orElseThrow();
    }

    private static Readers readers(LockBackend backend) {
        return new Readers(backend);
    }

    private static Inspection inspection(LockBackend backend) {
        return backend.feature(Inspection.class).orElseThrow();
    }

    private static LockRequest request(String name) {
        return TestRequests.fresh(name).withTtl(TTL).withAnswerWithin(PATIENCE);
    }
}
