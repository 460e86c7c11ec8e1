// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockHolder;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.support.TransactionTemplate;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** {@link Locked} methods that read. */
class LockedModeTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT = Application.start(
            Setup.class,
            "polylock.url=memory:LockedModeTest",
            "polylock.wait-for=0s",
            "spring.datasource.generate-unique-name=true");

    private final LockManager manager = CONTEXT.getBean(LockManager.class);
    private final Prices prices = CONTEXT.getBean(Prices.class);

    @EnableAutoConfiguration
    @Import(Prices.class)
    static class Setup {}

    static class Prices {
        @Locked(value = "p", key = "#id", mode = LockMode.READ)
        public <T> T read(Object id, Supplier<T> work) {
            return work.get();
        }

        @Locked(value = "p", key = "#id")
        public <T> T write(Object id, Supplier<T> work) {
            return work.get();
        }

        @Locked(value = "p", key = "#id", mode = LockMode.READ)
        public <T> CompletableFuture<T> readFuture(String id, Supplier<CompletableFuture<T>> work) {
            return work.get();
        }

        @Locked(value = "p", key = "#id", mode = LockMode.READ)
        public <T> Mono<T> readMono(String id, Mono<T> work) {
            return work;
        }

        @Locked(value = "p", key = "#id")
        public <T> Mono<T> writeMono(String id, Mono<T> work) {
            return work;
        }

        @Locked(value = "p", key = "#id", mode = LockMode.READ)
        public <T> Flux<T> readFlux(String id, Flux<T> work) {
            return work;
        }

        @Locked(value = "p", key = "#from", mode = LockMode.READ)
        @Locked(value = "p", key = "#to")
        public List<LockMode> copy(String from, String to) {
            return List.of(
                    CurrentLease.get("p/" + from).mode(),
                    CurrentLease.get("p/" + to).mode());
        }

        @Locked(value = "p", key = "#to")
        @Locked(value = "p", key = "#from", mode = LockMode.READ)
        public Mono<LockMode> copyMono(String from, String to) {
            return ReactiveLease.get("p/" + from).map(Lease::mode);
        }

        @Locked(value = "p", key = "#ids", mode = LockMode.READ, minHold = "1h")
        public Mono<String> readForAnHour(List<String> ids) {
            return Mono.just("ran");
        }
    }

    private static LockMode mode() {
        return CurrentLease.get().mode();
    }

    private Lease otherReader(String id) throws InterruptedException {
        return manager.lock("p/" + id).withMode(LockMode.READ).tryAcquire().orElseThrow();
    }

    private String holder(String id) {
        return manager.holder("p/" + id).flatMap(LockHolder::label).orElse("none");
    }

    @Test
    void eachKindOfMethodRunsBesideAnotherReader() throws Exception {
        Supplier<String> holder = () -> holder("kinds");
        Supplier<CompletableFuture<String>> future =
                () -> prices.readFuture("kinds", () -> CompletableFuture.completedFuture(holder.get()));
        Lease other = otherReader("kinds");

        assertThat(List.of(
                        prices.read("kinds", holder),
                        future.get().get(10, TimeUnit.SECONDS),
                        Mono.fromFuture(future)
                                .subscribeOn(Schedulers.parallel()) // counts as an event loop
                                .block(PATIENCE),
                        prices.readMono("kinds", Mono.fromSupplier(holder)).block(PATIENCE),
                        prices.readFlux("kinds", Mono.fromSupplier(holder).flux())
                                .blockLast(PATIENCE)))
                .containsOnly("readers (2)");
        assertThat(holder("kinds")).isEqualTo("readers (1)");
        assertThatThrownBy(() -> prices.write("kinds", holder)).isInstanceOf(LockTimeoutException.class);
        other.close();
    }

    @Test
    void aReaderDoesNotRunBesideAWriter() throws InterruptedException {
        Lease writer = manager.lock("p/written").tryAcquire().orElseThrow();

        assertThatThrownBy(() -> prices.read("written", () -> "ran")).isInstanceOf(LockTimeoutException.class);
        writer.close();
    }

    @Test
    void aNestedReadUsesTheLeaseOfItsCallerInEitherMode() {
        Supplier<Boolean> isSame =
                () -> prices.read("nested", CurrentLease::get).equals(CurrentLease.get());
        Mono<Boolean> isSameInMono = ReactiveLease.get()
                .flatMap(outer -> prices.readMono("nested", ReactiveLease.get()).map(outer::equals));

        assertThat(prices.read("nested", isSame)).isTrue();
        assertThat(prices.write("nested", isSame)).isTrue();
        assertThat(prices.readMono("nested", isSameInMono).block(PATIENCE)).isTrue();
        assertThat(prices.writeMono("nested", isSameInMono).block(PATIENCE)).isTrue();
    }

    @Test
    void aWriteUnderAReadLeaseFailsWithCauseAndRemedy() {
        String[] message = {"Prices.write", "[p/up] for writing", "Prices.read", "mode = READ", "outermost method"};

        assertThatIllegalStateException()
                .isThrownBy(() -> prices.read("up", () -> prices.write(List.of("other", "up"), () -> "ran")))
                .withMessageContainingAll(message);
        assertThatIllegalStateException()
                .isThrownBy(() -> prices.readMono("up", prices.writeMono("up", Mono.just("ran")))
                        .block(PATIENCE))
                .withMessageContainingAll(message);
        assertThat(List.of(holder("up"), holder("other"))).containsOnly("none");
    }

    @Test
    void aWriterMayWriteAgainWithinItsOwnRead() {
        assertThat(prices.write("again", () -> prices.read("again", () -> prices.write("again", LockedModeTest::mode))))
                .isEqualTo(LockMode.WRITE);
    }

    @Test
    void aTransactionKeepsItsReadLeaseAndCannotWriteUnderIt() {
        CONTEXT.getBean(TransactionTemplate.class).executeWithoutResult(transaction -> {
            assertThat(prices.read("kept", LockedModeTest::mode)).isEqualTo(LockMode.READ);
            assertThat(holder("kept")).isEqualTo("readers (1)");
            assertThatIllegalStateException()
                    .isThrownBy(() -> prices.write("kept", () -> "ran"))
                    .withMessageContaining("its transaction holds the lock");
        });

        assertThat(prices.write("kept", LockedModeTest::mode)).isEqualTo(LockMode.WRITE);
    }

    @Test
    void nestedFuturesRunTogetherOnlyUnderAReadLease() {
        CompletableFuture<String> work = new CompletableFuture<>();
        Function<String, CompletableFuture<String>> twoReads = id -> {
            var _ = prices.readFuture(id, () -> work);
            return prices.readFuture(id, () -> CompletableFuture.completedFuture("second"));
        };

        assertThat(prices.read("futures", () -> twoReads.apply("futures").join()))
                .isEqualTo("second");
        assertThat(holder("futures")).isEqualTo("readers (1)");
        assertThatThrownBy(() ->
                        prices.write("in turn", () -> twoReads.apply("in turn").join()))
                .isInstanceOf(LockTimeoutException.class);

        work.complete("first");
        Eventually.until(PATIENCE, () -> holder("futures").equals("none"));
    }

    @Test
    void nestedMonosRunTogetherUnderAReadLease() {
        CompletableFuture<String> second = new CompletableFuture<>();
        Mono<String> both = Mono.zip(
                        prices.readMono("monos", Mono.fromFuture(second)),
                        prices.readMono("monos", Mono.fromSupplier(() -> second.complete("second"))))
                .map(results -> results.getT1());

        assertThat(prices.readMono("monos", both).block(PATIENCE)).isEqualTo("second");
    }

    @Test
    void eachLockOfACallHasItsOwnModeAndWritingWinsForTheSameName() throws InterruptedException {
        Lease other = otherReader("source");

        assertThat(prices.copy("source", "target")).containsExactly(LockMode.READ, LockMode.WRITE);
        assertThat(prices.copyMono("source", "target").block(PATIENCE)).isEqualTo(LockMode.READ);
        assertThat(prices.read(List.of("source", "target"), () -> List.of(holder("source"), holder("target"))))
                .containsExactly("readers (2)", "readers (1)");
        assertThat(prices.copy("target", "target")).containsOnly(LockMode.WRITE);
        assertThat(prices.copyMono("target", "target").block(PATIENCE)).isEqualTo(LockMode.WRITE);
        other.close();
    }

    @Test
    void aReadLeaseOfACallThatDidNotRunHasNoMinimumHold() throws InterruptedException {
        Lease writer = manager.lock("p/hold-2").tryAcquire().orElseThrow();

        assertThatThrownBy(
                        () -> prices.readForAnHour(List.of("hold-1", "hold-2")).block(PATIENCE))
                .isInstanceOf(LockTimeoutException.class);

        Eventually.until(PATIENCE, () -> holder("hold-1").equals("none"));
        writer.close();
    }
}
