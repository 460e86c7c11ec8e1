// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockMode;
import java.util.Objects;
import java.util.function.Consumer;

/** The result of {@link ReadLeases#of}. Thread-safe. */
final class ReadersByMode implements ReadLeases {

    private final LockBackend backend;
    private final Consumer<LockRequest> holdBackReaders;

    ReadersByMode(LockBackend backend, Consumer<LockRequest> holdBackReaders) {
        this.backend = Objects.requireNonNull(backend, "backend");
        this.holdBackReaders = Objects.requireNonNull(holdBackReaders, "holdBackReaders");
    }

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
        holdBackReaders.accept(request);
    }
}
