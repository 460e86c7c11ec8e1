// SPDX-License-Identifier: Apache-2.0
package io.polylock.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.polylock.LockManager;
import io.polylock.servers.LogCapture;
import java.time.DayOfWeek;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.logging.Level;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class KeyNamesTest {

    @AutoClose
    private final LockManager manager = LockManager.open("memory:KeyNamesTest");

    private final PolylockLockRegistry registry = new PolylockLockRegistry(manager);

    record Order(Object customer) {}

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
        return Stream.of(new Object(), new byte[1], lambda).map(Order::new);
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
                Order.class.getName() + "@1234",
                "tags[I@100]",
                "report@20240101");
    }

    @ParameterizedTest
    @MethodSource("stable")
    void theTextOfAStableKeyIsTheName(Object key) throws InterruptedException {
        assertThat(warningsOfUsing(key)).isEmpty();
    }

    static Stream<Object> doubtful() {
        return Stream.of(
                new OnlyOrder(),
                new Order("java.lang.Object@1b6d3586"),
                "orders/[B@6d06d69c",
                "shop.Order@1b6d3586-42");
    }

    @ParameterizedTest
    @MethodSource("doubtful")
    void aKeyThatMayContainAHashIsTheNameAndCausesOneWarning(Object key) throws InterruptedException {
        assertThat(warningsOfUsing(key)).singleElement().asString().contains("seems to contain a hash");
    }

    private List<String> warningsOfUsing(Object key) throws InterruptedException {
        try (LogCapture log = LogCapture.of(Level.WARNING)) {
            registry.obtain(key);
            assertThat(registry.executeLocked(key, () -> manager.holder(key.toString())))
                    .isPresent();
            return log.messages();
        }
    }
}
