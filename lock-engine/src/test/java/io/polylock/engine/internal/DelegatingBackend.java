// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.util.Optional;

/** A backend that passes all calls on to another backend. Tests override the methods that they want to change. */
public class DelegatingBackend implements LockBackend {

    protected final LockBackend delegate;

    public DelegatingBackend(LockBackend delegate) {
        this.delegate = delegate;
    }

    /** Returns a backend in which one feature is replaced. */
    public static <G extends BackendFeature> LockBackend withFeature(
            LockBackend backend, Class<G> replaced, G feature) {
        return new DelegatingBackend(backend) {
            @Override
            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                return type == replaced ? Optional.of(type.cast(feature)) : super.feature(type);
            }
        };
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return delegate.tryAcquire(request);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return delegate.renew(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        return delegate.release(request);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return delegate.feature(type);
    }

    @Override
    public void close() {
        delegate.close();
    }
}
