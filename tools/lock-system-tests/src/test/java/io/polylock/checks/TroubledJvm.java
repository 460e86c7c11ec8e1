// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import io.polylock.Lease;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.logging.Logger;
import java.util.stream.IntStream;

/** Programs for a JVM with a heap of 64 MB. Each prints what it has seen. */
final class TroubledJvm {

    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration TTL = Duration.ofSeconds(3);

    private final Map<String, AtomicInteger> renewals = new ConcurrentHashMap<>();
    private final LockManager locks;

    private TroubledJvm(String url) {
        locks = LockManager.open(url, ManagerOptions.DEFAULTS.withListener(new LockListener() {
            @Override
            public void renewed(LockEvent.Renewed event) {
                renewalsOf(event.lockName()).incrementAndGet();
            }
        }));
    }

    public static void main(String[] arguments) throws InterruptedException {
        TroubledJvm program = new TroubledJvm(arguments[1]);
        switch (arguments[0]) {
            case "waiting calls" -> program.startTooManyCalls();
            case "full heap" -> program.fillTheHeap();
            case "first loss" -> program.loseALease();
            default -> program.blockTheLog();
        }
        program.awaitRenewals(program.hold("afterwards", TTL));
        System.out.println("renews");
        Runtime.getRuntime().halt(0);
    }

    private void startTooManyCalls() throws InterruptedException {
        Lease lease = hold("busy", TTL.multipliedBy(3));
        long refused = IntStream.range(0, 100_000)
                .filter(call -> locks.lock("busy").acquireAsync(PATIENCE).isCompletedExceptionally())
                .count();
        awaitRenewals(lease);
        System.out.println("refused " + refused);
    }

    private void fillTheHeap() throws InterruptedException {
        Map<Lease, AtomicInteger> notices = new HashMap<>();
        for (int i = 0; i < 20; i++) {
            Lease lease = hold("job/" + i, Duration.ofMillis(600 + 150L * i));
            AtomicInteger notice = new AtomicInteger(-1);
            Consumer<LossCause> action = cause -> notice.incrementAndGet();
            action.accept(LossCause.EXPIRED); // its first run allocates, and an action that fails is not repeated
            lease.onLost(action);
            notices.put(lease, notice);
        }
        awaitRenewals(hold("before", TTL));
        for (int round = 0; round < 3; round++) {
            keepHeapFull();
        }
        renewals.clear();
        Eventually.until(
                PATIENCE,
                () -> notices.entrySet().stream()
                        .allMatch(each -> each.getValue().get() == 1
                                || renewalsOf(each.getKey().lockName()).get() >= 2));
    }

    private static void keepHeapFull() {
        Object[] chain = {};
        for (int failures = 0; failures < 4; ) {
            try {
                chain = new Object[] {chain, new byte[failures == 0 ? 4_096 : 0]};
            } catch (OutOfMemoryError full) {
                failures++;
            }
        }
    }

    private void loseALease() throws InterruptedException {
        CountDownLatch told = new CountDownLatch(1);
        Lease lease = locks.lock("expiring").withoutRenewal().withTtl(TTL).acquire(PATIENCE);
        lease.onLost(_ -> told.countDown());
        Thread.sleep(TTL.dividedBy(2));
        System.out.println("held");
        System.out.println(told.await(1, TimeUnit.MINUTES) ? "told" : "not told");
    }

    private void blockTheLog() throws InterruptedException {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        Logger.getLogger("")
                .getHandlers()[0]
                .setFilter(line -> !line.getMessage().contains("is lost")
                        || (blocked.complete(true) && new CompletableFuture<Boolean>().join()));
        Lease expiring =
                locks.lock("expiring").withMaxHold(Duration.ofSeconds(1)).acquire(PATIENCE);
        Eventually.until(PATIENCE, () -> blocked.isDone() && !expiring.isHeld());
    }

    /** A single attempt is not limited by the waiting calls. */
    private Lease hold(String name, Duration ttl) throws InterruptedException {
        locks.ping(PATIENCE);
        return locks.lock(name).withTtl(ttl).tryAcquire().orElseThrow();
    }

    private void awaitRenewals(Lease lease) {
        int before = renewalsOf(lease.lockName()).get();
        Eventually.until(PATIENCE, () -> renewalsOf(lease.lockName()).get() > before && lease.isHeld());
    }

    private AtomicInteger renewalsOf(String name) {
        return renewals.computeIfAbsent(name, first -> new AtomicInteger());
    }
}
