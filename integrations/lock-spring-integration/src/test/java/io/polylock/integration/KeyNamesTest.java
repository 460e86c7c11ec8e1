// SPDX-License-Identifier: Apache-2.0
package io.polylock.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.polylock.LockManager;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class KeyNamesTest {

    @AutoClose
    private final LockManager manager = LockManager.open("memory:KeyNamesTest");

    private final PolylockLockRegistry registry = new PolylockLockRegistry(manager);

    record Order(Object customer) {}

    /** Has no {@code toString}, so its text contains its hash, and that includes the identity hash of the enum. */
    private static final class Weekly {
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Weekly;
        }

        @Override
        public int hashCode() {
            return DayOfWeek.MONDAY.hashCode();
        }
    }

    record Written(Set<Integer> skus, Function<Written, String> format) {
        @Override
        public String toString() {
            return format.apply(this);
        }
    }

    private static Written written(Function<Written, String> format, Integer... skus) {
        return new Written(new LinkedHashSet<>(List.of(skus)), format);
    }

    static Stream<Arguments> anUnstableKeyIsRefused() {
        Runnable lambda = () -> {};
        return Stream.of(
                arguments(new Object(), "identity hash"),
                arguments(new byte[1], "identity hash"),
                arguments(lambda, "identity hash"),
                arguments(new Weekly(), "has no toString method"),
                arguments(new Order(lambda), "identity hash"),
                arguments(List.of(new Order(new int[1])), "identity hash"),
                arguments(new Order("java.lang.Object@1b6d3586"), "identity hash"),
                arguments("orders/[B@6d06d69c", "identity hash"),
                arguments(Order.class.getName() + "@1b6d3586-42", "identity hash"),
                arguments(written(key -> "key@" + Integer.toHexString(System.identityHashCode(key))), "identity hash"),
                arguments(Set.of(1), "order can differ"),
                arguments(Map.of(1, 2), "order can differ"),
                arguments(new Order(Set.of(1, 2)), "order can differ"),
                arguments(new TreeMap<>(Map.of(1, Set.of(2))), "order can differ"),
                arguments(written(key -> "skus " + key.skus(), 2, 1), "order can differ"),
                arguments(new Order(Date.from(Instant.EPOCH)), "time zone"));
    }

    @ParameterizedTest
    @MethodSource
    void anUnstableKeyIsRefused(Object key, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> registry.obtain(key))
                .withMessageContaining(reason);
        assertThatIllegalArgumentException().isThrownBy(() -> registry.renewLock(key));
        assertThatIllegalArgumentException().isThrownBy(() -> registry.renewLock(key, Duration.ofMinutes(1)));
    }

    static Stream<Object> theTextOfAStableKeyIsTheName() {
        return Stream.of(
                42,
                UUID.randomUUID(),
                DayOfWeek.MONDAY,
                "first.Last@abc.example",
                "first.Last@facade.example",
                new Order(7),
                List.of(1, 2),
                new Order(new TreeSet<>(Set.of(1, 2))),
                EnumSet.of(DayOfWeek.MONDAY),
                written(_ -> "order[7]", 2, 1),
                written(key -> "skus=" + new TreeSet<>(key.skus()), 9, 10),
                written(key -> "skus=" + new TreeSet<>(key.skus()), 10, 9),
                Order.class.getName() + "@1234",
                "tags[I@100]",
                "report@20240101");
    }

    @ParameterizedTest
    @MethodSource
    void theTextOfAStableKeyIsTheName(Object key) throws InterruptedException {
        assertThat(registry.executeLocked(key, () -> manager.holder(key.toString())))
                .isPresent();
    }
}
