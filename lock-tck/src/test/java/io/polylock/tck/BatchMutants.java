// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.FeatureMutants.withFeature;
import static io.polylock.tck.Mutant.ofBackend;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Backends with a defect in the renewal of many leases by one request. */
final class BatchMutants {

    private BatchMutants() {}

    static List<Mutant> all() {
        return List.of(
                batch(
                        "B01",
                        "returns the results of a batch in the order of the names",
                        renewal -> requests -> requests.stream()
                                .sorted(Comparator.comparing(
                                        request -> request.name().value()))
                                .map(renewal)
                                .toList()),
                batch(
                        "B02",
                        "uses the TTL of the first request for the whole batch",
                        renewal -> requests -> requests.stream()
                                .map(request -> renewal.apply(
                                        request.withTtl(requests.get(0).ttl())))
                                .toList()),
                batch("B03", "assigns the results of a batch by name", renewal -> requests -> {
                    Map<LockName, Ownership> found = new HashMap<>();
                    requests.forEach(request -> found.merge(
                            request.name(), renewal.apply(request), (one, two) -> one == Ownership.HELD ? one : two));
                    return requests.stream()
                            .map(request -> found.get(request.name()))
                            .toList();
                }),
                batch("B04", "renews only the first 100 leases of a batch", renewal -> requests -> {
                    List<Ownership> found = new ArrayList<>(
                            requests.stream().limit(100).map(renewal).toList());
                    while (found.size() < requests.size()) {
                        found.add(Ownership.HELD);
                    }
                    return found;
                }),
                withFeature("B05", "lets a batch make the expiry earlier", "REN-6", BatchRenewal.class, backend -> {
                    return answering(requests -> requests.stream()
                            .map(request -> {
                                Ownership found = backend.correct.release(request);
                                if (found == Ownership.HELD) {
                                    backend.correct.tryAcquire(request);
                                }
                                return found;
                            })
                            .toList());
                }),
                ofBackend(
                        "B07",
                        "renews a batch by name without comparing the owner tokens",
                        "REN-6",
                        (correct, store) -> new OwnerRecordingBackend(correct, store) {
                            @Override
                            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                                return type == BatchRenewal.class
                                        ? Optional.of(type.cast(answering(requests -> requests.stream()
                                                .map(this::prolong)
                                                .toList())))
                                        : super.feature(type);
                            }

                            private Ownership prolong(LockRequest request) {
                                lastOwner(request.name())
                                        .ifPresent(note -> super.renew(withOwner(
                                                request, note.request().owner())));
                                return super.renew(request);
                            }
                        }),
                ofBackend(
                        "B06",
                        "restores expired locks in a batch",
                        "REN-6",
                        (correct, store) -> new OwnerRecordingBackend(correct, store) {
                            private final BatchRenewal batches = answering(requests ->
                                    requests.stream().map(this::revive).toList());

                            private Ownership revive(LockRequest request) {
                                boolean owned = expiredOwner(request.name())
                                        .filter(last -> last.owner().equals(request.owner()))
                                        .isPresent();
                                return owned && tryAcquire(request) instanceof Acquisition.Granted
                                        ? Ownership.HELD
                                        : super.renew(request);
                            }

                            @Override
                            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                                return type == BatchRenewal.class
                                        ? Optional.of(type.cast(batches))
                                        : super.feature(type);
                            }
                        }));
    }

    /** The renewal of many leases. */
    interface Batch {
        List<Ownership> renew(List<LockRequest> requests);
    }

    private static Mutant batch(String id, String defect, Function<Function<LockRequest, Ownership>, Batch> wrong) {
        return withFeature(
                id, defect, "REN-6", BatchRenewal.class, backend -> answering(wrong.apply(backend.correct::renew)));
    }

    static BatchRenewal answering(Batch batch) {
        return new BatchRenewal() {
            @Override
            public List<RenewResult> renewAll(List<LockRequest> requests) {
                return batch.renew(requests).stream()
                        .<RenewResult>map(RenewResult.Answered::new)
                        .toList();
            }
        };
    }
}
