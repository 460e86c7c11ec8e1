// SPDX-License-Identifier: Apache-2.0
package io.polylock.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.ThreadLocks;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.integration.aggregator.AggregatingMessageHandler;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.store.SimpleMessageStore;
import org.springframework.integration.support.MessageBuilder;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Two instances of an application on one Redis. */
@Tag("gate")
class PolylockLockRegistryIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private static final RedisServer REDIS = RedisServer.start();

    @AutoClose
    private final LockManager first = TestManagers.open(REDIS.url());

    @AutoClose
    private final LockManager second = TestManagers.open(REDIS.url());

    @Test
    void anotherThreadRenewsALockUntilItIsUnlocked() throws InterruptedException {
        var registry = new PolylockLockRegistry(
                first, lock -> lock.withTtl(Duration.ofMinutes(10)).withoutRenewal());

        registry.executeLocked(42, () -> {
            REDIS.ask("PEXPIRE", "lock:42", "60000");
            registry.expireUnusedOlderThan(0);
            CompletableFuture.runAsync(() -> registry.renewLock(42)).join();
            assertThat(remaining("42")).isBetween(Duration.ofMinutes(9), Duration.ofMinutes(10));

            registry.renewLock(42, Duration.ofHours(1));
            assertThat(remaining("42")).isGreaterThan(Duration.ofMinutes(59));
        });

        assertThat(second.holder("42")).isEmpty();
        assertThatIllegalStateException()
                .isThrownBy(() -> registry.renewLock(42))
                .withMessageContaining("does not hold");
    }

    @Test
    void aSchedulerRenewsALockWithAFixedExpiry() throws InterruptedException {
        var registry = new PolylockLockRegistry(
                first, lock -> lock.withTtl(Duration.ofSeconds(6)).withoutRenewal());
        try (var scheduler = new SimpleAsyncTaskScheduler()) {
            registry.setRenewalTaskScheduler(scheduler);

            registry.executeLocked("scheduled", () -> {
                Object end = REDIS.ask("PEXPIRETIME", "lock:scheduled");
                Eventually.until(
                        PATIENCE,
                        () -> !REDIS.ask("PEXPIRETIME", "lock:scheduled").equals(end));
                assertThat(second.holder("scheduled")).isPresent();
            });
        }
    }

    @Test
    void aSchedulerGetsNoTaskForALockThatTheManagerRenews() throws InterruptedException {
        var registry = new PolylockLockRegistry(first);
        var tasks = new ScheduledThreadPoolExecutor(1);
        try {
            registry.setRenewalTaskScheduler(new ConcurrentTaskScheduler(tasks));
            registry.executeLocked("renewed", () -> {});

            assertThat(tasks.getTaskCount()).isZero();
        } finally {
            tasks.shutdownNow();
        }
    }

    @Test
    void aStoppedSchedulerFailsNoCall() throws InterruptedException {
        var registry = new PolylockLockRegistry(first, DistributedLock::withoutRenewal);
        var scheduler = new ThreadPoolTaskScheduler();
        scheduler.initialize();
        scheduler.shutdown();
        registry.setRenewalTaskScheduler(scheduler);

        assertThat(registry.executeLocked("stopped", () -> "served")).isEqualTo("served");
        assertThat(second.holder("stopped")).isEmpty();
    }

    @Test
    void aNestedCallWithATimeKeepsTheMaximumHold() throws InterruptedException {
        Lock lock = new PolylockLockRegistry(first, each -> each.withMaxHold(Duration.ofSeconds(20))).obtain("bounded");
        assertThat(lock.tryLock()).isTrue();
        Lease lease = ThreadLocks.of(first).lease("bounded").orElseThrow();
        REDIS.ask("PEXPIRE", "lock:bounded", "25000");
        Duration before = lease.remaining();

        assertThat(lock.tryLock(1, TimeUnit.SECONDS)).isTrue();

        assertThat(lease.remaining()).isLessThan(before);
        assertThat(remaining("bounded")).isGreaterThan(Duration.ofSeconds(25));
        lock.unlock();
        lock.unlock();
    }

    @Test
    void aNestedCallWithATimeOutlastsAClosedConnection() throws Exception {
        var registry = new PolylockLockRegistry(first);
        registry.executeLocked("nested", () -> {
            REDIS.ask("CLIENT", "KILL", "TYPE", "normal");

            assertThat(registry.executeLocked("nested", Duration.ZERO, () -> "served"))
                    .isEqualTo("served");
            assertThat(registry.executeLocked("nested", PATIENCE, () -> "served"))
                    .isEqualTo("served");
        });
    }

    /** The TTL is so long that only the heartbeat asks the store. */
    @Test
    void aLeaderStepsDownWhenItIsCutOffOrRedisIsFlushed() {
        try (RedisServer redis = RedisServer.start();
                LockManager manager = LockManager.open(redis.url())) {
            var registry = new PolylockLockRegistry(manager, lock -> lock.withTtl(Duration.ofHours(1)));
            var revocations = new AtomicInteger();
            var leader = new LockRegistryLeaderInitiator(registry, new DefaultCandidate() {
                @Override
                public void onRevoked(Context context) {
                    revocations.incrementAndGet();
                }
            });
            try {
                leader.start();
                Eventually.until(PATIENCE, () -> leader.getContext().isLeader());
                redis.ask("FLUSHALL");
                Eventually.until(PATIENCE, () -> revocations.get() > 0);
                Eventually.until(PATIENCE, () -> leader.getContext().isLeader());

                revocations.set(0);
                redis.pause();
                Eventually.until(PATIENCE, () -> revocations.get() > 0);
            } finally {
                leader.destroy();
            }
        }
    }

    @Test
    void aLostLockIsNotRenewed() {
        var registry = new PolylockLockRegistry(first);
        assertThat(registry.obtain("revoked").tryLock()).isTrue();
        assertThat(second.revoke("revoked")).isPresent();

        assertThatIllegalStateException()
                .isThrownBy(() -> registry.renewLock("revoked"))
                .withCauseInstanceOf(LeaseLostException.class);
        assertThatThrownBy(registry.obtain("revoked")::unlock).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void twoAggregatorsOnOneMessageStoreReleaseEachMessageOnce() {
        SimpleMessageStore store = new SimpleMessageStore();
        QueueChannel batches = new QueueChannel();
        List<CompletableFuture<Void>> instances = Stream.of(first, second)
                .map(manager -> {
                    var aggregator = new AggregatingMessageHandler(
                            group -> {
                                int size = group.size();
                                LockSupport.parkNanos(
                                        2_000_000); // the work on a batch, during which the other instance must not add
                                // to it
                                return size;
                            },
                            store);
                    aggregator.setLockRegistry(new PolylockLockRegistry(manager));
                    aggregator.setReleaseStrategy(group -> group.size() >= 5);
                    aggregator.setExpireGroupsUponCompletion(true);
                    aggregator.setOutputChannel(batches);
                    return CompletableFuture.runAsync(
                            () -> IntStream.range(0, 100)
                                    .forEach(item -> aggregator.handleMessage(MessageBuilder.withPayload(item)
                                            .setCorrelationId("order")
                                            .build())),
                            task -> new Thread(task).start());
                })
                .toList();

        assertThat(instances).allSatisfy(instance -> assertThat(instance).succeedsWithin(PATIENCE));
        assertThat(batches.clear())
                .hasSize(40)
                .allMatch(batch -> batch.getPayload().equals(5));
    }

    @Test
    void theOtherInstanceLeadsAfterARevocationAndAfterAStop() {
        LockRegistryLeaderInitiator one = initiator(first);
        LockRegistryLeaderInitiator other = initiator(second);
        try {
            one.start();
            Eventually.until(PATIENCE, () -> one.getContext().isLeader());
            other.start();

            assertThat(first.revoke("leader")).isPresent();
            Eventually.until(
                    PATIENCE,
                    () -> other.getContext().isLeader() && !one.getContext().isLeader());

            other.stop();
            Eventually.until(PATIENCE, () -> one.getContext().isLeader());
        } finally {
            one.destroy();
            other.destroy();
        }
    }

    private static LockRegistryLeaderInitiator initiator(LockManager manager) {
        return new LockRegistryLeaderInitiator(
                new PolylockLockRegistry(manager, lock -> lock.withTtl(Duration.ofSeconds(9))),
                new DefaultCandidate(UUID.randomUUID().toString(), "leader"));
    }

    private Duration remaining(String name) {
        return second.holder(name).orElseThrow().remaining().orElseThrow();
    }
}
