// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Holder;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.util.Optional;

/** A backend with one delegating operation for each mode. A mutant overrides the operation with the defect. */
class DelegatingReadLeases extends DelegatingBackend {

    DelegatingReadLeases(LockBackend correct) {
        super(correct);
    }

    private ReadLeases reads() {
        return correct.feature(ReadLeases.class).orElseThrow();
    }

    @Override
    public final Acquisition tryAcquire(LockRequest request) {
        return request.isRead() ? tryAcquireRead(request) : tryAcquireWrite(request);
    }

    @Override
    public final Ownership renew(LockRequest request) {
        return request.isRead() ? renewRead(request) : super.renew(request);
    }

    @Override
    public final Ownership release(LockRequest request) {
        return request.isRead() ? releaseRead(request) : releaseWrite(request);
    }

    Acquisition tryAcquireWrite(LockRequest request) {
        return super.tryAcquire(request.withMode(LockMode.WRITE));
    }

    Ownership releaseWrite(LockRequest request) {
        return super.release(request.withMode(LockMode.WRITE));
    }

    Acquisition tryAcquireRead(LockRequest request) {
        return super.tryAcquire(request.withMode(LockMode.READ));
    }

    Ownership renewRead(LockRequest request) {
        return super.renew(request.withMode(LockMode.READ));
    }

    Ownership releaseRead(LockRequest request) {
        return super.release(request.withMode(LockMode.READ));
    }

    void holdBackReaders(LockRequest request) {
        reads().holdBackReaders(request);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return super.feature(type)
                .map(feature ->
                        type == ReadLeases.class ? type.cast(ReadLeases.of(this, this::holdBackReaders)) : feature);
    }

    final boolean hasMembers(int count, LockRequest request) {
        return operator()
                .inspect(request.name(), request.answerWithin())
                .flatMap(Holder::label)
                .equals(Optional.of(ReadLeases.label(count)));
    }
}
