// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.EngineMutants.betweenEngineAndBackend;
import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Engines with a defect in the election of a leader. */
final class LeaderMutants {

    private LeaderMutants() {}

    static List<Mutant> all() {
        return List.of(
                betweenEngineAndBackend(
                        "LM1",
                        "lets a leader go on although its renewals get no answer",
                        "LEA-1",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                try {
                                    return super.renew(request);
                                } catch (LockBackendException e) {
                                    return Ownership.HELD;
                                }
                            }
                        }),
                ofEngine(
                        "LM2",
                        "interrupts a leader only when its lease is lost",
                        "LEA-1",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(withoutTermTimer(options.clock())))),
                betweenEngineAndBackend(
                        "LM3",
                        "sends no request of a candidate after the store has refused one",
                        "LEA-2",
                        backend -> new DelegatingBackend(backend) {
                            private volatile Optional<LockBackendException> refusal = Optional.empty();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                try {
                                    if (refusal.isEmpty()) {
                                        return super.tryAcquire(request);
                                    }
                                } catch (LockBackendException e) {
                                    refusal = Optional.of(e);
                                }
                                throw refusal.orElseThrow();
                            }
                        }),
                ofEngine(
                        "LM4",
                        "does not wait for the task when a leader is closed",
                        "LEA-3",
                        (backend, options, store) -> LockManager.of(backend, options.withCloseGrace(Duration.ZERO))),
                betweenEngineAndBackend(
                        "LM5",
                        "leaves the lock of a closed leader to its TTL",
                        "LEA-3",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                return Ownership.HELD;
                            }
                        }),
                ofEngine(
                        "LM6",
                        "stands again 10 ms after a term",
                        "LEA-4",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(withShortPauses(options.clock())))));
    }

    private static LockClock withoutTermTimer(LockClock clock) {
        return new DelegatingClock(clock) {
            @Override
            public Workers newWorkers(String name) {
                return new DelegatingWorkers(super.newWorkers(name)) {
                    @Override
                    public Scheduled after(Duration delay, Runnable task) {
                        return task.getClass().getName().contains(".leader.") ? () -> {} : super.after(delay, task);
                    }
                };
            }
        };
    }

    private static LockClock withShortPauses(LockClock clock) {
        return new DelegatingClock(clock) {
            @Override
            public Pause newPause() {
                return new DelegatingPause(super.newPause()) {
                    @Override
                    public void await(Duration longest) throws InterruptedException {
                        super.await(longest.equals(Duration.ofSeconds(1)) ? Duration.ofMillis(10) : longest);
                    }
                };
            }
        };
    }
}
