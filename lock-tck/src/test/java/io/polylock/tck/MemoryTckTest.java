// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.util.Optional;
import org.junit.jupiter.api.Tag;

/** Runs all rules on the memory store, which must pass them. The tag keeps all kinds of rules in the default build. */
@Tag("virtual-time")
class MemoryTckTest extends LockBackendTck {

    final SimulatedStore store = new SimulatedStore(this::defect);

    /** Adds a defect to a client. Subclasses override this method. */
    LockBackend defect(LockBackend correct) {
        return correct;
    }

    @Override
    protected LockBackend createBackend() {
        return store.client();
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return store.unreachableClient();
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.of(store.clientWithWrongPassword());
    }

    @Override
    protected FaultInjector faults() {
        return store;
    }

    @Override
    protected LockClock clock() {
        return store.clock;
    }
}
