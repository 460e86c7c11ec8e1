// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.LockName;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecentlyReleasedLocksTest {

    /** The hash code of the second name is 0. */
    @ParameterizedTest
    @ValueSource(strings = {"orders/42", "f5a5a608"})
    void containsAReleasedLockUntilItIsRemoved(String name) {
        RecentlyReleasedLocks locks = new RecentlyReleasedLocks();
        LockName lock = new LockName(name);
        assertThat(locks.remove(lock)).isFalse();
        locks.add(lock);
        assertThat(locks.remove(lock)).isTrue();
        assertThat(locks.remove(lock)).isFalse();
    }
}
