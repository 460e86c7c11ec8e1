// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofBackend;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Backends with a defect that shows if one message of a request is late or lost. */
final class MessageMutants {

    private MessageMutants() {}

    static List<Mutant> all() {
        return List.of(
                ofBackend(
                        "Z07",
                        "answers a release at once, and sends it in the background",
                        "WAY-17",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership release(LockRequest request) {
                                var _ = store.clock.fork(() -> correct.release(request));
                                return Ownership.HELD;
                            }
                        }),
                ofBackend(
                        "Z08",
                        "gives the next renewal the late answer to a release that has timed out",
                        "WAY-18",
                        (correct, store) -> new DelegatingBackend(correct) {
                            private boolean hasUnreadAnswer;

                            @Override
                            public Ownership release(LockRequest request) {
                                try {
                                    return super.release(request);
                                } catch (LockBackendException failure) {
                                    hasUnreadAnswer = true;
                                    throw failure;
                                }
                            }

                            @Override
                            public Ownership renew(LockRequest request) {
                                return hasUnreadAnswer ? Ownership.HELD : super.renew(request);
                            }
                        }),
                ofBackend(
                        "Z01",
                        "compares the owner token, and then releases by name",
                        "WAY-15",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership release(LockRequest request) {
                                Ownership found = renew(request);
                                return found == Ownership.HELD ? deleteByName(request) : found;
                            }
                        }),
                ofBackend(
                        "Z02",
                        "reads that the lock is free, and ignores the result of its write",
                        "WAY-15",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                boolean free = renew(request) != Ownership.OTHER_OWNER;
                                Acquisition answer = super.tryAcquire(request);
                                return free ? new Acquisition.Granted(OptionalLong.of(1)) : answer;
                            }
                        }),
                ofBackend(
                        "Z03",
                        "takes the lock, and then sets its TTL",
                        "WAY-16",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition first = super.tryAcquire(request.withTtl(Duration.ofHours(1)));
                                if (first instanceof Acquisition.Granted) {
                                    release(request);
                                    return super.tryAcquire(request);
                                }
                                return first;
                            }
                        }),
                ofBackend(
                        "Z04",
                        "reports a release on a broken connection as not applied",
                        "WAY-17",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                throw new LockBackendException(Outcome.NOT_APPLIED, "certainly not", failure);
                            }
                        }),
                ofBackend(
                        "Z05",
                        "reports a renewal on a broken connection as not applied",
                        "WAY-17",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Ownership renewFailed(LockBackendException failure) {
                                throw new LockBackendException(Outcome.NOT_APPLIED, "certainly not", failure);
                            }
                        }),
                ofBackend(
                        "Z06",
                        "reads, and answers contended if its write then fails",
                        "WAY-17",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                renew(request);
                                try {
                                    return super.tryAcquire(request);
                                } catch (LockBackendException swallowed) {
                                    return new Acquisition.Contended(Optional.empty());
                                }
                            }
                        }));
    }
}
