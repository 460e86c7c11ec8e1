// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;

/** The retries of Spring itself. {@link RetryTest} has those of other libraries. */
class ResilientMethodsTest {

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
            .withPropertyValues(Application.PATIENT_REQUESTS);

    @Configuration(proxyBeanMethods = false)
    @EnableResilientMethods
    static class Retries {}

    static class Courier {

        private final Set<Long> tokens = ConcurrentHashMap.newKeySet();

        @Retryable(maxRetries = 2, delay = 1)
        @Locked("parcel")
        public int deliver() {
            return ring();
        }

        private int ring() {
            tokens.add(CurrentLease.get().fencingToken().orElseThrow());
            if (tokens.size() < 3) {
                throw new IllegalStateException("nobody at home");
            }
            return tokens.size();
        }

        @Retryable(maxRetries = 2, delay = 1)
        @Locked(value = "round", ifLocked = IfLocked.SKIP, minHold = "1h")
        public Integer deliverOnce() {
            return ring();
        }
    }

    @Test
    void theMinimumHoldOfAFailedAttemptDoesNotSkipItsRetry() {
        runner.withPropertyValues("polylock.url=memory:retried-job")
                .withUserConfiguration(Retries.class)
                .withBean(Courier.class)
                .run(context -> {
                    assertThat(context.getBean(Courier.class).deliverOnce()).isEqualTo(3);
                    assertThat(context.getBean(Courier.class).deliverOnce()).isNull();
                });
    }

    /** The documentation says so. */
    @Test
    void eachAttemptOfARetryAcquiresTheLock() {
        runner.withPropertyValues("polylock.url=memory:retries", "polylock.wait-for=0s")
                .withUserConfiguration(Retries.class)
                .withBean(Courier.class)
                .run(context -> {
                    LockManager manager = context.getBean(LockManager.class);
                    Courier courier = context.getBean(Courier.class);
                    assertThat(courier.deliver()).isEqualTo(3);
                    try (var other = manager.lock("parcel").tryAcquire().orElseThrow()) {
                        assertThatExceptionOfType(LockTimeoutException.class)
                                .isThrownBy(courier::deliver)
                                .withMessageContaining(other.lockName());
                    }
                });
    }
}
