// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofBackend;
import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/** Backends and engines with a defect that shows only under load, and only for one kind of lease or call. */
final class CapacityMutants {

    private CapacityMutants() {}

    static List<Mutant> all() {
        return List.of(
                ofEngine(
                        "CP11",
                        "renews readers one by one",
                        "CAP-1",
                        (backend, options, store) -> LockManager.of(splitting(backend, LockRequest::isRead), options)),
                ofEngine(
                        "CP12",
                        "renews permits one by one",
                        "CAP-1",
                        (backend, options, store) ->
                                LockManager.of(splitting(backend, CapacityMutants::isPermit), options)),
                FeatureMutants.withFeature(
                        "CP13",
                        "finds only one reader of each lock in a batch",
                        "CAP-1",
                        BatchRenewal.class,
                        backend -> BatchMutants.answering(requests -> {
                            Set<LockName> found = new HashSet<>();
                            return requests.stream()
                                    .map(request -> found.add(request.name())
                                            ? backend.correct.renew(request)
                                            : Ownership.OTHER_OWNER)
                                    .toList();
                        })),
                ofBackend(
                        "CP21",
                        "lets an asynchronous reader wait behind those of a busy lock",
                        "CAP-2",
                        (correct, store) -> new Crowded(correct, store) {
                            @Override
                            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                                return request.isRead() && isBesideABusyLock(request)
                                        ? AsyncRequestMutants.after(store, Duration.ofMillis(1_500))
                                                .thenCompose(due -> super.acquireLater(request))
                                        : super.acquireLater(request);
                            }
                        }),
                ofBackend(
                        "CP22",
                        "has no connection for a blocking reader beside a busy lock",
                        "CAP-2",
                        (correct, store) -> new Crowded(correct, store) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                if (request.isRead() && isBesideABusyLock(request)) {
                                    throw noConnection();
                                }
                                return super.tryAcquire(request);
                            }
                        }),
                ofBackend(
                        "CP23",
                        "has no connection for the renewal of an exclusive lease beside another lock",
                        "CAP-2",
                        (correct, store) -> new Crowded(correct, store) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                if (!request.isRead() && mostRequestsForAnotherLock(request) > 0) {
                                    throw noConnection();
                                }
                                return super.renew(request);
                            }
                        }),
                ofEngine(
                        "CP31",
                        "lets eight asynchronous readers ask at a time",
                        "CAP-3",
                        (backend, options, store) -> LockManager.of(new InHandfuls(backend, store), options)));
    }

    private static boolean isPermit(LockRequest request) {
        return request.name().value().contains("#permit-");
    }

    private static LockBackendException noConnection() {
        return new LockBackendException(Outcome.NOT_APPLIED, "no free connection");
    }

    /** Sends one request for each renewal of a batch that has a certain kind of lease. */
    private static LockBackend splitting(LockBackend backend, Predicate<LockRequest> kind) {
        BatchRenewal batches = backend.feature(BatchRenewal.class).orElseThrow();
        BatchRenewal split = requests -> requests.stream().noneMatch(kind)
                ? batches.renewAll(requests)
                : requests.stream()
                        .<RenewResult>map(request -> new RenewResult.Answered(backend.renew(request)))
                        .toList();
        return new DelegatingBackend(backend) {
            @Override
            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                return type == BatchRenewal.class ? Optional.of(type.cast(split)) : super.feature(type);
            }
        };
    }

    /** Sends each asynchronous acquire request after the answer to the eighth one before it. */
    private static final class InHandfuls extends DelegatingAsyncBackend {

        private final Queue<CompletableFuture<?>> last =
                new ArrayDeque<>(Collections.nCopies(8, CompletableFuture.completedFuture(true)));

        InHandfuls(LockBackend correct, SimulatedStore store) {
            super(correct, store);
        }

        @Override
        synchronized CompletableFuture<Acquisition> acquireLater(LockRequest request) {
            CompletableFuture<Acquisition> answer = last.remove().thenCompose(earlier -> super.acquireLater(request));
            last.add(answer);
            return answer;
        }
    }

    /** Counts the acquire requests for each lock. */
    private static class Crowded extends DelegatingAsyncBackend {

        private static final int BUSY = 20;

        private final Map<LockName, Integer> requests = new ConcurrentHashMap<>();

        Crowded(LockBackend correct, SimulatedStore store) {
            super(correct, store);
        }

        final boolean isBesideABusyLock(LockRequest request) {
            return mostRequestsForAnotherLock(request) > BUSY;
        }

        final int mostRequestsForAnotherLock(LockRequest request) {
            return requests.entrySet().stream()
                    .filter(lock -> !lock.getKey().equals(request.name()))
                    .mapToInt(Map.Entry::getValue)
                    .max()
                    .orElse(0);
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            requests.merge(request.name(), 1, Integer::sum);
            return super.tryAcquire(request);
        }

        @Override
        CompletableFuture<Acquisition> acquireLater(LockRequest request) {
            requests.merge(request.name(), 1, Integer::sum);
            return super.acquireLater(request);
        }
    }
}
