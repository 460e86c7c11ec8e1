// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Mono;

/** Methods with more than one {@link Locked}. */
class SeveralAnnotationsTest {

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:SeveralAnnotationsTest");

    private final LockManager manager = CONTEXT.getBean(LockManager.class);
    private final Bank bank = CONTEXT.getBean(Bank.class);

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @Import(Bank.class)
    static class Setup {}

    @Retention(RetentionPolicy.RUNTIME)
    @Locked("journal")
    @Locked("audit")
    @interface Audited {}

    static class Base {
        @Locked("old")
        @Locked("older")
        public void replaced(Runnable work) {}

        @Locked("old")
        @Locked("older")
        public void inherited(Runnable work) {}
    }

    static class Bank extends Base {
        @Locked(value = "transfers", key = "#request", waitFor = "0s")
        @Locked(value = "accounts", key = "{#from, #to}", waitFor = "0s", ttl = "1h")
        public void transfer(int request, int from, int to, Runnable work) {
            work.run();
        }

        @Locked(value = "accounts", key = "#id")
        public Lease account(int id) {
            return CurrentLease.get();
        }

        @Locked(value = "a", waitFor = "0s")
        @Locked(value = "b", waitFor = "0s")
        public void forward() {}

        @Locked(value = "b", waitFor = "0s")
        @Locked(value = "a", waitFor = "0s")
        public void backward() {}

        @Locked(value = "b", waitFor = "0s")
        @Locked(value = "a", waitFor = "0s")
        public Mono<Void> reactiveBackward() {
            return Mono.empty();
        }

        @Locked(value = "seats", permits = "2")
        @Locked("desk")
        public void seated(Runnable work) {
            work.run();
        }

        @Locked(value = "seats", permits = "2")
        public void seat() {}

        @Audited
        @Locked("new")
        @Override
        public void replaced(Runnable work) {
            work.run();
        }

        @Override
        public void inherited(Runnable work) {
            work.run();
        }
    }

    private List<String> taken(String... names) {
        return Stream.of(names)
                .filter(name -> !Application.isFree(manager, name))
                .toList();
    }

    @Test
    void holdsAllLocksEachWithItsOwnSettings() {
        bank.transfer(7, 2, 1, () -> {
            assertThat(taken("transfers/7", "accounts/1", "accounts/2")).hasSize(3);
            assertThat(CurrentLease.get("transfers/7").remaining()).isLessThan(Duration.ofMinutes(1));
            assertThat(CurrentLease.get("accounts/1").remaining()).isGreaterThan(Duration.ofMinutes(1));
            assertThat(bank.account(2)).isSameAs(CurrentLease.get("accounts/2"));
        });
        assertThat(taken("transfers/7", "accounts/1", "accounts/2")).isEmpty();
    }

    @Test
    void holdsNoLockIfOneIsTaken() throws InterruptedException {
        try (Lease other = manager.lock("transfers/8").tryAcquire().orElseThrow()) {
            assertThatExceptionOfType(LockTimeoutException.class)
                    .isThrownBy(() -> bank.transfer(8, 3, 4, () -> {}))
                    .withMessageContaining(other.lockName());
            assertThat(taken("accounts/3", "accounts/4")).isEmpty();
        }
    }

    @Test
    void asksForTheLocksInTheOrderOfTheirNames() throws InterruptedException {
        try (Leases both = manager.acquireAll(List.of("a", "b"), Duration.ZERO)) {
            assertThat(List.<Runnable>of(bank::forward, bank::backward, bank.reactiveBackward()::block))
                    .allSatisfy(call -> assertThatExceptionOfType(LockTimeoutException.class)
                            .isThrownBy(call::run)
                            .extracting(LockTimeoutException::lockName)
                            .isEqualTo(both.all().get(0).lockName()));
        }
    }

    @Test
    void aNestedCallComparesThePermitsOfItsOwnLock() {
        bank.seated(() -> {
            bank.seat();
            assertThat(taken("desk")).hasSize(1);
        });
    }

    @Test
    void composedAnnotationsAddLocksAndThoseOfAnOverridingMethodReplaceThem() {
        String[] all = {"audit", "journal", "new", "old", "older"};
        bank.replaced(() -> assertThat(taken(all)).containsExactly("audit", "journal", "new"));
        bank.inherited(() -> assertThat(taken(all)).containsExactly("old", "older"));
    }
}
