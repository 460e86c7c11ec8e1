// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockClock;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The first call of a manager on each backend, at ports without a store. Only silence lets the call start again. */
@Tag("gate")
class FirstCallsIT {

    private static final Duration WAIT = Duration.ofMillis(500);
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Longer than a login may take, and than the last request of a call that is not repeated. */
    private static final Duration SEVERAL_ATTEMPTS = Duration.ofSeconds(7);

    /** Each '@' stands for a host. */
    private static final List<String> BACKENDS = List.of(
            "redis://@",
            "redis+sentinel://@/master",
            "redis+cluster://@",
            "redisson://@",
            "redlock://@,@,@",
            "jdbc:postgresql://@/shop",
            "jdbc:postgresql://@,@/shop",
            "mongodb://@/shop");

    private static final List<String> DRIVERS_OF_MYSQL =
            List.of("jdbc:mysql://@/shop?user=shop", "jdbc:mariadb://@/shop?user=shop");

    private interface Call {
        Object on(LockManager locks) throws Exception;
    }

    private static final Map<String, Call> CALLS = Map.of(
            "tryAcquire", locks -> locks.lock("a").tryAcquire(),
            "acquire", locks -> locks.lock("a").acquire(WAIT),
            "acquireAsync", locks -> locks.lock("a").acquireAsync(WAIT).join(),
            "permit", locks -> locks.lock("a").withPermits(2).acquire(WAIT),
            "acquireAll", locks -> locks.acquireAll(List.of("a", "b"), WAIT),
            "holder", locks -> locks.holder("a"));

    enum Port {
        REFUSES,
        CLOSES,
        ANSWERS_WITH_AN_ERROR,
        STAYS_SILENT
    }

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Queue<AutoCloseable> sockets = new ConcurrentLinkedQueue<>();
    private final List<LockManager> managers = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable socket : sockets) {
            socket.close();
        }
        managers.forEach(manager -> threads.execute(manager::close));
        threads.shutdown();
        assertThat(threads.awaitTermination(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void onEachBackend(Port port) throws IOException {
        assertFirstCalls(port, BACKENDS);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("mysql")
    void withEachDriverOfMySql(Port port) throws IOException {
        assertFirstCalls(port, DRIVERS_OF_MYSQL);
    }

    /**  The time for the first connection is so long that a repeated call does not end in this test. */
    private void assertFirstCalls(Port port, List<String> forms) throws IOException {
        Map<String, CompletableFuture<Throwable>> failures = new TreeMap<>();
        List<String> hosts = open(port);
        for (String form : forms) {
            String url = form.replace("@", "%s").formatted(hosts.toArray());
            CALLS.forEach((name, call) -> {
                LockManager locks =
                        LockManager.open(url, ManagerOptions.DEFAULTS.withConnectWithin(PATIENCE.multipliedBy(3)));
                managers.add(locks);
                failures.put(
                        name + " on " + form,
                        CompletableFuture.supplyAsync(
                                () -> Futures.withoutWrapper(catchThrowable(() -> call.on(locks))), threads));
            });
        }

        Futures.awaitAll(
                List.copyOf(failures.values()),
                LockClock.system(),
                port == Port.STAYS_SILENT ? SEVERAL_ATTEMPTS : PATIENCE);

        if (port == Port.STAYS_SILENT) {
            assertThat(failures)
                    .allSatisfy((call, failure) -> assertThat(failure).as(call).isNotDone());
        } else {
            assertThat(failures)
                    .allSatisfy((call, failure) -> assertThat(failure)
                            .as(call)
                            .isCompletedWithValueMatching(LockBackendException.class::isInstance));
        }
    }

    /** Counts the waits of the calling thread. A contended lock inside the JDK's executors causes a few. */
    @Test
    void asynchronousCallsDoNotBlockTheirCaller() throws IOException {
        List<String> hosts = open(Port.STAYS_SILENT);
        LongSupplier waits = () -> ManagementFactory.getThreadMXBean()
                .getThreadInfo(Thread.currentThread().threadId())
                .getWaitedCount();
        for (String form : BACKENDS) {
            LockManager locks = LockManager.open(form.replace("@", "%s").formatted(hosts.toArray()));
            managers.add(locks);
            long before = waits.getAsLong();

            List<CompletableFuture<Lease>> calls = IntStream.range(0, 200)
                    .mapToObj(i -> locks.lock("order " + i).acquireAsync(PATIENCE))
                    .toList();

            assertThat(waits.getAsLong() - before).as(form).isLessThan(calls.size() / 4);
            assertThat(calls).as(form).allMatch(call -> call.cancel(false));
        }
    }

    private List<String> open(Port port) throws IOException {
        List<String> hosts = new ArrayList<>();
        InetAddress loopback = InetAddress.getLoopbackAddress();
        while (hosts.size() < 3) {
            if (port == Port.REFUSES) {
                Socket reserved = new Socket();
                sockets.add(reserved);
                reserved.bind(new InetSocketAddress(loopback, 0));
                hosts.add("127.0.0.1:" + reserved.getLocalPort());
            } else {
                ServerSocket server = new ServerSocket(0, 1_000, loopback);
                sockets.add(server);
                threads.execute(() -> serve(server, port));
                hosts.add("127.0.0.1:" + server.getLocalPort());
            }
        }
        return hosts;
    }

    private void serve(ServerSocket server, Port port) {
        while (!server.isClosed()) {
            BestEffort.quietly(() -> {
                Socket client = server.accept();
                sockets.add(client);
                if (port == Port.CLOSES) {
                    client.close();
                } else if (port == Port.ANSWERS_WITH_AN_ERROR) {
                    client.getOutputStream().write("-ERR max number of clients reached\r\n".getBytes(UTF_8));
                    client.shutdownOutput();
                }
            });
        }
    }
}
