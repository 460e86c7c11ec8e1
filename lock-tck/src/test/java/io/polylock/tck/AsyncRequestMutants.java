// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.probe.FaultyBackend;
import java.time.Duration;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;

/** Backends whose blocking operations are correct, and whose {@link AsyncRequests} have a defect. */
final class AsyncRequestMutants {

    private AsyncRequestMutants() {}

    static List<Mutant> all() {
        return Stream.of(answers(), failures(), load(), ofTheManager())
                .flatMap(List::stream)
                .toList();
    }

    private static List<Mutant> answers() {
        return List.of(
                Mutant.ofBackend(
                        "AR01",
                        "passes on the feature of the backend that it wraps",
                        "ARQ-1",
                        (correct, store) -> new DelegatingBackend(correct)),
                Mutant.ofBackend(
                        "AR02",
                        "exchanges the answers of two requests in flight",
                        "ARQ-2",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            private final Deque<CompletableFuture<Acquisition>> answers = new ConcurrentLinkedDeque<>();

                            @Override
                            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                                answers.push(super.acquireLater(request));
                                return after(store, Duration.ofMillis(1)).thenCompose(due -> answers.pop());
                            }
                        }),
                Mutant.ofBackend(
                        "AR03",
                        "stores the TTL of the first request for all",
                        "ARQ-2",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            private final AtomicReference<Duration> first = new AtomicReference<>();

                            @Override
                            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                                first.compareAndSet(null, request.ttl());
                                return super.acquireLater(request.withTtl(Objects.requireNonNull(first.get())));
                            }
                        }),
                Mutant.ofBackend(
                        "AR04",
                        "gives requests for the same lock one answer",
                        "ARQ-2",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            private final Map<LockName, CompletableFuture<Acquisition>> byName =
                                    new ConcurrentHashMap<>();

                            @Override
                            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                                return byName.computeIfAbsent(request.name(), name -> super.acquireLater(request));
                            }
                        }),
                Mutant.ofBackend(
                        "AR05",
                        "releases without comparing the owner token",
                        "ARQ-2",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            @Override
                            CompletableFuture<Ownership> releaseLater(LockRequest request) {
                                return CompletableFuture.completedFuture(deleteByName(request));
                            }
                        }),
                Mutant.ofBackend(
                        "AR06",
                        "releases without a signal",
                        "ARQ-3",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            @Override
                            CompletableFuture<Ownership> releaseLater(LockRequest request) {
                                store.age(request.name(), request.ttl());
                                return CompletableFuture.completedFuture(Ownership.HELD);
                            }
                        }));
    }

    private static List<Mutant> failures() {
        return List.of(
                Mutant.ofBackend(
                        "AR07",
                        "blocks until one of 64 connections is free",
                        "ARQ-4",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            private final AtomicInteger inFlight = new AtomicInteger();

                            @Override
                            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                                while (inFlight.get() >= 64) {
                                    store.pass(Duration.ofMillis(100));
                                }
                                inFlight.incrementAndGet();
                                return super.acquireLater(request)
                                        .whenComplete((answer, failure) -> inFlight.decrementAndGet());
                            }
                        }),
                Mutant.ofBackend(
                        "AR08",
                        "gives a request the timeout of an earlier one",
                        "ARQ-4",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            private final AtomicLong longest = new AtomicLong();

                            @Override
                            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                                long limit = longest.accumulateAndGet(
                                        request.answerWithin().toNanos(), Math::max);
                                return super.acquireLater(request.withAnswerWithin(Duration.ofNanos(limit)));
                            }
                        }),
                Mutant.ofBackend(
                        "AR09",
                        "reports an acquire request that timed out as not applied",
                        "ARQ-4",
                        AsyncRequestMutants::acquiresNotApplied),
                Mutant.ofBackend(
                        "AR10",
                        "reports an acquire request without an answer as not applied",
                        "ARQ-5",
                        AsyncRequestMutants::acquiresNotApplied),
                Mutant.ofBackend(
                        "AR11",
                        "repeats a release whose answer was lost",
                        "ARQ-5",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            @Override
                            CompletableFuture<Ownership> releaseLater(LockRequest request) {
                                return super.releaseLater(request)
                                        .exceptionallyCompose(lost -> super.releaseLater(request));
                            }
                        }),
                Mutant.ofBackend(
                        "AR12",
                        "forgets the requests in flight when it is closed",
                        "ARQ-6",
                        (correct, store) -> new DelegatingAsyncBackend(correct, store) {
                            private volatile boolean closed;

                            @Override
                            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                                CompletableFuture<Acquisition> answer = super.acquireLater(request);
                                return closed
                                        ? answer
                                        : answer.exceptionallyCompose(
                                                failure -> closed ? new CompletableFuture<>() : answer);
                            }

                            @Override
                            public void close() {
                                closed = true;
                                super.close();
                            }
                        }));
    }

    private static List<Mutant> load() {
        return List.of(
                Mutant.ofBackend(
                        "AR13",
                        "renews only while no acquire request waits",
                        "ARQ-7",
                        (correct, store) -> starvingRenewals(LockMode.WRITE, correct, store)),
                Mutant.ofBackend(
                        "AR19",
                        "renews a reader only while no acquire request waits",
                        "ARQ-7",
                        (correct, store) -> starvingRenewals(LockMode.READ, correct, store)),
                Mutant.ofBackend(
                        "AR14",
                        "has one bounded queue for acquire requests and releases",
                        "ARQ-7",
                        (correct, store) -> new SlowBackend(correct, store) {
                            @Override
                            CompletableFuture<Ownership> releaseLater(LockRequest request) {
                                return waiting.get() >= 256
                                        ? CompletableFuture.failedFuture(
                                                new LockBackendException(Outcome.NOT_APPLIED, "the queue is full"))
                                        : super.releaseLater(request);
                            }
                        }));
    }

    private static LockBackend starvingRenewals(LockMode mode, LockBackend correct, SimulatedStore store) {
        return new SlowBackend(correct, store) {
            @Override
            public Ownership renew(LockRequest request) {
                long end = store.clock.nanoTime() + request.answerWithin().toNanos();
                while (request.mode() == mode && waiting.get() > 0) {
                    if (store.clock.nanoTime() >= end) {
                        throw new LockBackendException(Outcome.NOT_APPLIED, "no free connection");
                    }
                    store.pass(Duration.ofMillis(100));
                }
                return super.renew(request);
            }
        };
    }

    /** These defects show only if the manager uses the feature, also through a {@link FaultyBackend}. */
    private static List<Mutant> ofTheManager() {
        return List.of(
                Mutant.ofEngine(
                        "AR15",
                        "keeps a lock that is granted after its future was cancelled",
                        "ARQ-8",
                        (backend, options, store) -> LockManager.of(new KeepingBackend(backend, store), options)),
                Mutant.ofBackend(
                        "AR16",
                        "keeps a lock that is granted after its future was completed",
                        "ASY-2",
                        KeepingBackend::new),
                Mutant.ofBackend(
                        "AR17", "keeps the lock of asynchronous work that was cancelled", "CAL-2", KeepingBackend::new),
                Mutant.ofBackend(
                        "AR20", "keeps a lock that is granted while the manager closes", "LIF-8", KeepingBackend::new),
                Mutant.ofBackend("AR18", "does not release several locks", "MUL-1", KeepingBackend::new));
    }

    static CompletableFuture<Boolean> after(SimulatedStore store, Duration delay) {
        CompletableFuture<Boolean> due = new CompletableFuture<>();
        store.timer.after(delay, () -> due.complete(true));
        return due;
    }

    private static LockBackend acquiresNotApplied(LockBackend correct, SimulatedStore store) {
        return new DelegatingAsyncBackend(correct, store) {
            @Override
            CompletableFuture<Acquisition> acquireLater(LockRequest request) {
                return super.acquireLater(request).exceptionally(failure -> {
                    throw new LockBackendException(Outcome.NOT_APPLIED, "no answer");
                });
            }
        };
    }

    /** Answers acquire requests after several seconds, and counts those that wait. */
    private static class SlowBackend extends DelegatingAsyncBackend {

        final AtomicInteger waiting = new AtomicInteger();
        private final AtomicInteger sent = new AtomicInteger();

        SlowBackend(LockBackend correct, SimulatedStore store) {
            super(correct, store);
        }

        @Override
        CompletableFuture<Acquisition> acquireLater(LockRequest request) {
            waiting.incrementAndGet();
            CompletableFuture<Acquisition> answer = super.acquireLater(request);
            return after(store, Duration.ofSeconds(4 + 3L * (sent.incrementAndGet() % 2)))
                    .thenCompose(due -> {
                        waiting.decrementAndGet();
                        return answer;
                    });
        }
    }

    /** Never releases a lock that it has acquired without a waiting thread. */
    private static final class KeepingBackend extends DelegatingAsyncBackend {

        private final Set<OwnerToken> kept = ConcurrentHashMap.newKeySet();

        KeepingBackend(LockBackend correct, SimulatedStore store) {
            super(correct, store);
        }

        @Override
        CompletableFuture<Acquisition> acquireLater(LockRequest request) {
            kept.add(request.owner());
            return super.acquireLater(request);
        }

        @Override
        CompletableFuture<Ownership> releaseLater(LockRequest request) {
            return kept.contains(request.owner())
                    ? CompletableFuture.completedFuture(Ownership.HELD)
                    : super.releaseLater(request);
        }

        @Override
        public Ownership release(LockRequest request) {
            return kept.contains(request.owner()) ? Ownership.HELD : super.release(request);
        }
    }
}
