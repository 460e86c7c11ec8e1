// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.servers.testing.Eventually;
import io.r2dbc.h2.H2ConnectionFactory;
import io.r2dbc.spi.ConnectionFactory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.r2dbc.core.DatabaseClient;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Methods that return a Mono or a Flux, and futures on an event loop. */
class ReactiveCallTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:ReactiveCallTest", "polylock.wait-for=1m");

    private final LockManager manager = CONTEXT.getBean(LockManager.class);
    private final Orders orders = CONTEXT.getBean(Orders.class);
    private final DatabaseClient database = DatabaseClient.create(CONTEXT.getBean(ConnectionFactory.class));

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Orders.class)
    static class Setup {
        @Bean
        R2dbcTransactionManager transactions(ConnectionFactory connections) {
            return new R2dbcTransactionManager(connections);
        }

        @Bean
        ConnectionFactory connections() {
            ConnectionFactory connections = H2ConnectionFactory.inMemory("ReactiveCallTest");
            DatabaseClient.create(connections)
                    .sql("CREATE TABLE payments (id int)")
                    .then()
                    .block(PATIENCE);
            return connections;
        }
    }

    static class Orders {
        @Locked(value = "o", key = "#key")
        public <T> Mono<T> one(Object key, Mono<T> work) {
            return work;
        }

        @Locked(value = "o", key = "#key")
        public <T> Flux<T> many(Object key, Flux<T> work) {
            return work;
        }

        @Locked(value = "o", key = "#key", ifLocked = IfLocked.SKIP, minHold = "1h")
        public <T> Mono<T> skipping(Object key, Mono<T> work) {
            return work;
        }

        @Locked(value = "o", key = "#key", waitFor = "0s")
        public Mono<String> impatient(Object key) {
            return Mono.just("ran");
        }

        @Locked(value = "o", key = "#key")
        @Transactional
        public <T> Mono<T> inTransaction(Object key, Mono<T> work) {
            return work;
        }

        @Locked(value = "o", key = "#key")
        public CompletableFuture<String> future(Object key) {
            return CompletableFuture.completedFuture(CurrentLease.get().lockName());
        }
    }

    private boolean isFree(String key) {
        return manager.holder("o/" + key).isEmpty();
    }

    private Mono<Void> pay(int id) {
        return database.sql("INSERT INTO payments VALUES (" + id + ")").then();
    }

    private boolean isPaid(int id) {
        return database.sql("SELECT id FROM payments WHERE id = " + id)
                .fetch()
                .first()
                .blockOptional(PATIENCE)
                .isPresent();
    }

    @Test
    void eachSubscriptionHasALeaseThatIsReleasedBeforeTheResult() {
        Mono<Long> token = orders.one(
                "each", ReactiveLease.get().map(lease -> lease.fencingToken().orElseThrow()));
        assertThat(isFree("each")).isTrue();

        assertThat(token.filter(value -> isFree("each")).repeat(1).collectList().block(PATIENCE))
                .hasSize(2)
                .doesNotHaveDuplicates();
    }

    @Test
    void aFailureReleasesAllLocks() {
        Mono<?> failing = ReactiveLease.get("o/b").flatMap(lease -> Mono.error(new ArithmeticException()));

        assertThatExceptionOfType(ArithmeticException.class)
                .isThrownBy(() -> orders.one(List.of("b", "a"), failing).block(PATIENCE));
        assertThat(List.of("a", "b")).allMatch(this::isFree);
    }

    @Test
    void aCallIsSkippedOnlyIfItsOwnLockIsTaken() throws Exception {
        manager.lock("o/taken").run(PATIENCE, other -> {
            assertThat(orders.skipping(List.of("first", "taken"), Mono.just("ran"))
                            .blockOptional(PATIENCE))
                    .isEmpty();
            Eventually.until(PATIENCE, () -> isFree("first"));
            assertThatExceptionOfType(LockTimeoutException.class)
                    .isThrownBy(() ->
                            orders.skipping("free", orders.impatient("taken")).block(PATIENCE));
        });
    }

    @Test
    void aCancelledMonoKeepsItsLockUntilItsWorkHasEnded() {
        CompletableFuture<String> work = new CompletableFuture<>();
        Disposable client = orders.one("cancelled", Mono.fromFuture(work)).subscribe();
        Eventually.until(PATIENCE, () -> work.getNumberOfDependents() > 0);

        client.dispose();

        assertThat(work).isNotDone();
        assertThat(isFree("cancelled")).isFalse();
        work.complete("done");
        Eventually.until(PATIENCE, () -> isFree("cancelled"));
    }

    @Test
    void aCancelledWaitRunsNothing() throws Exception {
        AtomicInteger runs = new AtomicInteger();
        Mono<Integer> work = Mono.fromSupplier(runs::incrementAndGet);
        manager.lock("o/waiting").run(PATIENCE, other -> {
            orders.one("waiting", work).subscribe().dispose();
            orders.many("waiting", work.flux()).subscribe().dispose();
        });

        assertThat(orders.one("waiting", work).block(PATIENCE)).isOne();
    }

    @Test
    void anEndlessFluxHoldsItsLockUntilItIsCancelled() {
        Flux<Boolean> held = ReactiveLease.get().map(Lease::isHeld).repeat();

        assertThat(orders.many("endless", held).take(3).collectList().block(PATIENCE))
                .containsExactly(true, true, true);
        Eventually.until(PATIENCE, () -> isFree("endless"));
    }

    @Test
    void concurrentCallsExcludeEachOtherAlsoWithinAnOuterCall() {
        AtomicInteger running = new AtomicInteger();
        Mono<Integer> work = Mono.fromSupplier(running::incrementAndGet)
                .delayElement(Duration.ofMillis(1))
                .doOnNext(count -> running.decrementAndGet());
        Mono<List<Integer>> calls =
                Flux.range(0, 30).flatMap(i -> orders.one("shared", work)).collectList();

        assertThat(calls.block(PATIENCE)).hasSize(30).containsOnly(1);
        assertThat(orders.one("shared", orders.one("shared", calls)).block(PATIENCE))
                .hasSize(30)
                .containsOnly(1);
        assertThat(orders.one(
                                List.of("shared", "other"),
                                Flux.merge(calls, orders.one("other", calls))
                                        .flatMapIterable(counts -> counts)
                                        .collectList())
                        .block(PATIENCE))
                .hasSize(60)
                .containsOnly(1);
    }

    @Test
    void waitingDoesNotBlockAnEventLoop() throws Exception {
        List<CompletableFuture<String>> results = manager.lock("o/loop")
                .call(
                        PATIENCE,
                        other -> Mono.fromSupplier(() -> List.of(
                                        orders.future("loop"),
                                        orders.one("loop", ReactiveLease.get().map(Lease::lockName))
                                                .toFuture()))
                                .subscribeOn(Schedulers.single())
                                .blockOptional(PATIENCE)
                                .orElseThrow());

        assertThat(results)
                .allSatisfy(
                        result -> assertThat(result).succeedsWithin(PATIENCE).isEqualTo("o/loop"));
        assertThat(isFree("loop")).isTrue();
    }

    @Test
    void aLossRollsTheTransactionBack() {
        orders.inTransaction("kept", pay(1)).block(PATIENCE);
        Mono<?> losing = pay(2).then(ReactiveLease.get()).doOnNext(lease -> Application.lose(manager, lease));

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> orders.inTransaction("lost", losing).block(PATIENCE));
        assertThat(isPaid(1)).isTrue();
        assertThat(isPaid(2)).isFalse();
    }

    @Test
    void aTransactionDoesNotCommitAfterItsLeaseHasEndedWithoutANotification() {
        Mono<?> ending = pay(3).then(ReactiveLease.get()).map(Lease::release);

        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() -> orders.inTransaction("ended", ending).block(PATIENCE));
        assertThat(isPaid(3)).isFalse();
    }

    @Test
    void aNewLockWithinTheTransactionOfTheCallerIsRefused() {
        assertThat(orders.inTransaction("outer", orders.impatient("outer")).block(PATIENCE))
                .isEqualTo("ran");
        assertThatIllegalStateException()
                .isThrownBy(() ->
                        orders.inTransaction("outer", orders.impatient("inner")).block(PATIENCE))
                .withMessageContaining("put the same @Locked on the method that begins the transaction");
    }

    @Test
    void nestedWorkDoesNotOutlastTheTransactionOfItsCaller() {
        CompletableFuture<String> started = new CompletableFuture<>();
        Mono<?> endless =
                orders.one("timeout", Mono.never().doOnSubscribe(subscription -> started.complete("started")));

        orders.inTransaction("timeout", endless.takeUntilOther(Mono.fromFuture(started)))
                .block(PATIENCE);

        assertThat(isFree("timeout")).isTrue();
    }
}
