// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.LockedRowRequests;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests that would wait for a connection. A request whose reply is held occupies the only one, so that the next ones form a batch. */
class SharedStatementsIT {

    private static final Duration LONG = Duration.ofSeconds(30);

    private static PostgresServer server;
    private static Admin admin;

    private ServerProxy proxy;
    private LockBackend backend;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
    }

    @AfterAll
    static void stop() {
        admin.close();
        server.close();
    }

    @BeforeEach
    void connect() {
        proxy = ServerProxy.to(server);
        backend = PatientUrl.backend(proxy.url() + "&polylock.pool=1&polylock.createTable=true");
    }

    @AfterEach
    void close() {
        backend.close();
        proxy.close();
        admin.run("DROP TABLE public.polylock");
    }

    @Test
    void oneTransactionGrantsNewReleasedAndExpiredLocksAndNoHeldOne() throws Exception {
        admin.run("""
                INSERT INTO public.polylock VALUES ('released', NULL, '', 9000000000000000, now(), now()),
                  ('expired', 'other', '', 9000000000000010, now(), now()), ('held', 'other', '', 1, now(), now() + interval '1 hour')
                """);
        occupy();
        Future<Acquisition> created = acquire("new");
        Future<Acquisition> sameName = acquire("new");
        Future<Acquisition> released = acquire("released");
        Future<Acquisition> expired = acquire("expired");
        Future<Acquisition> held = acquire("held");

        proxy.faults().letGo();

        assertThat(List.of(created.get(), sameName.get()))
                .filteredOn(Acquisition.Granted.class::isInstance)
                .hasSize(1);
        assertThat(token(released.get())).isEqualTo(9_000_000_000_000_001L);
        assertThat(token(expired.get())).isEqualTo(9_000_000_000_000_011L);
        assertThat(contended(held.get()).freeIn().orElseThrow()).isGreaterThan(Duration.ofMinutes(50));
        assertThat(count("DISTINCT xmin::text", "name IN ('released', 'expired')"))
                .isEqualTo(1);
    }

    @Test
    void aSharedReleaseChecksEachOwner() throws Exception {
        List<LockRequest> held = List.of(fresh("a"), fresh("b"), fresh("c"));
        held.forEach(request -> token(backend.tryAcquire(request)));
        proxy.faults().holdNextReply();
        LockRequest occupier = held.get(2);
        Future<Ownership> first = CompletableFuture.supplyAsync(() -> backend.release(occupier));
        until(LONG, () -> count("*", "owner IS NULL") == 1);
        Future<Ownership> own = queue(() -> backend.release(held.get(0)));
        Future<Ownership> stranger =
                queue(() -> backend.release(TestRequests.by(held.get(0).owner(), "b", LONG)));
        Future<Ownership> absent = queue(() -> backend.release(fresh("d")));

        proxy.faults().letGo();

        assertThat(List.of(first.get(), own.get(), stranger.get(), absent.get()))
                .containsExactly(Ownership.HELD, Ownership.HELD, Ownership.OTHER_OWNER, Ownership.ABSENT);
        assertThat(count("*", "owner IS NOT NULL")).isEqualTo(1);
    }

    @Test
    void anErrorOrAPassedDeadlineAffectsNoOtherRequest() throws Exception {
        admin.run("ALTER TABLE public.polylock ADD CHECK (name <> 'forbidden')");
        occupy();
        Future<Acquisition> forbidden = acquire("forbidden");
        Future<Acquisition> other = acquire("other");
        assertThat(failure(() -> backend.tryAcquire(fresh("hasty").withAnswerWithin(Duration.ofMillis(20))))
                        .outcome())
                .isEqualTo(Outcome.NOT_APPLIED);

        proxy.faults().letGo();

        token(other.get());
        assertThatThrownBy(forbidden::get).hasCauseInstanceOf(LockBackendException.class);
        assertThat(count("*", "name = 'hasty'")).isZero();
    }

    @Test
    @Tag("gate")
    void aLockedRowFailsNoOtherRequest() throws Exception {
        admin.run("INSERT INTO public.polylock VALUES ('locked', NULL, '', 1, now(), now())");
        try (Admin blocker = Admin.of(server)) {
            blocker.run("BEGIN; UPDATE public.polylock SET label = 'x'");
            occupy();
            Future<Acquisition> other = acquire("other");
            Future<Acquisition> locked = queue(() -> backend.tryAcquire(HastyRequests.fresh("locked")));

            proxy.faults().letGo();

            token(other.get());
            assertThatThrownBy(locked::get).hasCauseInstanceOf(LockBackendException.class);
        }
    }

    @Test
    void aBrokenConnectionMakesTheWrittenRequestsUnknown() {
        admin.run("ALTER TABLE public.polylock ADD CHECK (name <> 'slow' OR pg_sleep(20) IS NOT NULL)");
        occupy();
        List<Future<Acquisition>> written = List.of(acquire("other"), acquire("slow"));
        proxy.faults().letGo();
        until(LONG, () -> admin.number("SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'") == 1);

        proxy.faults().cut();

        for (Future<Acquisition> each : written) {
            assertThatThrownBy(each::get).cause().extracting("outcome").isEqualTo(Outcome.UNKNOWN);
        }
    }

    @Test
    void requestsForALockedRowLeaveConnectionsAndSendersToOtherLocks() throws Exception {
        try (Admin blocker = Admin.of(server)) {
            lockedRows(blocker).occupyTwoConnectionsAtFirst();
        }
    }

    @Test
    @Tag("gate")
    void requestsForRowsThatWereFoundLockedTakeTurnsOnOneConnection() throws Exception {
        try (Admin blocker = Admin.of(server)) {
            lockedRows(blocker).occupyOneConnectionAfterAFailure();
        }
    }

    private LockedRowRequests lockedRows(Admin blocker) {
        backend.close();
        backend = PatientUrl.backend(proxy.url());
        token(backend.tryAcquire(fresh("warm-up")));
        admin.run("INSERT INTO public.polylock SELECT unnest('{a,b,c}'::text[]), NULL, '', 1, now(), now()");
        blocker.run("BEGIN; UPDATE public.polylock SET label = 'x'");
        return new LockedRowRequests(
                backend,
                () -> admin.number("SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"),
                () -> blocker.run("ROLLBACK"));
    }

    private static long count(String what, String condition) {
        return admin.number("SELECT count(" + what + ") FROM public.polylock WHERE " + condition);
    }

    private void occupy() {
        token(backend.tryAcquire(fresh("warm-up")));
        proxy.faults().holdNextReply();
        new Thread(() -> backend.tryAcquire(fresh("occupier"))).start();
        until(LONG, () -> count("*", "name = 'occupier'") == 1);
    }

    private Future<Acquisition> acquire(String name) {
        return queue(() -> backend.tryAcquire(fresh(name)));
    }

    private static <T> Future<T> queue(Callable<T> request) {
        FutureTask<T> task = new FutureTask<>(request);
        Thread caller = new Thread(task);
        caller.start();
        until(LONG, () -> caller.getState() == Thread.State.TIMED_WAITING || task.isDone());
        return task;
    }
}
