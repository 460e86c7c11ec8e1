// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.redisson.internal.client.MappedKeys;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.NameMapper;

/** A client whose name mapper adds a prefix to all names. */
@Timeout(60)
class RedissonNameMapperIT {

    @Test
    void theNameMapperAppliesToLocksAndTheirChannels() throws Exception {
        try (RedisServer server = RedisServer.start()) {
            Config config = RedissonFixture.config(server.url());
            config.setNameMapper(new Prefix(() -> "app:"));
            RedissonClient client = Redisson.create(config);
            try (RedissonLockBackend backend = RedissonLockBackend.of(client)) {
                LockRequest held = fresh("mapped");
                token(backend.tryAcquire(held));
                RLock plain = client.getLock("mapped");
                assertThat(RedissonInternals.of(client).key(held.name())).isEqualTo("app:mapped");
                assertThat(plain.tryLock()).isFalse();

                BatchRenewal batches = backend.feature(BatchRenewal.class).orElseThrow();
                for (int i = 0; i < 2; i++) { // first as text, then as digest
                    assertThat(batches.renewAll(List.of(held, held)))
                            .containsOnly(new RenewResult.Answered(Ownership.HELD));
                }
                assertThat(client.getKeys().count()).isEqualTo(2);

                backend.release(held);
                plain.lock();
                RecordingSignalListener listener = new RecordingSignalListener();
                try (ReleaseSignals.Subscription listening =
                        RecordingSignalListener.watch(backend, "mapped", listener)) {
                    assertThat(listening).isNotNull();
                    contended(backend.tryAcquire(fresh("mapped")));
                    plain.unlock();
                    assertThat(listener.awaitRelease()).isTrue();
                }
            } finally {
                client.shutdown();
            }
        }
    }

    @Test
    void aMapperThatReadsTheCallingThreadIsRefusedAndCannotMisdirectARelease() throws InterruptedException {
        ThreadLocal<String> tenant = ThreadLocal.withInitial(() -> "");
        try (RedisServer server = RedisServer.start()) {
            Config config = RedissonFixture.config(server.url());
            config.setNameMapper(new Prefix(tenant::get));
            RedissonClient client = Redisson.create(config);
            try (LockManager locks = TestManagers.of(RedissonLockBackend.of(client))) {
                DistributedLock lock = locks.lock("invoice");
                Lease withoutTenant = lock.tryAcquire().orElseThrow();
                Duration wait = Duration.ofSeconds(1);
                tenant.set("acme:");

                List<ThrowingCallable> calls = List.of(
                        lock::tryAcquire,
                        () -> lock.acquire(wait),
                        () -> lock.acquireAsync(wait).join(),
                        () -> locks.acquireAll(List.of("a", "b"), wait),
                        () -> locks.revoke("invoice"));
                calls.forEach(call ->
                        assertThatIllegalStateException().isThrownBy(call).withMessageContaining("name mapper"));
                assertThat(withoutTenant.release()).isEqualTo(ReleaseOutcome.RELEASED);
            } finally {
                client.shutdown();
            }
        }
    }

    @Test
    void aFirstCallIsRefusedIfOnlyItsThreadKeepsTheName() {
        ThreadLocal<String> tenant = ThreadLocal.withInitial(() -> "public:");
        try (RedisServer server = RedisServer.start()) {
            Config config = RedissonFixture.config(server.url());
            config.setNameMapper(new Prefix(tenant::get));
            RedissonClient client = Redisson.create(config);
            try (LockManager locks = TestManagers.of(RedissonLockBackend.of(client))) {
                tenant.set("");

                assertThatIllegalStateException()
                        .isThrownBy(locks.lock("invoice")::tryAcquire)
                        .withMessageContaining("name mapper");
            } finally {
                client.shutdown();
            }
        }
    }

    @Test
    void aMapperThatRemembersItsPrefixMayGetItAfterTheManagerIsOpen() throws InterruptedException {
        AtomicReference<String> setting = new AtomicReference<>("unset:");
        Map<String, String> remembered = new ConcurrentHashMap<>();
        try (RedisServer server = RedisServer.start()) {
            Config config = RedissonFixture.config(server.url());
            config.setNameMapper(new Prefix(() -> remembered.computeIfAbsent("prefix", _ -> setting.get())));
            RedissonClient client = Redisson.create(config);
            RedissonClient other = Redisson.create(RedissonFixture.config(server.url()));
            try (LockManager locks = TestManagers.of(RedissonLockBackend.of(client))) {
                setting.set("app:");
                other.getLock("app:invoice").lock();

                assertThat(locks.lock("invoice").tryAcquire()).isEmpty();
            } finally {
                client.shutdown();
                other.shutdown();
            }
        }
    }

    @Test
    void theDefaultMapperLetsNotEvenTheFirstCallerWaitForAnotherThread() {
        LongSupplier waits = () -> ManagementFactory.getThreadMXBean()
                .getThreadInfo(Thread.currentThread().threadId())
                .getWaitedCount();
        try (RedisServer server = RedisServer.start()) {
            RedissonClient client = Redisson.create(RedissonFixture.config(server.url()));
            try {
                List<RedissonInternals> backends = Stream.generate(() -> RedissonInternals.of(client))
                        .limit(20)
                        .toList();
                long before = waits.getAsLong();

                backends.forEach(internals -> internals.keys().requireSameOnThisThread(new LockName("invoice")));

                assertThat(waits.getAsLong()).isEqualTo(before);
            } finally {
                client.shutdown();
            }
        }
    }

    /** A renewal enters that monitor, and a virtual thread that stands in line for it may get no carrier. */
    @Test
    void aCallerDoesNotEnterTheMonitorOfTheKnownKeys() throws Exception {
        try (RedisServer server = RedisServer.start()) {
            Config config = RedissonFixture.config(server.url());
            config.setNameMapper(new Prefix(() -> "app:"));
            RedissonClient client = Redisson.create(config);
            try {
                MappedKeys keys = RedissonInternals.of(client).keys();
                Field known = MappedKeys.class.getDeclaredField("known");
                known.setAccessible(true);
                Thread caller = Thread.ofVirtual().unstarted(() -> keys.requireSameOnThisThread(new LockName("a")));
                synchronized (known.get(keys)) {
                    caller.start();

                    Eventually.until(Duration.ofSeconds(10), () -> caller.getState() == Thread.State.TIMED_WAITING);
                }
                assertThat(caller.join(Duration.ofSeconds(30))).isTrue();
            } finally {
                client.shutdown();
            }
        }
    }

    @Test
    @Tag("gate")
    void aConstantPrefixLetsOnlyTheFirstCallerWaitForAnotherThread() throws InterruptedException {
        try (RedisServer server = RedisServer.start()) {
            Object mapper = new Object();
            Config config = RedissonFixture.config(server.url());
            config.setNameMapper(new Prefix(() -> {
                synchronized (mapper) {
                    return "app:";
                }
            }));
            RedissonClient client = Redisson.create(config);
            try (LockManager locks = TestManagers.of(RedissonLockBackend.of(client))) {
                locks.lock("first").tryAcquire().orElseThrow().close();
                List<CompletableFuture<Lease>> calls;
                synchronized (mapper) { // only this thread can map a name meanwhile
                    calls = Stream.of("second", "third")
                            .map(name -> locks.lock(name).acquireAsync(Duration.ofMinutes(1)))
                            .toList();
                }

                assertThat(calls).extracting(call -> call.join().release()).containsOnly(ReleaseOutcome.RELEASED);
            } finally {
                client.shutdown();
            }
        }
    }

    private record Prefix(Supplier<String> prefix) implements NameMapper {

        @Override
        public String map(String name) {
            return prefix.get() + name;
        }

        @Override
        public String unmap(String name) {
            return name.substring(prefix.get().length());
        }
    }
}
