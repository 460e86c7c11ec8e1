// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ThreadLocks;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Mono;

/** What code from other lock libraries needs: its old names, its own exceptions, and annotations beside locks by hand. */
class MigratedCodeTest {

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:MigratedCodeTest", "polylock.wait-for=0s");

    private final LockManager manager = CONTEXT.getBean(LockManager.class);
    private final Stock stock = CONTEXT.getBean(Stock.class);
    private final ThreadLocks threadLocks = ThreadLocks.of(manager);

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @Import(Stock.class)
    static class Setup {

        @Bean
        LockTimeoutTranslator translator() {
            return (timeout, method, arguments) ->
                    new ConcurrentModificationException(method.getName() + " " + arguments[0], timeout);
        }
    }

    static class Stock {

        @Locked(key = "'stock:' + #id")
        public <T> T change(int id, Supplier<T> work) {
            return work.get();
        }

        @Locked(key = "'stock:' + #id")
        public Mono<String> reactive(int id) {
            return Mono.just("done");
        }
    }

    @Test
    void aKeyWithoutAValueIsTheWholeName() {
        assertThat(stock.change(42, CurrentLease::get).lockName()).isEqualTo("stock:42");
    }

    @Test
    void theTranslatorReplacesATimeout() throws InterruptedException {
        Lease taken = manager.lock("stock:1").tryAcquire(Duration.ofSeconds(30)).orElseThrow();
        try (taken) {
            assertThat(manager.lock("stock:1").tryAcquire(Duration.ofMillis(10)))
                    .isEmpty();
            assertThatExceptionOfType(ConcurrentModificationException.class)
                    .isThrownBy(() -> stock.change(1, () -> "done"))
                    .withMessage("change 1");
            assertThatExceptionOfType(ConcurrentModificationException.class)
                    .isThrownBy(stock.reactive(1)::block)
                    .withMessage("reactive 1");
        }
    }

    @Test
    void aMethodSharesTheLeaseOfThreadLocksAndKeepsItForItsWork() {
        Lock lock = threadLocks.lock("stock:2");
        CompletableFuture<String> work = new CompletableFuture<>();
        assertThat(lock.tryLock()).isTrue();

        assertThat(threadLocks.lease("stock:2")).containsSame(stock.change(2, CurrentLease::get));
        CompletableFuture<String> result = stock.change(2, () -> work);
        lock.unlock();

        assertThat(threadLocks.lease("stock:2")).isEmpty();
        assertThat(Application.isFree(manager, "stock:2")).isFalse();
        work.complete("done");
        assertThat(result.join()).isEqualTo("done");
        assertThat(Application.isFree(manager, "stock:2")).isTrue();
    }

    @Test
    void threadLocksShareTheLeaseOfAMethodAndKeepItUntilTheUnlock() {
        Lock lock = threadLocks.lock("stock:3");

        boolean entered = stock.change(3, lock::tryLock);

        assertThat(entered).isTrue();
        assertThat(Application.isFree(manager, "stock:3")).isFalse();
        lock.unlock();
        Eventually.until(Duration.ofSeconds(30), () -> Application.isFree(manager, "stock:3"));
    }

    @Test
    void aWriterWithinAReadLockIsRefusedAtOnce() {
        Lock reading = threadLocks.readWriteLock("stock:4").readLock();
        assertThat(reading.tryLock()).isTrue();

        assertThatIllegalStateException()
                .isThrownBy(() -> stock.change(4, () -> "done"))
                .withMessageContaining("would wait for itself");

        reading.unlock();
        assertThat(Application.isFree(manager, "stock:4")).isTrue();
    }
}
