// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static io.polylock.bench.JvmUsage.processorMicros;
import static io.polylock.bench.JvmUsage.usedHeap;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.servers.RedisServer;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.UnaryOperator;

/** Measures the processor time and the heap of the client for each of many waiting calls and leases, on one Redis. */
final class CallCosts {

    private static final List<Integer> COUNTS = List.of(4_000, 40_000);
    private static final Duration WAIT = Duration.ofMinutes(5);
    private static final int PERMITS = 4;

    private record Kind(String title, UnaryOperator<DistributedLock> options) {}

    private static final List<Kind> KINDS = List.of(
            new Kind("exclusive", lock -> lock),
            new Kind("reader", lock -> lock.withMode(LockMode.READ)),
            new Kind("permit", lock -> lock.withPermits(PERMITS)));

    private record Cost(long micros, long bytes) {
        @Override
        public String toString() {
            return micros + " µs, " + bytes + " bytes";
        }
    }

    private CallCosts() {}

    static void measure(PrintWriter print) throws InterruptedException, ExecutionException {
        print.println("| kind | number | a waiting asynchronous call | a lease |");
        print.println("|---|---:|---:|---:|");
        try (RedisServer server = RedisServer.start()) {
            for (Kind kind : KINDS) {
                var _ = row(server.url(), kind, COUNTS.get(1));
                for (int count : COUNTS) {
                    print.println(row(server.url(), kind, count));
                    print.flush();
                }
            }
        }
    }

    /** Each row has a new manager, whose hash tables have not grown yet. */
    private static String row(String url, Kind kind, int count) throws InterruptedException, ExecutionException {
        try (LockManager locks = LockManager.open(url)) {
            return "| " + kind.title + " | " + count + " | " + waitingCalls(locks, kind, count) + " | "
                    + leases(locks, kind, count) + " |";
        }
    }

    /** The calls wait behind exclusive holders, and then each acquires and releases the lock. */
    private static Cost waitingCalls(LockManager locks, Kind kind, int count)
            throws InterruptedException, ExecutionException {
        List<Lease> holders = new ArrayList<>();
        while (holders.size() < PERMITS) {
            holders.add(locks.lock("busy").withPermits(PERMITS).acquire(WAIT));
        }
        DistributedLock lock = kind.options.apply(locks.lock("busy"));
        long bytesBefore = usedHeap();
        long microsBefore = processorMicros();
        CompletableFuture<?>[] calls = new CompletableFuture<?>[count];
        Arrays.setAll(calls, index -> lock.callAsync(WAIT, lease -> CompletableFuture.completedFuture(true)));
        long micros = processorMicros() - microsBefore;
        long bytes = usedHeap() - bytesBefore;
        microsBefore = processorMicros();
        holders.forEach(Lease::release);
        try {
            CompletableFuture.allOf(calls).get(WAIT.toSeconds(), TimeUnit.SECONDS);
        } catch (TimeoutException e) {
            throw new ExecutionException(e);
        }
        return new Cost((micros + processorMicros() - microsBefore) / count, bytes / count);
    }

    /** One thread acquires different locks, and then releases them. */
    private static Cost leases(LockManager locks, Kind kind, int count) throws InterruptedException {
        long bytesBefore = usedHeap();
        long microsBefore = processorMicros();
        List<Lease> leases = new ArrayList<>();
        while (leases.size() < count) {
            leases.add(
                    kind.options.apply(locks.lock("sessions/" + leases.size())).acquire(WAIT));
        }
        long micros = processorMicros() - microsBefore;
        long bytes = usedHeap() - bytesBefore;
        microsBefore = processorMicros();
        leases.forEach(Lease::close);
        return new Cost((micros + processorMicros() - microsBefore) / count, bytes / count);
    }
}
