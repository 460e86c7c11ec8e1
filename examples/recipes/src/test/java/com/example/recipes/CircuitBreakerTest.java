// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.resilience4j.circuitbreaker.CallNotPermittedException;
import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.polylock.LockManager;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** After some failures the breaker no longer lets calls through to the bank, and the lock is free at once. */
class CircuitBreakerTest {

    @AutoClose
    private final LockManager locks = LockManager.open("memory:breaker");

    private final AtomicInteger calls = new AtomicInteger();

    private final CircuitBreaker breaker = CircuitBreaker.of(
            "bank",
            CircuitBreakerConfig.custom()
                    .slidingWindowSize(2)
                    .minimumNumberOfCalls(2)
                    .build());

    String charge(long order) throws InterruptedException {
        return locks.lock("orders/" + order)
                .call(Duration.ofSeconds(5), lease -> breaker.executeSupplier(() -> callBank(order)));
    }

    private String callBank(long order) {
        calls.incrementAndGet();
        if (order == 13) {
            throw new IllegalStateException("the bank does not answer");
        }
        return "receipt " + order;
    }

    @Test
    void anAnswerOfTheBankPassesThrough() throws Exception {
        assertThat(charge(42)).isEqualTo("receipt 42");
    }

    @Test
    void theBreakerOpensAndTheLockIsFree() {
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> charge(13)).isInstanceOf(IllegalStateException.class);
        }

        assertThatThrownBy(() -> charge(13)).isInstanceOf(CallNotPermittedException.class);

        assertThat(calls).hasValue(2);
        assertThat(locks.holder("orders/13")).isEmpty();
    }
}
