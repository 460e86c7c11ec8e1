// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofBackend;

import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;

/** Backends whose blocking operations for readers are correct, and whose batches or asynchronous requests have a defect. */
final class ReadModeMutants {

    private static final Acquisition FULL = new Acquisition.Contended(Optional.of(ReadLeases.RETRY_WHEN_FULL));

    private ReadModeMutants() {}

    static List<Mutant> all() {
        return Stream.of(batches(), acquires(), releases())
                .flatMap(List::stream)
                .toList();
    }

    /** Creates a mutant from the function that renews the leases of one batch. */
    private static Mutant batch(
            String id,
            String defect,
            BiFunction<LockBackend, List<LockRequest>, Function<LockRequest, Ownership>> renewal) {
        return FeatureMutants.withFeature(
                id,
                defect,
                "RWL-10",
                BatchRenewal.class,
                backend -> BatchMutants.answering(requests -> requests.stream()
                        .map(renewal.apply(backend.correct, requests))
                        .toList()));
    }

    private static List<Mutant> batches() {
        return List.of(
                batch(
                        "RM01",
                        "ignores the mode in a batch",
                        (correct, all) -> request -> correct.renew(request.withMode(LockMode.WRITE))),
                batch(
                        "RM02",
                        "uses the mode of the first request for the whole batch",
                        (correct, all) -> request ->
                                correct.renew(request.withMode(all.get(0).mode()))),
                batch("RM03", "extends only one reader of each lock in a batch", (correct, all) -> {
                    Set<LockName> changed = new HashSet<>();
                    return request -> correct.renew(
                            changed.add(request.name()) ? request : DelegatingBackend.withTtl(request, Duration.ZERO));
                }),
                batch(
                        "RM04",
                        "renews an owner token in whichever mode it holds the lock",
                        (correct, all) -> request -> inEitherMode(correct::renew, request)),
                batch("RM05", "lets a batch add a reader to a group", (correct, all) -> request -> {
                    Ownership found = correct.renew(request);
                    if (found == Ownership.OTHER_OWNER) {
                        correct.tryAcquire(request);
                    }
                    return found;
                }),
                batch("RM06", "lets a batch shorten the TTL of a reader", (correct, all) -> request -> {
                    Ownership found = correct.release(request);
                    if (found == Ownership.HELD) {
                        correct.tryAcquire(request);
                    }
                    return found;
                }));
    }

    private static Ownership inEitherMode(Function<LockRequest, Ownership> operation, LockRequest request) {
        Ownership found = operation.apply(request.withMode(LockMode.WRITE));
        return found == Ownership.HELD ? found : operation.apply(request.withMode(LockMode.READ));
    }

    private static Mutant acquire(
            String id, String defect, BiFunction<DelegatingBackend, LockRequest, Acquisition> wrong) {
        return ofBackend(id, defect, "RWL-11", (correct, store) -> new DelegatingAsyncBackend(correct, store) {
            @Override
            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                return CompletableFuture.completedFuture(wrong.apply(this, request));
            }
        });
    }

    private static List<Mutant> acquires() {
        AtomicLong tokens = new AtomicLong();
        return List.of(
                acquire(
                        "RM11",
                        "ignores the mode in an asynchronous acquire request",
                        (backend, request) -> backend.tryAcquire(request.withMode(LockMode.WRITE))),
                acquire("RM12", "checks the limit of readers once for all requests in flight", (backend, request) -> {
                    Acquisition answer = backend.tryAcquire(request);
                    return answer.equals(FULL) ? new Acquisition.Granted(OptionalLong.of(1)) : answer;
                }),
                acquire("RM13", "gives each reader in flight its own fencing token", (backend, request) -> {
                    Acquisition answer = backend.tryAcquire(request);
                    return answer instanceof Acquisition.Granted
                            ? new Acquisition.Granted(OptionalLong.of(tokens.incrementAndGet()))
                            : answer;
                }),
                acquire(
                        "RM14",
                        "grants an asynchronous reader with the owner token of the writer",
                        (backend, request) -> backend.tryAcquire(
                                backend.isOwner(request) ? request.withMode(LockMode.WRITE) : request)));
    }

    private static Mutant release(
            String id, String defect, BiFunction<DelegatingBackend, LockRequest, Ownership> wrong) {
        return ofBackend(id, defect, "RWL-11", (correct, store) -> new DelegatingAsyncBackend(correct, store) {
            @Override
            CompletableFuture<Ownership> releaseLater(LockRequest request) {
                return CompletableFuture.completedFuture(wrong.apply(this, request));
            }
        });
    }

    private static List<Mutant> releases() {
        return List.of(
                release(
                        "RM21",
                        "ignores the mode in an asynchronous release",
                        (backend, request) -> backend.release(request.withMode(LockMode.WRITE))),
                release(
                        "RM22",
                        "loses one of the releases that change a group at the same time",
                        (backend, request) -> request.owner().hashCode() % 2 == 0
                                ? backend.renew(request)
                                : backend.release(request)),
                release(
                        "RM23",
                        "releases an owner token in whichever mode it holds the lock",
                        (backend, request) -> inEitherMode(backend::release, request)));
    }
}
