// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.fresh;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.ChildJvm;
import io.polylock.servers.LockServer;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The first lock and the first renewal of a process must not wait for classes that only other operations need. */
class FirstLockIT {

    private static final Duration PATIENCE = Duration.ofSeconds(20);

    /** Acquires locks, renews one together with a missing one, and ends. */
    static final class OneLock {

        private OneLock() {}

        /**
         * Runs the process.
         *
         * @param arguments the URL of the store
         */
        public static void main(String[] arguments) throws InterruptedException {
            LockBackend backend = LockBackend.open(BackendUrl.parse(arguments[0]));
            try (LockManager locks = LockManager.of(backend);
                    Lease lease = locks.lock("first").acquire(PATIENCE)) {
                System.out.println(lease.fencingToken());
                List<LockRequest> others = List.of(fresh("second"), fresh("third"));
                others.subList(0, 1).forEach(backend::tryAcquire);
                System.out.println(
                        backend.feature(BatchRenewal.class).orElseThrow().renewAll(others));
            }
        }
    }

    @Test
    void loadsNoJdbi() throws IOException {
        List<String> options = new ArrayList<>(ChildJvm.SMALL);
        options.add("-Xlog:class+load");
        try (LockServer server = PostgresServer.forTests();
                ChildJvm jvm = ChildJvm.start(
                        options,
                        OneLock.class,
                        List.of(server.url() + "&polylock.createTable=true"),
                        process -> process.redirectError(ProcessBuilder.Redirect.DISCARD))) {
            String output = new String(jvm.process().getInputStream().readAllBytes(), UTF_8);

            assertThat(output)
                    .contains(
                            "OptionalLong[",
                            "=HELD]",
                            "=ABSENT]",
                            "io.polylock.jdbc.internal.postgresql.sql.LockSql source:");
            assertThat(output).doesNotContain("org.jdbi.v3.core.Jdbi source:");
        }
    }
}
