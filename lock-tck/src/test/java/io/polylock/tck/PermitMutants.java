// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.EngineMutants.betweenEngineAndBackend;
import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Engines with a defect in their permits. */
final class PermitMutants {

    private PermitMutants() {}

    static List<Mutant> all() {
        return List.of(
                betweenEngineAndBackend(
                        "PM1",
                        "counts the permits after the first for each manager separately",
                        "PER-1",
                        backend -> new RenamingBackend(
                                backend,
                                name -> isFurtherPermit(name)
                                        ? name.value() + System.identityHashCode(backend)
                                        : name.value())),
                betweenEngineAndBackend(
                        "PM2", "renews only the first permit", "PER-2", backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                return isFurtherPermit(request.name()) ? Ownership.HELD : super.renew(request);
                            }
                        }),
                betweenEngineAndBackend(
                        "PM3", "gives permits no TTL", "PER-2", backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return super.tryAcquire(request.withTtl(Duration.ofDays(365)));
                            }
                        }),
                ofEngine(
                        "PM4",
                        "frees a permit with each release, whoever holds it",
                        "PER-3",
                        (backend, options, store) -> {
                            DelegatingBackend operator = new DelegatingBackend(store.client());
                            return LockManager.of(
                                    new DelegatingBackend(backend) {
                                        @Override
                                        public Ownership release(LockRequest request) {
                                            super.release(request);
                                            return operator.deleteByName(request);
                                        }
                                    },
                                    options);
                        }),
                betweenEngineAndBackend(
                        "PM5",
                        "keeps a permit whose grant got no answer",
                        "PER-4",
                        backend -> new DelegatingBackend(backend) {
                            private final Set<OwnerToken> answered = ConcurrentHashMap.newKeySet();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                answered.add(request.owner());
                                return answer;
                            }

                            @Override
                            public Ownership release(LockRequest request) {
                                return answered.contains(request.owner()) ? super.release(request) : Ownership.ABSENT;
                            }
                        }),
                betweenEngineAndBackend(
                        "PM6",
                        "notices only the releases of the first permit",
                        "PER-5",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                                return type == ReleaseSignals.class
                                        ? super.feature(ReleaseSignals.class)
                                                .map(signals -> type.cast(onlyOfFirstPermit(signals)))
                                        : super.feature(type);
                            }
                        }),
                ofEngine(
                        "PM7",
                        "stores a lock without permits under another name than permit 1",
                        "PER-6",
                        (backend, options, store) -> LockManager.of(
                                store.shared.putIfAbsent("first manager", true) == null
                                        ? new RenamingBackend(backend, name -> name + "#plain")
                                        : backend,
                                options)));
    }

    private static boolean isFurtherPermit(LockName name) {
        return name.value().contains("#permit-");
    }

    private static ReleaseSignals onlyOfFirstPermit(ReleaseSignals signals) {
        return (name, listener, answerWithin) ->
                signals.watch(isFurtherPermit(name) ? new LockName(name + "#other") : name, listener, answerWithin);
    }
}
