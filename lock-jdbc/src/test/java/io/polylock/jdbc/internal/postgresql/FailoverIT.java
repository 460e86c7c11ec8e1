// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Outages;
import io.polylock.jdbc.Pool;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The backend around a failover. Each test has its own server, because it changes the settings. */
@Tag("gate")
class FailoverIT {

    private static final Duration WAIT = Duration.ofSeconds(30);
    private static final String CREATE = "&polylock.createTable=true";
    private static final String CANCEL =
            "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND application_name = 'polylock'";

    @AutoClose
    private final PostgresServer primary = PostgresServer.start();

    @ParameterizedTest
    @ValueSource(strings = {"", "&options=-c%20client_min_messages=error%20-c%20synchronous_commit=off"})
    void aCommitWhoseWaitForTheStandbyWasCancelledIsUnknown(String options) {
        try (LockBackend backend = PatientUrl.backend(primary.url() + CREATE + options);
                Admin admin = Admin.of(primary)) {
            LockRequest held = fresh("held").withAnswerWithin(WAIT);
            assertThat(token(backend.tryAcquire(held))).isPositive();
            admin.run("ALTER SYSTEM SET synchronous_standby_names = 'lost'", "SELECT pg_reload_conf()");

            CompletableFuture<Acquisition> grant = cancelWait(
                    admin,
                    () -> backend.tryAcquire(fresh("job/" + UUID.randomUUID()).withAnswerWithin(WAIT)));
            assertThatThrownBy(grant::join)
                    .cause()
                    .isInstanceOfSatisfying(LockBackendException.class, FailoverIT::assertUnknown);

            BatchRenewal batch = backend.feature(BatchRenewal.class).orElseThrow();
            assertThat(cancelWait(admin, () -> batch.renewAll(List.of(held))).join())
                    .singleElement()
                    .isInstanceOfSatisfying(RenewResult.Failed.class, failed -> assertUnknown(failed.failure()));
        }
    }

    /** The cancel request of the backend makes its own commit visible, which the standby has not confirmed. */
    @Test
    void noLaterRequestCountsOnAnUnconfirmedGrant() {
        try (Pool.Client client = Pool.OWN.open(primary.url() + "&options=-c%20statement_timeout=200", 8);
                Admin admin = Admin.of(primary)) {
            LockBackend backend = client.backend();
            admin.run("ALTER SYSTEM SET synchronous_standby_names = 'lost'", "SELECT pg_reload_conf()");
            Eventually.until(
                    WAIT, () -> catchThrowable(() -> backend.tryAcquire(Outages.unused(Outages.SHORT))) != null);
            LockRequest request = fresh("unconfirmed").withAnswerWithin(Duration.ofMillis(500));
            Eventually.until(
                    WAIT, () -> failure(() -> backend.tryAcquire(request)).outcome() == Outcome.UNKNOWN);
            Eventually.until(WAIT, () -> admin.number("SELECT count(*) FROM polylock WHERE name = 'unconfirmed'") == 1);

            failure(() -> backend.tryAcquire(request));
            failure(() -> backend.renew(request.withTtl(Duration.ofSeconds(1))));
            failure(() -> backend.feature(Handover.class)
                    .orElseThrow()
                    .handOver(request.owner(), fresh("unconfirmed").withAnswerWithin(Outages.SHORT)));
        }
    }

    private static void assertUnknown(LockBackendException failure) {
        assertThat(failure).hasMessageContaining("synchronous standby");
        assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
    }

    /** Sends requests until the server has applied its new settings and one of them waits. Cancels that wait. */
    private static <T> CompletableFuture<T> cancelWait(Admin admin, Supplier<T> request) {
        Deque<CompletableFuture<T>> sent = new ArrayDeque<>();
        Eventually.until(WAIT, () -> {
            if (sent.isEmpty() || sent.getLast().isDone()) {
                sent.add(CompletableFuture.supplyAsync(request));
            }
            return admin.ask(CANCEL).equals("1");
        });
        return sent.getLast();
    }
}
