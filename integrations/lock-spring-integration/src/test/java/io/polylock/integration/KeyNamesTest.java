// SPDX-License-Identifier: Apache-2.0
package io.polylock.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.polylock.LockManager;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class KeyNamesTest {

    @AutoClose
    private final LockManager manager = LockManager.open("memory:KeyNamesTest");

    private final PolylockLockRegistry registry = new PolylockLockRegistry(manager);

    private record Order(Object customer) {}

    /** Has no {@code toString}, but the same text in all processes. */
    private static final class OnlyOrder {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof OnlyOrder;
        }

        @Override
        public int hashCode() {
            return 0x1234;
        }
    }

    static Stream<Order> unstable() {
        Runnable lambda = () -> {};
        return Stream.of(new Object(), new byte[1], lambda, new Order(new Object()), "orders/" + new Object())
                .map(Order::new);
    }

    @ParameterizedTest
    @MethodSource("unstable")
    void aKeyWithAnIdentityHashIsRefused(Order order) {
        Object key = order.customer();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> registry.obtain(key))
                .withMessageContaining("identity hash");
        assertThatIllegalArgumentException().isThrownBy(() -> registry.renewLock(key));
        assertThatIllegalArgumentException().isThrownBy(() -> registry.renewLock(key, Duration.ofMinutes(1)));
    }

    static Stream<Object> stable() {
        return Stream.of(
                42,
                UUID.randomUUID(),
                DayOfWeek.MONDAY,
                "first.Last@abc.example",
                new Order(7),
                List.of(1, 2),
                new OnlyOrder());
    }

    @ParameterizedTest
    @MethodSource("stable")
    void theTextOfAStableKeyIsTheName(Object key) throws InterruptedException {
        assertThat(registry.executeLocked(key, () -> manager.holder(key.toString())))
                .isPresent();
    }
}
