// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A correct backend that implements the methods of {@link ReadLeases} itself. Its other operations take each request for a writer's. */
final class ModeBlindBackend extends DelegatingAsyncBackend implements ReadLeases {

    private final ReadLeases reads;

    ModeBlindBackend(LockBackend correct, SimulatedStore store) {
        super(correct, store);
        this.reads = correct.feature(ReadLeases.class).orElseThrow();
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return super.tryAcquire(request.withMode(LockMode.WRITE));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return super.renew(request.withMode(LockMode.WRITE));
    }

    @Override
    public Ownership release(LockRequest request) {
        return super.release(request.withMode(LockMode.WRITE));
    }

    @Override
    CompletableFuture<Acquisition> acquireLater(LockRequest request) {
        return super.acquireLater(request.withMode(LockMode.WRITE));
    }

    @Override
    CompletableFuture<Ownership> releaseLater(LockRequest request) {
        return super.releaseLater(request.withMode(LockMode.WRITE));
    }

    @Override
    public Acquisition tryAcquireRead(LockRequest request) {
        return reads.tryAcquireRead(request);
    }

    @Override
    public Ownership renewRead(LockRequest request) {
        return reads.renewRead(request);
    }

    @Override
    public Ownership releaseRead(LockRequest request) {
        return reads.releaseRead(request);
    }

    @Override
    public void holdBackReaders(LockRequest request) {
        reads.holdBackReaders(request);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return type == ReadLeases.class ? Optional.of(type.cast(this)) : super.feature(type);
    }
}
