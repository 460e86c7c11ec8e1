// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.engine.internal.GarbageCollection;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockName;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RecentValuesTest {

    private final RecentValues<Integer> values = new RecentValues<>();

    @Test
    void anIdleTableKeepsNoName() {
        GarbageCollection.assertCollected(setForNewName());
    }

    @Test
    void namesWithTheSameHashCodeShareNoValue() {
        values.set(new LockName("order-Aa"), Optional.of(1));

        assertThat(values.get(new LockName("order-BB"))).isEmpty();
    }

    private WeakReference<String> setForNewName() {
        String name = UUID.randomUUID().toString();
        values.set(new LockName(name), Optional.of(1));
        return new WeakReference<>(name);
    }

    @Test
    void aValueConcernsOnlyItsLockAndEndsWithThePeriod() {
        VirtualClock clock = new VirtualClock();
        RecentValues<Boolean> recent = new RecentValues<>(clock, Duration.ofNanos(100));
        recent.set(new LockName("order-Aa"), Optional.of(true));
        clock.advance(Duration.ofNanos(99));

        assertThat(recent.get(new LockName("order-BB"))).isEmpty();
        assertThat(recent.get(new LockName("order-Aa"))).isPresent();
        clock.advance(Duration.ofNanos(1));
        assertThat(recent.get(new LockName("order-Aa"))).isEmpty();
    }
}
