// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.internal.GarbageCollection;
import io.polylock.spi.LockName;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class SilentManagersTest {

    private final SilentManagers silent = new SilentManagers(Duration.ofNanos(100));

    @Test
    void anEntryConcernsOnlyItsLockAndEndsWithThePeriod() {
        silent.add(new LockName("order-Aa"), 0);

        assertThat(silent.contains(new LockName("order-BB"), 99)).isFalse();
        assertThat(silent.contains(new LockName("order-Aa"), 99)).isTrue();
        assertThat(silent.contains(new LockName("order-Aa"), 100)).isFalse();
    }

    @Test
    void anIdleTableKeepsNoName() {
        GarbageCollection.assertCollected(addNewName());
    }

    private WeakReference<String> addNewName() {
        String name = UUID.randomUUID().toString();
        silent.add(new LockName(name), 0);
        return new WeakReference<>(name);
    }
}
