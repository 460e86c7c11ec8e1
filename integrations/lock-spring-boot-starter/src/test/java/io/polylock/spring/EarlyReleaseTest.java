// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockManager;
import java.time.Duration;
import java.time.LocalDate;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.reactivestreams.Subscription;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Primary;
import org.springframework.data.domain.PageImpl;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.reactive.function.server.ServerResponse;
import reactor.core.publisher.BaseSubscriber;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** What the generated combinations do not judge: refusals, and that correct applications stay as they are. */
class EarlyReleaseTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:EarlyReleaseTest", "polylock.wait-for=30s");

    private final Orders orders = CONTEXT.getBean(Orders.class);
    private final TransactionTemplate transaction =
            new TransactionTemplate(CONTEXT.getBean(JdbcTransactionManager.class));

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @EnableTransactionManagement
    @Import(Orders.class)
    static class Setup {
        @Bean
        HikariDataSource withoutAutoCommit() {
            HikariDataSource pool = new HikariDataSource();
            pool.setJdbcUrl("jdbc:h2:mem:EarlyReleaseTest");
            pool.setAutoCommit(false);
            new JdbcTemplate(pool).execute("CREATE TABLE orders (id int)");
            return pool;
        }

        @Bean
        JdbcTransactionManager reports() {
            return new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
        }

        @Bean
        @Primary
        JdbcTransactionManager transactions(HikariDataSource pool) {
            return new JdbcTransactionManager(pool);
        }
    }

    static class Orders {
        private final JdbcTemplate database;

        Orders(HikariDataSource pool) {
            database = new JdbcTemplate(pool);
        }

        @Locked("orders")
        @Transactional
        public Object add(int id, Object result) {
            database.update("INSERT INTO orders VALUES (?)", id);
            return result;
        }

        @Locked(value = "partner", fenced = false)
        public Object askPartner(Object result) {
            return result;
        }

        @Locked("orders")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void inNewTransaction() {}

        public boolean has(int id) {
            return !database.queryForList("SELECT id FROM orders WHERE id = ?", id)
                    .isEmpty();
        }

        @Locked("responses")
        public Mono<ResponseEntity<Mono<String>>> respond(Mono<String> body) {
            return Mono.just(ResponseEntity.accepted().header("X-Order", "1").body(body));
        }

        @Locked("elements")
        public Flux<Integer> two() {
            return Flux.just(1, 2);
        }

        @Locked("responses")
        public Mono<String> nested() {
            return ReactiveLease.get().map(Lease::lockName);
        }
    }

    private record Box(Object content) {}

    static Stream<Object> finishedResults() {
        Map<String, String> unloaded = new AbstractMap<>() {
            @Override
            public Set<Entry<String, String>> entrySet() {
                throw new AssertionError("the search has loaded a collection");
            }
        };
        return Stream.of(
                        LocalDate.EPOCH,
                        new PageImpl<>(List.of("a")),
                        Comparator.naturalOrder(),
                        CompletableFuture.completedStage("a"),
                        Collections.unmodifiableMap(unloaded),
                        org.springframework.web.servlet.function.ServerResponse.ok()
                                .build(),
                        org.springframework.web.servlet.function.ServerResponse.ok()
                                .body("a"),
                        ServerResponse.ok()
                                .render("view", Map.of("a", "b"))
                                .toFuture()
                                .join())
                .map(Box::new);
    }

    static Stream<Object> unfinishedResults() {
        CompletableFuture<String> running = new CompletableFuture<>();
        return Stream.of(
                        Collections.singletonList(running),
                        Set.of(running.minimalCompletionStage()),
                        new CompletableFuture<?>[] {running},
                        org.springframework.web.servlet.function.ServerResponse.async(running),
                        ServerResponse.ok()
                                .render("view", Map.of("a", Mono.never()))
                                .toFuture()
                                .join())
                .map(Box::new);
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("finishedResults")
    @SuppressWarnings("ReferenceEquality")
    void aFinishedResultIsReturnedAsItIs(Object result) {
        assertThat(orders.add(1, result) == result).isTrue();
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("unfinishedResults")
    void anUnfinishedResultIsRefusedAndRollsTheTransactionBack(Object result) {
        assertThatIllegalStateException()
                .isThrownBy(() -> orders.add(2, result))
                .withMessageContainingAll("Orders.add", "work that runs later");

        assertThat(orders.has(2)).isFalse();
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anUnfinishedResultOfALockThatGuardsNoDataCausesAWarning(CapturedOutput log) {
        Box result = new Box(new CompletableFuture<String>());

        assertThat(orders.askPartner(result)).isSameAs(result);

        assertThat(log).contains("Orders.askPartner may release its lock");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aResultThatCannotBeSearchedCausesAWarning(CapturedOutput log) {
        List<String> list = new ArrayList<>(List.of("a"));
        List<String> outdatedView = list.subList(0, 1);
        list.add("b");

        orders.add(7, outdatedView);

        assertThat(orders.has(7)).isTrue();
        assertThat(log).contains("Orders.add may release its lock", "ConcurrentModificationException");
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aStreamOrAnIteratorCausesAWarningButNoRefusal(CapturedOutput log) {
        orders.add(3, Stream.of("a"));
        orders.add(3, new Box(List.of("a").iterator()));

        assertThat(orders.has(3)).isTrue();
        assertThat(log).contains("work that runs later (Stream)", "work that runs later (Iterator)");
    }

    private void afterCompletion(Runnable callback) {
        transaction.executeWithoutResult(
                status -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCompletion(int outcome) {
                        callback.run();
                    }
                }));
    }

    private static boolean isFree(String name) {
        return Application.isFree(CONTEXT.getBean(LockManager.class), name);
    }

    @Test
    void theStarterDoesNotCommitWhatSpringDrops() {
        AtomicBoolean written = new AtomicBoolean();

        afterCompletion(() -> written.set(orders.add(4, "a").equals("a") && orders.has(4)));

        assertThat(List.of(written.get(), orders.has(4), isFree("orders"))).containsExactly(true, false, true);
    }

    @Test
    void aFinishedTransactionDoesNotKeepTheLockOfANewOne() {
        AtomicBoolean free = new AtomicBoolean();

        afterCompletion(() -> {
            orders.inNewTransaction();
            free.set(isFree("orders"));
        });

        assertThat(free).isTrue();
    }

    @Test
    void aFinishedTransactionDoesNotCollectTheLocksOfItsListeners() {
        AtomicBoolean free = new AtomicBoolean();

        afterCompletion(() -> free.set(orders.add(5, "a").equals("a") && isFree("orders")));

        assertThat(free).isTrue();
    }

    @Test
    void aReadOnlyTransactionOfAnotherManagerKeepsNoLock() {
        TransactionTemplate readOnly =
                new TransactionTemplate(CONTEXT.getBean("reports", JdbcTransactionManager.class));
        readOnly.setReadOnly(true);

        readOnly.executeWithoutResult(report -> {
            transaction.executeWithoutResult(item -> orders.add(6, "a"));
            assertThat(isFree("orders")).isTrue();
        });
    }

    @Test
    void theBodyOfAResponseSharesTheLockWithNestedCalls() {
        Mono<String> written = orders.respond(orders.nested())
                .flatMap(response -> Objects.requireNonNull(response.getBody())
                        .map(body -> response.getStatusCode().value() + " "
                                + response.getHeaders().getFirst("X-Order") + " " + body));

        assertThat(written.block(PATIENCE)).isEqualTo("202 1 responses");
    }

    @Test
    void aResponseThatIsNotWrittenFreesItsLock() {
        Mono<String> dropped = Objects.requireNonNull(orders.respond(orders.nested())
                .blockOptional(PATIENCE)
                .orElseThrow()
                .getBody());

        assertThat(orders.nested().block(PATIENCE)).isEqualTo("responses");

        assertThatIllegalStateException()
                .isThrownBy(() -> dropped.block(PATIENCE))
                .withMessageContaining("does not start at once");
    }

    @Test
    void aFluxEndsWithoutFurtherDemand() {
        CompletableFuture<Void> end = new CompletableFuture<>();

        orders.two().doOnComplete(() -> end.complete(null)).subscribe(new BaseSubscriber<>() {
            @Override
            protected void hookOnSubscribe(Subscription subscription) {
                subscription.request(2);
            }
        });

        assertThat(end).succeedsWithin(PATIENCE);
    }
}
