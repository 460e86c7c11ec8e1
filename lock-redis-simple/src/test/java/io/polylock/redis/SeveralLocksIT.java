// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.servers.ChildJvm;
import io.polylock.servers.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class SeveralLocksIT {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** Acquires two locks together, again and again on several threads. */
    static final class Worker {

        private static final int THREADS = 8;
        private static final int ROUNDS = 20;
        private static final Duration WAIT = Duration.ofSeconds(30);

        private Worker() {}

        /** Takes the URL of the store and the names of the locks. Fails if a call times out. */
        public static void main(String[] arguments) throws Exception {
            List<String> names = List.of(arguments).subList(1, arguments.length);
            ExecutorService threads = Executors.newFixedThreadPool(THREADS);
            try (LockManager manager = LockManager.open(arguments[0])) {
                List<Future<?>> all = new ArrayList<>();
                for (int i = 0; i < THREADS; i++) {
                    all.add(threads.submit(() -> {
                        for (int round = 0; round < ROUNDS; round++) {
                            manager.acquireAll(names, WAIT).close();
                        }
                        return true;
                    }));
                }
                for (Future<?> each : all) {
                    each.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
                }
            } finally {
                threads.shutdownNow();
            }
        }
    }

    @Test
    void processesThatNameTheLocksInOppositeOrderDoNotBlockEachOther() {
        List<String> output = new CopyOnWriteArrayList<>();
        try (RedisServer server = RedisServer.start();
                ChildJvm first = start(output, server.url(), "a", "b");
                ChildJvm second = start(output, server.url(), "b", "a")) {
            for (ChildJvm each : List.of(first, second)) {
                assertThat(each.endsWithin(LIMIT))
                        .as("the process ends: %s", output)
                        .isTrue();
                assertThat(each.process().exitValue())
                        .as("the exit code: %s", output)
                        .isZero();
            }
        }
    }

    private static ChildJvm start(List<String> output, String... arguments) {
        ChildJvm jvm = ChildJvm.start(
                ChildJvm.SMALL, Worker.class, List.of(arguments), process -> process.redirectErrorStream(true));
        Thread _ = jvm.read(output::add, () -> {});
        return jvm;
    }
}
