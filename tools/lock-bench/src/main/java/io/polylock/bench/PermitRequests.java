// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.servers.RedisServer;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import redis.clients.jedis.Jedis;

/** Counts the commands that one Redis receives for permits: scripts, and the start and end of subscriptions. */
final class PermitRequests implements AutoCloseable {

    private static final int CLIENTS = 4;
    private static final int SAMPLES = 200;
    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final Duration HOLD = Duration.ofMillis(5);
    private static final Duration LOAD = Duration.ofSeconds(3);
    private static final Duration SETTLE = Duration.ofMillis(500);
    private static final Pattern CALLS =
            Pattern.compile("cmdstat_(?:eval|evalsha|subscribe|unsubscribe):calls=([0-9]+)");

    private final RedisServer server = RedisServer.start();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Semaphores> clients;

    private interface Measurement {
        double of(PermitRequests library) throws InterruptedException, ExecutionException;
    }

    private PermitRequests(Function<String, Semaphores> open) {
        clients = Stream.generate(() -> open.apply(server.url())).limit(CLIENTS).toList();
    }

    /** Prints a table. */
    static void compare(PrintWriter out) throws InterruptedException, ExecutionException {
        Map<String, Measurement> rows = new LinkedHashMap<>();
        rows.put("acquire and release, all of 16 permits free", library -> library.single(16, 0));
        rows.put("acquire and release, 8 of 16 taken", library -> library.single(16, 8));
        rows.put("`tryAcquire`, all of 16 taken", library -> library.single(16, 16));
        for (int permits : List.of(4, 16, 100)) {
            rows.put("one call waits and is granted, " + permits + " permits", library -> library.oneWaits(permits));
        }
        for (int[] load : new int[][] {{4, 32}, {16, 64}, {4, 6}, {16, 20}, {64, 72}}) {
            rows.put(
                    "each grant, " + load[0] + " permits and " + load[1] + " threads",
                    library -> library.perGrant(load[0], load[1]));
        }
        try (PermitRequests polylock = new PermitRequests(Semaphores::ofPolylock);
                PermitRequests redisson = new PermitRequests(Semaphores::ofRedisson)) {
            for (PermitRequests library : List.of(polylock, redisson)) {
                var _ = library.perGrant(4, 8); // opens connections and loads scripts
            }
            out.println("| situation | Polylock | Redisson |\n|---|---:|---:|");
            for (Map.Entry<String, Measurement> row : rows.entrySet()) {
                out.printf(
                        Locale.ROOT,
                        "| %s | %.1f | %.1f |%n",
                        row.getKey(),
                        row.getValue().of(polylock),
                        row.getValue().of(redisson));
                out.flush();
            }
        }
    }

    private double single(int permits, int taken) throws InterruptedException {
        String name = newName(permits);
        List<Runnable> held = take(name, permits, taken);
        long before = commands();
        for (int i = 0; i < SAMPLES; i++) {
            clients.get(1).acquire(name, permits, Duration.ZERO).ifPresent(Runnable::run);
        }
        long commands = commands() - before;
        held.forEach(Runnable::run);
        return (double) commands / SAMPLES;
    }

    /** Includes the release that ends the wait, and that of the call. */
    private double oneWaits(int permits) throws InterruptedException, ExecutionException {
        String name = newName(permits);
        List<Runnable> held = take(name, permits, permits);
        long before = commands();
        Future<Optional<Runnable>> waiting = threads.submit(() -> clients.get(1).acquire(name, permits, WAIT));
        Pause.of(SETTLE);
        held.remove(0).run();
        waiting.get().orElseThrow().run();
        long commands = commands() - before;
        held.forEach(Runnable::run);
        return commands;
    }

    private double perGrant(int permits, int callers) throws InterruptedException, ExecutionException {
        String name = newName(permits);
        long before = commands();
        long endNanos = System.nanoTime() + LOAD.toNanos();
        List<Callable<Long>> loops = IntStream.range(0, callers)
                .<Callable<Long>>mapToObj(i -> () -> grantsUntil(endNanos, clients.get(i % CLIENTS), name, permits))
                .toList();
        long grants = 0;
        for (Future<Long> loop : threads.invokeAll(loops)) {
            grants += loop.get();
        }
        return (double) (commands() - before) / grants;
    }

    private static long grantsUntil(long endNanos, Semaphores client, String name, int permits)
            throws InterruptedException {
        long grants = 0;
        for (; System.nanoTime() - endNanos < 0; grants++) {
            Runnable release = client.acquire(name, permits, WAIT).orElseThrow();
            Pause.of(HOLD);
            release.run();
        }
        return grants;
    }

    private String newName(int permits) {
        String name = "permits/" + UUID.randomUUID();
        clients.get(0).prepare(name, permits);
        return name;
    }

    private List<Runnable> take(String name, int permits, int count) throws InterruptedException {
        List<Runnable> releases = new ArrayList<>();
        while (releases.size() < count) {
            releases.add(clients.get(0).acquire(name, permits, WAIT).orElseThrow());
        }
        return releases;
    }

    /** Waits for commands that are sent in the background first. */
    private long commands() throws InterruptedException {
        Pause.of(SETTLE);
        try (Jedis admin = new Jedis(server.host(), server.port())) {
            return CALLS.matcher(admin.info("commandstats"))
                    .results()
                    .mapToLong(calls -> Long.parseLong(calls.group(1)))
                    .sum();
        }
    }

    @Override
    public void close() {
        try (server) {
            threads.shutdownNow();
            clients.forEach(Semaphores::close);
        }
    }
}
