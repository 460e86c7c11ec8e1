// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;

/**
 * Sends each request in the mode READ, so that a test can use one request as a reader and as a writer.
 *
 * @param backend has the feature {@link ReadLeases}
 */
public record Readers(LockBackend backend) {

    public Acquisition tryAcquire(LockRequest request) {
        return backend.tryAcquire(request.withMode(LockMode.READ));
    }

    public Ownership renew(LockRequest request) {
        return backend.renew(request.withMode(LockMode.READ));
    }

    public Ownership release(LockRequest request) {
        return backend.release(request.withMode(LockMode.READ));
    }

    public void holdBackReaders(LockRequest request) {
        backend.feature(ReadLeases.class).orElseThrow().holdBackReaders(request);
    }
}
