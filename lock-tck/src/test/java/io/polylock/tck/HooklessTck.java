// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.LockBackend;
import java.util.Optional;

/** A test harness without hooks. Only {@link HooksTest} runs it, so its name does not end with Test. */
class HooklessTck extends MemoryTckTest {

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.empty();
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.empty();
    }

    @Override
    protected FaultInjector faults() {
        return FaultInjector.NONE;
    }
}
