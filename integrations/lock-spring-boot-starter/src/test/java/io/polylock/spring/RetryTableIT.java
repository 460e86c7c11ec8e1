// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.jdbc.ClaimRefusedException;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Causes each failure of the guide's table of retries, and looks for the row that says what has happened. */
class RetryTableIT {

    private static final String UNFENCED = "without the fence";
    private static final String ONE_TRANSACTION = "fenced, one transaction";
    private static final String IN_STEPS = "fenced, in steps";

    private final AtomicBoolean hasRun = new AtomicBoolean();

    @Test
    @Tag("gate")
    void withoutTheFence() throws Exception {
        try (PostgresServer database = PostgresServer.start();
                RedisServer redis = RedisServer.start();
                RunningShop shop =
                        new RunningShop(database.url(), "polylock.fence=false", "polylock.url=" + redis.url())) {
            Runnable work = counting(shop);
            List<Consumer<Runnable>> calls = List.of(
                    shop.methods::withoutWait, body -> byLockedCalls(shop, () -> shop.transaction("first", body)));
            for (Consumer<Runnable> call : calls) {
                expectRow(
                        shop,
                        LeaseLostException.class,
                        UNFENCED,
                        () -> call.accept(() -> {
                            work.run();
                            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                                @Override
                                public void afterCommit() {
                                    redis.ask("FLUSHALL");
                                }
                            });
                        }));
                locks(shop)
                        .lock("a")
                        .run(
                                Duration.ofSeconds(30),
                                other ->
                                        expectRow(shop, LockTimeoutException.class, UNFENCED, () -> call.accept(work)));
                expectRow(shop, CancellationException.class, "any", () -> interrupted(() -> call.accept(work)));
            }
            redis.kill();
            for (Consumer<Runnable> call : calls) {
                expectRow(shop, LockBackendException.class, UNFENCED, () -> call.accept(work));
            }
        }
    }

    @Test
    @Tag("gate")
    void withTheFence() throws Exception {
        try (PostgresServer database = PostgresServer.start();
                RunningShop shop = new RunningShop(database.url());
                Connection connection = DriverManager.getConnection(database.url())) {
            JdbcTemplate other =
                    new JdbcTemplate(new SingleConnectionDataSource(connection, /* suppressClose= */ true));
            Runnable work = counting(shop);
            shop.methods.required(work);
            for (Obstacle obstacle : Obstacle.ALL) {
                other.execute(obstacle.begin());
                expectRow(shop, obstacle.failure(), ONE_TRANSACTION, () -> shop.methods.withoutWait(work));
                expectRow(
                        shop,
                        obstacle.failure(),
                        ONE_TRANSACTION,
                        () -> shop.transaction("first", () -> shop.methods.withoutWait(work)));
                other.execute(obstacle.end());
                expectRow(
                        shop,
                        obstacle.failure(),
                        IN_STEPS,
                        () -> byLockedCalls(shop, () -> {
                            shop.transaction("first", work);
                            other.execute(obstacle.begin());
                            shop.transaction("second", work);
                        }));
                other.execute(obstacle.end());
            }
            Runnable losing = () -> {
                shop.transaction("first", work);
                Application.lose(locks(shop), CurrentLease.get());
            };
            expectRow(shop, LeaseLostException.class, ONE_TRANSACTION, () -> shop.methods.required(losing));
            expectRow(shop, LeaseLostException.class, IN_STEPS, () -> shop.methods.plain(losing));
            expectRow(shop, LeaseLostException.class, IN_STEPS, () -> byLockedCalls(shop, losing));
            expectRow(
                    shop,
                    LeaseLostException.class,
                    ONE_TRANSACTION,
                    () -> shop.transaction("first", () -> byLockedCalls(shop, losing)));
            expectRow(shop, CancellationException.class, "any", () -> interrupted(() -> shop.methods.required(work)));
        }
    }

    /** The statements between which a claim fails. */
    private record Obstacle(Class<?> failure, String begin, String end) {
        static final List<Obstacle> ALL = List.of(
                new Obstacle(LockTimeoutException.class, "BEGIN; UPDATE polylock_fence SET token = token", "ROLLBACK"),
                new Obstacle(
                        LockBackendException.class,
                        "ALTER TABLE polylock_fence RENAME TO hidden",
                        "ALTER TABLE hidden RENAME TO polylock_fence"),
                new Obstacle(
                        ClaimRefusedException.class,
                        "UPDATE polylock_fence SET token = 9007199254740991",
                        "UPDATE polylock_fence SET token = 1"));
    }

    private void expectRow(RunningShop shop, Class<?> type, String kind, ThrowingCallable call) throws IOException {
        long before = shop.count();
        hasRun.set(false);
        Throwable failure = catchThrowable(call);
        assertThat(failure).isInstanceOf(type);
        String seen = shop.count() > before
                ? "| yes | yes | **no** |"
                : hasRun.get() ? "| yes | no | if its other effects may repeat |" : "| no | no | yes |";
        assertThat(Files.readAllLines(Path.of(System.getProperty("polylock.root"), "docs/transactions.md")))
                .filteredOn(row -> row.startsWith("| " + kind + " |")
                        && (row.contains(type.getSimpleName()) || row.contains("all four")))
                .singleElement()
                .asString()
                .endsWith(seen);
    }

    private Runnable counting(RunningShop shop) {
        return () -> {
            hasRun.set(true);
            shop.increment();
        };
    }

    private static void interrupted(Runnable call) {
        Thread.currentThread().interrupt();
        try {
            call.run();
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    private static void byLockedCalls(RunningShop shop, Runnable work) {
        shop.context.getBean(LockedCalls.class).run(List.of("a"), Duration.ZERO, work);
    }

    private static LockManager locks(RunningShop shop) {
        return shop.context.getBean(LockManager.class);
    }
}
