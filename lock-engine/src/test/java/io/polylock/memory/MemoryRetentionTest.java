// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryRetentionTest {

    @Test
    void aReleasedLockIsForgottenAfterTheRetention() {
        MemoryStore store = MemoryStore.on(new VirtualClock());
        store.setRetention(Duration.ofSeconds(10));
        cycle(store, "job");

        store.moveClock(Duration.ofSeconds(9));
        cycle(store, "other");
        assertThat(store.records().image().counters()).containsOnlyKeys("job", "other");

        store.moveClock(Duration.ofSeconds(2));
        cycle(store, "other");
        assertThat(store.records().image().counters()).containsOnlyKeys("other");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "999", "2592000001", "-1000", "1h", "99999999999999999999"})
    void anInvalidOptionIsRefused(String value) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> LockBackend.open(BackendUrl.parse("memory:a?retention=" + value)))
                .withMessage("option 'retention', in ms, must be 1000 to 2592000000 (30 days)");
    }

    @ParameterizedTest
    @ValueSource(strings = {"PT0.999S", "P30DT1S"})
    void aDurationOutOfRangeIsRefused(Duration retention) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> MemoryStore.on(new VirtualClock()).setRetention(retention))
                .withMessageContaining("1 second to 30 days");
    }
    /** Acquires and releases a lock often enough for one cleanup. */
    private static void cycle(MemoryStore store, String name) {
        LockRequest request = new LockRequest(
                new LockName(name), OwnerToken.random(), "test", Duration.ofMinutes(5), Duration.ofSeconds(1));
        for (int i = 0; i < 256; i++) {
            assertThat(store.records().acquire(request)).isInstanceOf(Acquisition.Granted.class);
            assertThat(store.records().release(request)).isEqualTo(Ownership.HELD);
        }
    }
}
