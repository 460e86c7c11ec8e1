// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;
import java.util.stream.Stream;

/** What a backend must do in an outage, on every database. */
public final class Outages {

    public static final Duration PATIENCE = Duration.ofSeconds(20);
    public static final Duration SHORT = Duration.ofMillis(300);

    private Outages() {}

    /** A request for a lock that was never used. */
    public static LockRequest unused(Duration timeLimit) {
        return fresh("job/" + UUID.randomUUID()).withAnswerWithin(timeLimit);
    }

    /** The old server has become read-only, and new connections reach the next one. A pool has many connections to the old one. */
    public static void theSecondRequestReachesTheNewPrimary(LockBackend backend) {
        LockRequest request = unused(PATIENCE);
        try {
            token(backend.tryAcquire(request));
        } catch (LockBackendException first) {
            assertThat(first).hasMessageContaining("is read-only");
            token(backend.tryAcquire(request));
        }
    }

    /** Neither a request nor the close waits for a second timeout, which closing a socket with TLS would take. */
    public static void aSilentServerCostsOneTimeLimit(Pool pool, String url, Runnable pause, Runnable resume) {
        Duration limit = Duration.ofSeconds(4);
        try (Pool.Client client = pool.open(url, 2)) {
            pause.run();
            try {
                Deadline second = Deadline.in(limit.multipliedBy(2));

                failure(() -> client.backend().tryAcquire(unused(limit)));
                client.backend().close();

                assertThat(second.hasPassed()).as("a second timeout has passed").isFalse();
            } finally {
                resume.run();
            }
        }
    }

    /** The connection breaks before the first request, so the check of the table fails. */
    public static void aRequestThatWasNotSentIsNotApplied(String url) throws IOException, SQLException {
        try (Firewall firewall = new Firewall(url);
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(firewall.url());
            pool.setMaximumPoolSize(1);
            try (LockBackend backend = JdbcLockBackend.of(pool)) {
                pool.getConnection().close();
                firewall.cut();

                assertThat(failure(() -> backend.tryAcquire(unused(Duration.ofSeconds(5))))
                                .outcome())
                        .isEqualTo(Outcome.NOT_APPLIED);
            }
        }
    }

    /** Asserts that a URL is refused with a reason, by the backend's own pool and by that of an application. */
    public static void isRefused(String url, String reason) {
        try (HikariDataSource pool = new HikariDataSource();
                LockBackend own = LockBackend.open(BackendUrl.parse(url))) {
            pool.setJdbcUrl(url);
            pool.setInitializationFailTimeout(-1);
            try (LockBackend foreign = JdbcLockBackend.of(pool)) {
                Stream.of(own, foreign).parallel().forEach(backend -> {
                    LockBackendException failure = failure(() -> backend.tryAcquire(unused(Duration.ofSeconds(4))));
                    assertThat(failure).hasMessageContaining(reason).hasMessageNotContaining("hush");
                    assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
                });
            }
        }
    }
}
