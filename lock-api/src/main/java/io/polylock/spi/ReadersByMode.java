// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockMode;
import java.util.function.Consumer;

/** The result of {@link ReadLeases#of}. Thread-safe. */
record ReadersByMode(LockBackend backend, Consumer<LockRequest> holdBack) implements ReadLeases {

    @Override
    @SuppressWarnings("ReferenceEquality") // A wrapper may be equal to its backend.
    public boolean usesOperationsOf(LockBackend other) {
        return other == backend;
    }

    @Override
    public Acquisition tryAcquireRead(LockRequest request) {
        return backend.tryAcquire(request.withMode(LockMode.READ));
    }

    @Override
    public Ownership renewRead(LockRequest request) {
        return backend.renew(request.withMode(LockMode.READ));
    }

    @Override
    public Ownership releaseRead(LockRequest request) {
        return backend.release(request.withMode(LockMode.READ));
    }

    @Override
    public void holdBackReaders(LockRequest request) {
        holdBack.accept(request);
    }
}
