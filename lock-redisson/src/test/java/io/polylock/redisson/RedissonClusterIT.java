// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** A Redis Cluster, where keys and release channels belong to slots. */
@Tag("failover")
@Timeout(120)
class RedissonClusterIT {

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static RedisCluster cluster;
    private static RedissonClient client;
    private static RedissonClient otherClient;
    private static RedissonLockBackend backend;
    private static RedissonLockBackend otherBackend;

    @BeforeAll
    static void start() throws IOException {
        cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);
        client = Redisson.create(Config.fromYAML(Topologies.of(cluster)));
        otherClient = Redisson.create(Config.fromYAML(Topologies.of(cluster)));
        backend = RedissonLockBackend.of(client);
        otherBackend = RedissonLockBackend.of(otherClient);
    }

    @AfterAll
    static void stop() {
        backend.close();
        otherBackend.close();
        client.shutdown();
        otherClient.shutdown();
        cluster.close();
    }

    /** Includes names with which a plain RLock cannot be unlocked on a cluster. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "orders/42",
                "a{b",
                "a{}b",
                "}x{",
                "{}",
                "{}{x}",
                "a}b",
                "{a}b",
                "\u00e4{\u00f6}",
                " x ",
                "{{}}",
                "x{y"
            })
    void aReleaseIsSignalledForEveryName(String name) throws Exception {
        LockRequest held = fresh(name);
        LockRequest heir = fresh(name);
        long first = token(backend.tryAcquire(held));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        RecordingSignalListener listener = new RecordingSignalListener();
        try (ReleaseSignals.Subscription listening = HastyRequests.watch(otherBackend, name, listener)) {
            assertThat(listening).isNotNull();
            contended(otherBackend.tryAcquire(fresh(name)));
            long second = token(backend.feature(Handover.class).orElseThrow().handOver(held.owner(), heir));
            assertThat(second).isGreaterThan(first);
            Holder holder = inspection().inspect(held.name(), LIMIT).orElseThrow();
            assertThat(holder.ownerHint()).isEqualTo(heir.owner().toString());
            assertThat(holder.fencingToken()).hasValue(second);

            assertThat(backend.release(heir)).isEqualTo(Ownership.HELD);

            assertThat(listener.awaitRelease()).isTrue();
            assertThat(token(otherBackend.tryAcquire(held))).isGreaterThan(second);
            assertThat(otherBackend.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"orders/42", "a{b", "{}", "a}b"})
    void aRevocationIsSignalledForEveryName(String name) throws Exception {
        LockRequest held = fresh(name);
        token(backend.tryAcquire(held));
        RecordingSignalListener listener = new RecordingSignalListener();
        try (ReleaseSignals.Subscription listening = HastyRequests.watch(otherBackend, name, listener)) {
            assertThat(listening).isNotNull();

            assertThat(inspection().revoke(held.name(), LIMIT)).isPresent();

            assertThat(listener.awaitRelease()).isTrue();
            assertThat(backend.renew(held)).isEqualTo(Ownership.ABSENT);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"read/42", "read{b", "read{}", "read}b"})
    void theStartAndTheEndOfAGroupAreSignalledForEveryName(String name) {
        Readers readers = new Readers(backend);
        LockRequest reader = fresh(name);
        RecordingSignalListener listener = new RecordingSignalListener();
        try (ReleaseSignals.Subscription listening = HastyRequests.watch(otherBackend, name, listener)) {
            assertThat(listening).isNotNull();

            token(readers.tryAcquire(reader));
            assertThat(listener.awaitRelease()).isTrue();
            assertThat(contended(otherBackend.tryAcquire(fresh(name))).freeIn()).isEmpty();
            readers.holdBackReaders(fresh(name));
            assertThat(readers.renew(reader)).isEqualTo(Ownership.HELD);

            assertThat(readers.release(reader)).isEqualTo(Ownership.HELD);
            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    @Test
    void releasesArePublishedWithShardedPubSub() {
        assertThat(RedissonInternals.of(client).isSharded()).isTrue();
    }

    @Test
    void aPlainLockAndThisBackendWakeEachOther() throws Exception {
        LockRequest held = fresh("shared/plain");
        token(backend.tryAcquire(held));
        Thread plain = new Thread(() -> {
            RLock lock = otherClient.getLock("shared/plain");
            lock.lock(1, TimeUnit.MINUTES);
        });
        plain.start();
        until(
                LIMIT,
                () -> RedissonInternals.of(otherClient)
                                .channel(RedissonKeys.channel("shared/plain"))
                                .countListeners()
                        > 0);

        backend.release(held);
        plain.join(LIMIT.toMillis());

        assertThat(plain.isAlive()).isFalse();
        RecordingSignalListener listener = new RecordingSignalListener();
        try (ReleaseSignals.Subscription listening = HastyRequests.watch(backend, "shared/plain", listener)) {
            assertThat(listening).isNotNull();
            contended(backend.tryAcquire(fresh("shared/plain")));
            otherClient.getLock("shared/plain").forceUnlock();
            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    @Test
    void listReadsAllMasters() {
        List<LockRequest> held = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            LockRequest request = fresh("listed/" + i);
            token(backend.tryAcquire(request));
            held.add(request);
        }

        TreeSet<String> seen = new TreeSet<>();
        Optional<String> after = Optional.empty();
        do {
            Inspection.Page page = inspection().list(after, 5, LIMIT);
            page.holders().forEach(holder -> seen.add(holder.name()));
            after = page.next();
        } while (after.isPresent());

        assertThat(seen)
                .containsAll(held.stream().map(each -> each.name().value()).toList());
        assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(held))
                .hasSameSizeAs(held)
                .containsOnly(new RenewResult.Answered(Ownership.HELD));
    }

    private static Inspection inspection() {
        return backend.feature(Inspection.class).orElseThrow();
    }
}
