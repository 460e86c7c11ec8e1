// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Fencing;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.Optional;

/**
 * A deliberately broken backend that does not compare owner tokens. A release frees the lock also if another owner holds it, and a
 * renewal always succeeds. Thread-safe.
 */
public final class OwnerIgnoringBackend implements LockBackend {

    private final LockBackend backend;
    private final Inspection inspection;

    private OwnerIgnoringBackend(LockBackend backend, Inspection inspection) {
        this.backend = backend;
        this.inspection = inspection;
    }

    /** Wraps a backend. Returns an empty result if the backend cannot revoke locks. */
    public static Optional<LockBackend> of(LockBackend backend) {
        return backend.feature(Inspection.class).map(inspection -> new OwnerIgnoringBackend(backend, inspection));
    }

    /**
     * Opens a manager with broken locks.
     *
     * @throws IllegalArgumentException if the URL is wrong, or its backend cannot revoke locks
     */
    static LockManager openManager(String url, ManagerOptions options) {
        BackendUrl parsed = BackendUrl.parse(url);
        LockBackend backend = LockBackend.open(parsed);
        return LockManager.of(
                of(backend)
                        .orElseThrow(() -> new IllegalArgumentException(
                                "--break revokes locks, which the " + parsed.scheme() + " backend cannot do")),
                options);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return backend.tryAcquire(request);
    }

    @Override
    public Ownership renew(LockRequest request) {
        backend.renew(request);
        return Ownership.HELD;
    }

    @Override
    public Ownership release(LockRequest request) {
        inspection.revoke(request.name(), request.answerWithin());
        return Ownership.HELD;
    }

    /** Hides the other features, because hand-over and batches compare owner tokens. */
    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return type == Fencing.class || type == Inspection.class ? backend.feature(type) : Optional.empty();
    }

    @Override
    public void close() {
        backend.close();
    }
}
