// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.redisson.Redisson;
import org.redisson.api.RReadWriteLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** This backend and plain Redisson in another process use the same locks. */
@Timeout(120)
class RedissonInteroperationIT {

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static RedisServer server;
    private static PlainRedissonProcess other;
    private static RedissonClient client;
    private static RedissonLockBackend backend;

    @BeforeAll
    static void start() throws IOException {
        server = RedisServer.start();
        other = PlainRedissonProcess.start(server.url());
        Config config = RedissonFixture.config(server.url());
        client = Redisson.create(config);
        backend = RedissonLockBackend.of(client);
    }

    @AfterAll
    static void stop() {
        other.close();
        backend.close();
        client.shutdown();
        server.close();
    }

    @ParameterizedTest
    @EnumSource(RedissonLockKind.class)
    void theTwoKindsOfLocksExcludeEachOther(RedissonLockKind kind) throws Exception {
        String name = "excluding/" + kind;
        LockRequest held = fresh(name);
        token(backend.tryAcquire(held));
        assertThat(other.tryAcquire(kind, name)).isFalse();
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);

        assertThat(other.tryAcquire(kind, name)).isTrue();
        assertThat(contended(backend.tryAcquire(fresh(name))).freeIn()).isPresent();
        assertThat(backend.release(held)).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(backend.renew(held)).isEqualTo(Ownership.OTHER_OWNER);

        assertThat(other.unlock(kind, name)).isTrue();
        token(backend.tryAcquire(held));
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
    }

    @ParameterizedTest
    @EnumSource(RedissonLockKind.class)
    void readersAndAPlainLockExcludeEachOther(RedissonLockKind kind) throws Exception {
        String name = "reading/" + kind;
        Readers readers = new Readers(backend);
        List<LockRequest> members = List.of(fresh(name), fresh(name));
        members.forEach(member -> token(readers.tryAcquire(member)));
        for (LockRequest member : members) {
            assertThat(other.tryAcquire(kind, name)).isFalse();
            assertThat(readers.release(member)).isEqualTo(Ownership.HELD);
        }

        assertThat(other.tryAcquire(kind, name)).isTrue();
        assertThat(contended(readers.tryAcquire(fresh(name))).freeIn()).isPresent();
        assertThat(contended(backend.tryAcquire(fresh(name))).freeIn()).isPresent();
        assertThat(readers.release(members.get(0))).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(other.unlock(kind, name)).isTrue();
    }

    /** Without a signal the other process would wait until the lease ends, a minute later. */
    @ParameterizedTest
    @EnumSource(
            value = RedissonLockKind.class,
            names = {"LEASE", "WATCHDOG", "FENCED", "SPIN"})
    void aReleaseByThisBackendWakesAPlainLock(RedissonLockKind kind) throws Exception {
        String name = "waking/" + kind;
        LockRequest held = fresh(name);
        token(backend.tryAcquire(held));
        other.beginAcquire(kind, name, LIMIT.toMillis());
        if (kind != RedissonLockKind.SPIN) {
            until(LIMIT, () -> subscribers(name) == 1);
        }

        backend.release(held);

        assertThat(other.result()).isTrue();
        assertThat(other.unlock(kind, name)).isTrue();
    }

    /** Not for a spin lock, which publishes no release. */
    @ParameterizedTest
    @EnumSource(
            value = RedissonLockKind.class,
            names = {"LEASE", "WATCHDOG", "FENCED"})
    void theReleaseOfAPlainLockIsSignalled(RedissonLockKind kind) throws Exception {
        String name = "woken/" + kind;
        assertThat(other.tryAcquire(kind, name)).isTrue();
        RecordingSignalListener listener = new RecordingSignalListener();
        try (ReleaseSignals.Subscription listening = RecordingSignalListener.watch(backend, name, listener)) {
            assertThat(listening).isNotNull();
            contended(backend.tryAcquire(fresh(name)));

            assertThat(other.unlock(kind, name)).isTrue();

            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    @Test
    void aPlainLockCanBeInspectedAndRevoked() throws Exception {
        String name = "shown";
        assertThat(other.tryAcquire(RedissonLockKind.LEASE, name)).isTrue();
        Inspection inspection = backend.feature(Inspection.class).orElseThrow();

        Holder holder = inspection.inspect(new LockName(name), LIMIT).orElseThrow();
        assertThat(holder.ownerHint()).matches("[0-9a-f]{8}");
        assertThat(holder.label()).isEmpty();
        assertThat(holder.fencingToken()).isEmpty();
        assertThat(holder.remaining())
                .hasValueSatisfying(left -> assertThat(left).isLessThanOrEqualTo(Duration.ofMinutes(1)));
        assertThat(inspection.revoke(new LockName(name), LIMIT))
                .hasValueSatisfying(revoked -> assertThat(revoked.ownerHint()).isEqualTo(holder.ownerHint()));
        token(backend.tryAcquire(fresh(name)));
    }

    /** So a read-write lock needs a name of its own, as the documentation says. */
    @Test
    void aReadWriteLockDoesNotRespectAHeldLockOfTheSameName() throws Exception {
        RReadWriteLock readWrite = client.getReadWriteLock("shared");
        assertThat(other.tryAcquire(RedissonLockKind.LEASE, "shared")).isTrue();

        assertThat(readWrite.writeLock().tryLock()).isTrue();

        contended(backend.tryAcquire(fresh("shared")));
        Inspection inspection = backend.feature(Inspection.class).orElseThrow();
        assertThatThrownBy(() -> inspection.revoke(new LockName("shared"), LIMIT))
                .isInstanceOf(LockBackendException.class)
                .hasMessageContaining("no RLock; nothing was deleted");
        assertThat(client.getKeys().countExists("shared")).isEqualTo(1);
    }

    /** The read-write lock deletes the record of the lease when it is unlocked. */
    @Test
    void aLeaseThatAReadWriteLockHasTakenIsLostAtTheNextRenewal() {
        LockRequest held = fresh("taken");
        token(backend.tryAcquire(held));
        RReadWriteLock readWrite = client.getReadWriteLock("taken");
        assertThat(readWrite.readLock().tryLock()).isTrue();

        assertThat(backend.renew(held)).isEqualTo(Ownership.OTHER_OWNER);

        readWrite.readLock().unlock();
        assertThat(backend.renew(held)).isEqualTo(Ownership.ABSENT);
    }

    @Test
    void theMessageNamesTheTypeOfAnObjectThatIsNoLock() {
        client.getBucket("bucket").set("foreign");
        client.getSemaphore("semaphore").trySetPermits(3);
        client.getMap("map").put("key", "value");

        assertThatThrownBy(() -> backend.tryAcquire(fresh("bucket")))
                .hasMessageContaining("holds a string that does not expire");
        assertThatThrownBy(() -> backend.tryAcquire(fresh("semaphore")))
                .hasMessageContaining("holds a string that does not expire");
        assertThatThrownBy(() -> backend.tryAcquire(fresh("map")))
                .hasMessageContaining("holds a hash that does not expire");

        client.getBucket("bucket").expire(Duration.ofMinutes(1));
        assertThat(contended(backend.tryAcquire(fresh("bucket"))).freeIn()).isPresent();
        Inspection inspection = backend.feature(Inspection.class).orElseThrow();
        assertThat(inspection.inspect(new LockName("bucket"), LIMIT).flatMap(Holder::label))
                .contains("(no lock, but a string)");
    }

    @Test
    void aCounterUnderBothKindsOfLocksLosesNoIncrement() throws Exception {
        int each = 60;
        ExecutorService threads = Executors.newFixedThreadPool(3);
        try (LockManager locks = TestManagers.of(RedissonLockBackend.of(client))) {
            other.beginCounting(RedissonLockKind.WATCHDOG, "counted", each);
            List<Future<Boolean>> counting = new ArrayList<>();
            Callable<Boolean> count = () -> {
                for (int i = 0; i < each; i++) {
                    try (Lease lease = locks.lock("counted").acquire(Duration.ofMinutes(1))) {
                        assertThat(lease.isHeld()).isTrue();
                        PlainRedissonProcess.increment(client);
                    }
                }
                return true;
            };
            counting.add(threads.submit(count));
            counting.add(threads.submit(count));
            for (Future<Boolean> one : counting) {
                assertThat(one.get(1, TimeUnit.MINUTES)).isTrue();
            }
            assertThat(other.result()).isTrue();
            assertThat(client.<Integer>getBucket("counter").get()).isEqualTo(3 * each);
        } finally {
            threads.shutdownNow();
        }
    }

    private static long subscribers(String name) {
        return client.getTopic(RedissonKeys.channel(name)).countSubscribers();
    }
}
