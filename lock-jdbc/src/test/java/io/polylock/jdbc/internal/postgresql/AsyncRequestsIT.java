// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.PostgresServer;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Requests for which no thread waits. */
class AsyncRequestsIT {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofMillis(300);

    private static PostgresServer server;
    private static Admin admin;

    private final Semaphore connections = new Semaphore(0);
    private final AtomicInteger borrowed = new AtomicInteger();
    private JdbcLockBackend backend;
    private AsyncRequests async;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        admin = Admin.of(server);
        PatientUrl.backend(server.url() + "&polylock.createTable=true").close();
    }

    @AfterAll
    static void stop() {
        admin.close();
        server.close();
    }

    /** The data source hides its database, and lends a connection only when the test allows it. */
    @BeforeEach
    @SuppressWarnings("ReferenceEquality")
    void open() {
        InvocationHandler lend = (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            if (!method.getName().equals("getConnection")) {
                throw new SQLException("not supported");
            }
            assertThat(connections.tryAcquire(LONG.toSeconds(), TimeUnit.SECONDS))
                    .isTrue();
            borrowed.incrementAndGet();
            return DriverManager.getConnection(server.url());
        };
        backend = JdbcLockBackend.of((DataSource)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {DataSource.class}, lend));
        async = backend.feature(AsyncRequests.class).orElseThrow();
    }

    @AfterEach
    void close() {
        connections.release(1_000);
        backend.close();
        admin.run("DELETE FROM public.polylock");
    }

    @Test
    void requestsNeitherBlockNorOutliveTheirDeadlineWhileTheDatabaseIsUnknown() {
        LockRequest patient = patient("a");
        CompletableFuture<Acquisition> waiting = acquire(patient);

        assertThat(outcome(acquire(fresh("hasty").withAnswerWithin(SHORT)))).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(waiting).isNotDone();
        connections.release(1_000);

        token(waiting.join());
        assertThat(async.backend()).isSameAs(backend);
        assertThat(async.release(patient).toCompletableFuture().join()).isEqualTo(Ownership.HELD);
        assertThat(async.release(patient).toCompletableFuture().join()).isEqualTo(Ownership.ABSENT);
        assertThat(admin.number("SELECT count(*) FROM public.polylock")).isOne();
    }

    @Test
    void oneStatementDecidesManyRequestsForOneLockAndRecognizesItsHolder() {
        LockRequest holder = patient("held");
        connections.release(2);
        long token = token(backend.tryAcquire(holder));
        List<CompletableFuture<Acquisition>> answers = IntStream.range(0, 100)
                .mapToObj(i -> acquire(patient(i % 2 == 0 ? "held" : "free")))
                .toList();
        CompletableFuture<Acquisition> again = acquire(holder);

        connections.release(1_000);

        assertThat(answers)
                .map(CompletableFuture::join)
                .filteredOn(Acquisition.Granted.class::isInstance)
                .hasSize(1);
        assertThat(token(again.join())).isEqualTo(token);
        // two senders may race for the free lock, and the loser's requests run alone
        assertThat(borrowed).hasValueLessThan(75);
    }

    @Test
    void aLockedRowFailsOnlyItsOwnRequestAndRepetitionsNeedFewThreads() {
        admin.run("INSERT INTO public.polylock VALUES ('locked', NULL, '', 1, now(), now())");
        connections.release(2);
        token(backend.tryAcquire(patient("warm-up")));
        try (Admin blocker = Admin.of(server)) {
            blocker.run("BEGIN; UPDATE public.polylock SET label = 'x' WHERE name = 'locked'");
            List<CompletableFuture<Acquisition>> others = new ArrayList<>();
            IntStream.range(0, 10).forEach(i -> others.add(acquire(patient("before " + i))));
            CompletableFuture<Acquisition> locked = acquire(patient("locked"));
            IntStream.range(0, 30).forEach(i -> others.add(acquire(patient("after " + i))));

            connections.release(1_000);

            others.forEach(other -> token(other.join()));
            assertThat(locked).isNotDone();
            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> thread.getName().matches("polylock-jdbc-(worker|sender)-[0-9]+"))
                    .hasSizeLessThan(20);
            blocker.run("ROLLBACK");
            assertThat(token(locked.join())).isGreaterThan(1);
        }
    }

    @Test
    void aClosedBackendFailsTheStageAsItFailsTheOperation() {
        backend.close();

        assertThatThrownBy(acquire(patient("a"))::join).hasCauseInstanceOf(IllegalStateException.class);
    }

    private CompletableFuture<Acquisition> acquire(LockRequest request) {
        return async.tryAcquire(request).toCompletableFuture();
    }

    private static Outcome outcome(CompletableFuture<?> failing) {
        return ((LockBackendException)
                        Objects.requireNonNull(catchThrowable(failing::join).getCause()))
                .outcome();
    }

    private static LockRequest patient(String name) {
        return fresh(name).withAnswerWithin(LONG);
    }
}
