// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.util.concurrent.FastThreadLocal;
import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.LockException;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.ThreadLocks;
import io.polylock.shedlock.PolylockLockProvider;
import java.lang.reflect.Method;
import java.sql.Driver;
import java.sql.DriverManager;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import java.util.stream.Stream;
import net.javacrumbs.shedlock.core.LockConfiguration;

/** An application for {@link ApplicationServer} that makes each kind of call on each store. */
public final class DeployedLocks implements Consumer<List<String>> {

    static final Duration TTL = Duration.ofSeconds(3);

    /** New servers of a quorum count only after the longest TTL. */
    private static final Duration WAIT = Duration.ofSeconds(30);

    private static final Duration SHORT = Duration.ofMillis(100);

    @Override
    public void accept(List<String> urls) {
        try {
            for (String url : urls) {
                use(url);
            }
            removeDrivers();
            if (urls.stream().anyMatch(url -> url.startsWith("mongodb"))) {
                stopThreadOfMongoDriver();
            }
            // Netty, on which Redisson is built, keeps buffers in each thread that has called it.
            FastThreadLocal.removeAll();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** Every application that brings its own JDBC drivers has to do this, unless its server does. */
    private static void removeDrivers() throws Exception {
        for (Driver driver : Collections.list(DriverManager.getDrivers())) {
            DriverManager.deregisterDriver(driver);
            if (driver.getClass().getName().startsWith("com.mysql.")) {
                Class.forName("com.mysql.cj.jdbc.AbandonedConnectionCleanupThread")
                        .getMethod("checkedShutdown")
                        .invoke(null);
            }
        }
    }

    /** The driver starts one thread for all its clients, which no public method ends. Any application with this driver has it. */
    private static void stopThreadOfMongoDriver() throws ReflectiveOperationException {
        Class<?> pool = Class.forName("com.mongodb.internal.connection.PowerOfTwoBufferPool");
        Method disablePruning = pool.getDeclaredMethod("disablePruning");
        disablePruning.setAccessible(true);
        disablePruning.invoke(pool.getField("DEFAULT").get(null));
    }

    private static void use(String url) throws Exception {
        ManagerOptions options =
                ManagerOptions.DEFAULTS.withCloseGrace(Duration.ZERO).withListener(new LockListener() {});
        try (LockManager manager = LockManager.open(url, options);
                LockManager other = LockManager.open(url, options)) {
            DistributedLock lock = manager.lock("orders/42").withTtl(TTL);
            DistributedLock contender = other.lock("orders/42").withTtl(TTL);
            waitForEachOther(lock, contender);
            lead(lock);
            lose(lock);
            lock.withPermits(2).acquire(WAIT).close();

            Lock reentrant = ThreadLocks.of(manager, each -> each.withTtl(TTL)).lock("reentrant");
            assertThat(reentrant.tryLock(WAIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            reentrant.unlock();
            new PolylockLockProvider(manager)
                    .lock(new LockConfiguration(Instant.now(), "job", TTL, Duration.ZERO))
                    .orElseThrow()
                    .unlock();

            // These are left to the close.
            Lease held = lock.acquire(WAIT);
            held.onLost(cause -> {});
            var _ = contender.acquireAsync(WAIT);
            Leadership unusedCandidate = contender.lead();
        }
    }

    private static void waitForEachOther(DistributedLock lock, DistributedLock contender) throws Exception {
        Lease held = lock.acquire(WAIT);
        assertThatThrownBy(() -> contender.acquire(SHORT)).isInstanceOf(LockException.class);
        assertThatThrownBy(contender.acquireAsync(SHORT)::join).hasCauseInstanceOf(LockException.class);
        List<CompletableFuture<String>> calls = Stream.of(contender, lock, contender, lock)
                .map(each -> each.callAsync(WAIT, lease -> CompletableFuture.completedFuture("done")))
                .toList();
        held.close();
        calls.forEach(CompletableFuture::join);
    }

    private static void lead(DistributedLock lock) throws Exception {
        CompletableFuture<Boolean> elected = new CompletableFuture<>();
        Leadership leadership = lock.lead(lease -> elected.complete(true));
        try (leadership) {
            elected.get();
        }
    }

    private static void lose(DistributedLock lock) throws Exception {
        CompletableFuture<LossCause> loss = new CompletableFuture<>();
        Lease lease = lock.withMaxHold(SHORT).acquire(WAIT);
        lease.onLost(loss::complete);
        loss.get();
        lease.release();
    }
}
