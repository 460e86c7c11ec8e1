// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.Optional;

/** A backend that remembers the last owner of each lock until this owner releases it, as a stored record does after its expiry. */
class OwnerRecordingBackend extends DelegatingBackend {

    final SimulatedStore store;

    /** The request of the last owner, and the end of its TTL. */
    record LastOwner(LockRequest request, long endNanos) {}

    OwnerRecordingBackend(LockBackend correct, SimulatedStore store) {
        super(correct);
        this.store = store;
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        Acquisition answer = super.tryAcquire(request);
        if (answer instanceof Acquisition.Granted) {
            record(request);
        }
        return answer;
    }

    /** Keeps the record of a successor that acquires the lock before this method returns. */
    @Override
    public Ownership release(LockRequest request) {
        Optional<LastOwner> holder = lastOwner(request.name());
        Ownership found = super.release(request);
        if (found == Ownership.HELD) {
            holder.ifPresent(last -> store.shared.remove(request.name().value(), last));
        }
        return found;
    }

    final void record(LockRequest request) {
        store.shared.put(
                request.name().value(),
                new LastOwner(request, store.clock.nanoTime() + request.ttl().toNanos()));
    }

    final Optional<LastOwner> lastOwner(LockName name) {
        return Optional.ofNullable((LastOwner) store.shared.get(name.value()));
    }

    /** Returns the last owner of an expired lock. */
    final Optional<LockRequest> expiredOwner(LockName name) {
        return lastOwner(name)
                .filter(last -> last.endNanos <= store.clock.nanoTime())
                .map(LastOwner::request);
    }

    final boolean isOtherOwner(LockRequest request) {
        return lastOwner(request.name())
                .filter(last -> !last.request.owner().equals(request.owner()))
                .isPresent();
    }

    /** Replaces the owner token by that of the holder if the first half is the same. */
    final LockRequest asHolderIfSimilar(LockRequest request) {
        String half = request.owner().value().substring(0, 16);
        return lastOwner(request.name())
                .map(last -> last.request.owner())
                .filter(owner -> owner.value().startsWith(half))
                .map(owner -> withOwner(request, owner))
                .orElse(request);
    }

    /** Restarts the lock of the holder with another TTL. */
    final void restartTtl(LockName name, Duration ttl) {
        lastOwner(name).map(LastOwner::request).ifPresent(holder -> {
            correct.release(holder);
            correct.tryAcquire(withTtl(holder, ttl));
        });
    }
}
