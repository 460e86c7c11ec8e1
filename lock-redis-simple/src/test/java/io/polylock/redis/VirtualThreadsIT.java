// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.RedisClient;

/** Many virtual threads on few locks. */
class VirtualThreadsIT {

    private static final int THREADS = 10_000;
    private static final int LOCKS = 100;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Test
    void manyThreadsAcquireFewLocksAndLeaveNone() throws Exception {
        AtomicInteger done = new AtomicInteger();
        AtomicInteger interrupted = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        AtomicIntegerArray inside = new AtomicIntegerArray(LOCKS);
        AtomicInteger overlaps = new AtomicInteger();
        List<Throwable> failures = new ArrayList<>();
        CountDownLatch ended = new CountDownLatch(THREADS);
        ScheduledExecutorService watch = Executors.newSingleThreadScheduledExecutor();
        long start = System.nanoTime();
        try (RedisServer server = RedisServer.start();
                LockManager manager = TestManagers.open(server.url() + "?pool=4");
                RedisClient redis = JedisClients.pooled(server)) {
            Future<?> _ = watch.scheduleAtFixedRate(
                    () -> most.accumulateAndGet(polylockThreads(), Math::max), 0, 20, TimeUnit.MILLISECONDS);
            ThreadFactory factory = Thread.ofVirtual().factory();
            List<Thread> threads = new ArrayList<>();
            for (int i = 0; i < THREADS; i++) {
                int lock = i % LOCKS;
                threads.add(factory.newThread(() -> {
                    try (Lease lease = manager.lock("lock " + lock).acquire(PATIENCE)) {
                        if (inside.incrementAndGet(lock) > 1 && lease.isHeld()) {
                            overlaps.incrementAndGet();
                        }
                        LockSupport.parkNanos(1_000_000);
                        inside.decrementAndGet(lock);
                        done.incrementAndGet();
                    } catch (InterruptedException e) {
                        interrupted.incrementAndGet();
                    } catch (RuntimeException | Error e) {
                        synchronized (failures) {
                            failures.add(e);
                        }
                    } finally {
                        ended.countDown();
                    }
                }));
            }
            Random random = new Random(42);
            for (int i = 0; i < THREADS; i++) {
                threads.get(i).start();
                if (i % 10 == 9) {
                    threads.get(random.nextInt(i + 1)).interrupt();
                }
            }
            assertThat(ended.await(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                    .as("all threads ended")
                    .isTrue();
            System.out.printf(
                    "%d virtual threads on %d locks: %d done, %d interrupted, at most %d platform threads of Polylock, %d ms%n",
                    THREADS,
                    LOCKS,
                    done.get(),
                    interrupted.get(),
                    most.get(),
                    TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
            assertThat(failures).isEmpty();
            assertThat(overlaps).hasValue(0);
            assertThat(done.get() + interrupted.get()).isEqualTo(THREADS);
            // A hand-over in flight occupies a platform thread, and a waiting call none.
            assertThat(most.get()).isBetween(1, LOCKS + 50);
            awaitNoLocks(redis);
        } finally {
            watch.shutdownNow();
        }
    }

    /** A request that was interrupted is undone at once, long before its TTL of 30 s ends. */
    private static void awaitNoLocks(RedisClient redis) {
        Eventually.until(Duration.ofSeconds(10), () -> redis.keys("lock:*").isEmpty());
    }

    private static int polylockThreads() {
        return (int) Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("polylock"))
                .count();
    }
}
