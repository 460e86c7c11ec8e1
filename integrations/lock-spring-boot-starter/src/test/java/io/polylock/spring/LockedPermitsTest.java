// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Leadership;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import reactor.core.publisher.Mono;

/** {@link Locked} methods with several permits. */
class LockedPermitsTest {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @AutoClose
    private static final ConfigurableApplicationContext CONTEXT =
            Application.start(Setup.class, "polylock.url=memory:LockedPermitsTest", "partner.calls=2");

    private final Partner partner = CONTEXT.getBean(Partner.class);

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    @Import(Partner.class)
    static class Setup {}

    static class Partner {
        @Locked(value = "partner", key = "#id", permits = "${partner.calls}", waitFor = "0s")
        public <T> T limited(String id, Supplier<T> work) {
            return work.get();
        }

        @Locked(value = "partner", key = "#id")
        public String exclusive(String id) {
            return "ran";
        }

        @Locked(value = "reactive", permits = "2")
        public <T> Mono<T> limitedMono(Mono<T> work) {
            return work;
        }

        @Locked("reactive")
        public Mono<String> exclusiveMono() {
            return Mono.just("ran");
        }
    }

    private static <T> T onOtherThread(Supplier<T> call) {
        return CompletableFuture.supplyAsync(call, task -> new Thread(task).start())
                .join();
    }

    private static int permit() {
        return CurrentLease.get().permit();
    }

    @Test
    void asManyCallsRunAsThereArePermits() {
        List<Integer> permits = partner.limited("a", () -> {
            int first = permit();
            return onOtherThread(() -> partner.limited("a", () -> {
                assertThatThrownBy(() -> onOtherThread(() -> partner.limited("a", () -> 3)))
                        .hasCauseInstanceOf(LockTimeoutException.class);
                return List.of(first, permit());
            }));
        });

        assertThat(permits).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void aNestedCallWithTheSameNumberUsesTheLeaseOfItsCaller() {
        assertThat(partner.limited("b", () -> List.of(CurrentLease.get(), partner.limited("b", CurrentLease::get))))
                .satisfies(leases -> assertThat(leases.get(1)).isSameAs(leases.get(0)));
        assertThat(partner.limitedMono(partner.limitedMono(partner.limitedMono(Mono.just(3))))
                        .block(PATIENCE))
                .isEqualTo(3);
    }

    @Test
    void anExclusiveMethodDoesNotRunUnderOnePermit() {
        assertThatIllegalStateException()
                .isThrownBy(() -> partner.limited("c", () -> partner.exclusive("c")))
                .withMessageContainingAll("[partner/c] with permits = 1", "limited", "permits = 2");
        assertThatIllegalStateException()
                .isThrownBy(() -> partner.limitedMono(partner.exclusiveMono()).block(PATIENCE))
                .withMessageContaining("[reactive] with permits = 1");
    }

    @ImportAutoConfiguration(PolylockAutoConfiguration.class)
    static class WithLeader {
        @Bean
        Leadership outbox(LockManager locks) {
            return locks.lock("outbox").lead();
        }
    }

    @Test
    void aLeadershipBeanEndsWithItsApplication() {
        try (ConfigurableApplicationContext other =
                Application.start(WithLeader.class, "polylock.url=memory:LockedPermitsTest")) {
            Eventually.until(PATIENCE, other.getBean(Leadership.class)::isLeader);
        }

        assertThat(Application.isFree(CONTEXT.getBean(LockManager.class), "outbox"))
                .isTrue();
    }
}
