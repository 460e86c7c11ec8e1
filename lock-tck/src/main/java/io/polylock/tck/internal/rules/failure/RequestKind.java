// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.failure;

import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;

/** The operations whose messages the rules delay. */
enum RequestKind {
    RELEASE("a release"),
    RENEWAL("a renewal"),
    REPEATED_ACQUIRE("a repeated acquire request"),
    ACQUIRE("an acquire request");

    private final String description;

    RequestKind(String description) {
        this.description = description;
    }

    /** Returns the answer of the backend. */
    Object send(LockBackend backend, LockRequest request) {
        return switch (this) {
            case RELEASE -> backend.release(request);
            case RENEWAL -> backend.renew(request);
            case REPEATED_ACQUIRE, ACQUIRE -> backend.tryAcquire(request);
        };
    }

    @Override
    public String toString() {
        return description;
    }
}
