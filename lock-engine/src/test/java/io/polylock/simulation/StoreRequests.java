// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** Creates the requests of one manager. Each runs on the memory store and reports its answer to the {@link Ledger}. */
record StoreRequests(World world, String manager, LockBackend store) {

    <F extends BackendFeature> F feature(Class<F> type) {
        return store.feature(type).orElseThrow();
    }

    Link.Request<Acquisition> acquire(LockRequest request) {
        return of("acquire", request, () -> answered(request, store.tryAcquire(request)));
    }

    Link.Request<Ownership> renew(LockRequest request) {
        return of("renew", request, () -> world.ledger.renewed(request, store.renew(request)));
    }

    Link.Request<Ownership> release(LockRequest request) {
        return of("release", request, () -> {
            world.ledger.released(request.owner());
            return store.release(request);
        });
    }

    Link.Request<Acquisition> handOver(OwnerToken giver, LockRequest heir) {
        return new Link.Request<>(
                "hand over", heir.name().value(), List.of(giver, heir.owner()), heir.answerWithin(), () -> {
                    world.ledger.released(giver);
                    return answered(heir, feature(Handover.class).handOver(giver, heir));
                });
    }

    /** @param requests renewals of locks on one server */
    Link.Request<List<Ownership>> renewAll(List<LockRequest> requests) {
        return new Link.Request<>(
                "renew all with",
                requests.getFirst().name().value(),
                requests.stream().map(LockRequest::owner).toList(),
                Collections.min(requests.stream().map(LockRequest::answerWithin).toList()),
                () -> requests.stream()
                        .map(request -> renew(request).onStore().get())
                        .toList());
    }

    Link.Request<Duration> holdBack(LockRequest request) {
        return withoutOwner("hold back readers of", request.name(), request.answerWithin(), () -> {
            feature(ReadLeases.class).holdBackReaders(request);
            world.ledger.heldBack(request);
            return request.ttl();
        });
    }

    <T> Link.Request<T> withoutOwner(String operation, LockName name, Duration limit, Supplier<T> onStore) {
        return new Link.Request<>(operation, name.value(), List.of(), limit, onStore);
    }

    private static <T> Link.Request<T> of(String operation, LockRequest request, Supplier<T> onStore) {
        return new Link.Request<>(
                request.isRead() ? operation + " read" : operation,
                request.name().value(),
                List.of(request.owner()),
                request.answerWithin(),
                onStore);
    }

    /** Rounds the remaining TTL down to milliseconds, as Redis does, so it is zero in the last one. */
    private Acquisition answered(LockRequest request, Acquisition answer) {
        world.ledger.answered(manager, request, answer);
        if (answer instanceof Acquisition.Contended contended) {
            return new Acquisition.Contended(contended.freeIn().map(ttl -> Duration.ofMillis(ttl.toMillis())));
        }
        return world.setup.has(Fencing.class) ? answer : new Acquisition.Granted(OptionalLong.empty());
    }
}
