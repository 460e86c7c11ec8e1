// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** A backend that stores locks under other names. */
final class RenamingBackend extends DelegatingBackend {

    private final Function<LockName, String> rename;

    RenamingBackend(LockBackend correct, Function<LockName, String> rename) {
        super(without(correct, List.of(Handover.class, ReleaseSignals.class, Inspection.class)));
        this.rename = rename;
    }

    private LockRequest renamed(LockRequest request) {
        return new LockRequest(
                new LockName(rename.apply(request.name())),
                request.owner(),
                request.label(),
                request.ttl(),
                request.answerWithin());
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        if (type != ReadLeases.class) {
            return super.feature(type);
        }
        return correct.feature(ReadLeases.class)
                .map(reads -> type.cast(ReadLeases.of(this, request -> reads.holdBackReaders(renamed(request)))));
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return super.tryAcquire(renamed(request));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return super.renew(renamed(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        return super.release(renamed(request));
    }
}
