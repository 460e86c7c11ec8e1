// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofBackend;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.variant.FreeLock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Backends with a defect of an SQL backend, which has one statement for a new row and others for a released or expired one. */
final class RowMutants {

    private static final Duration ROUND_TRIP = Duration.ofMillis(1);
    private static final Duration LAST_MOMENTS = Duration.ofMillis(100);

    private RowMutants() {}

    static List<Mutant> all() {
        return Stream.concat(Stream.of(FreeLock.values()).flatMap(RowMutants::ofGrants), others())
                .toList();
    }

    private static Stream<Mutant> ofGrants(FreeLock state) {
        String suffix = "-" + state.name().charAt(0);
        return Stream.of(
                ofBackend(
                        "F139" + suffix,
                        "throws at the loser of a race for " + state,
                        "EXC-2",
                        on(state, (row, request) -> {
                            row.store.pass(ROUND_TRIP);
                            if (row.correct.tryAcquire(request) instanceof Acquisition.Granted granted) {
                                return granted;
                            }
                            throw new LockBackendException(Outcome.NOT_APPLIED, "duplicate key");
                        })),
                ofBackend(
                        "T01" + suffix,
                        "checks and takes " + state + " in two steps",
                        "EXC-2",
                        on(state, (row, request) -> {
                            row.store.pass(ROUND_TRIP);
                            row.deleteByName(request);
                            return row.correct.tryAcquire(request);
                        })),
                ofBackend(
                        "T02" + suffix,
                        "grants " + state + " without storing it",
                        "ACQ-1",
                        on(state, (row, request) -> new Acquisition.Granted(OptionalLong.of(1)))),
                ofBackend(
                        "T03" + suffix,
                        "keeps " + state + " for half of its TTL",
                        "EXP-1",
                        on(state, RowMutants::halfTheTtl)),
                ofBackend(
                        "T04" + suffix,
                        "keeps " + state + " for half of its TTL",
                        "HON-3",
                        on(state, RowMutants::halfTheTtl)),
                ofBackend(
                        "T05" + suffix,
                        "stores another token than it returns for " + state,
                        "FEN-3",
                        on(state, (row, request) -> withToken(row, request, 1))),
                ofBackend(
                        "T06" + suffix,
                        "does not store the label for " + state,
                        "INS-1",
                        on(state, (row, request) -> row.correct.tryAcquire(Requests.withLabel(request, "old")))));
    }

    private static Stream<Mutant> others() {
        return Stream.of(
                ofBackend(
                        "T07",
                        "takes the token of an expired lock from the clock alone",
                        "FEN-6",
                        on(FreeLock.EXPIRED, (row, request) -> withToken(row, request, row.store.storeMicros()))),
                ofBackend(
                        "T08",
                        "starts the tokens of an expired lock again",
                        "FEN-4",
                        on(FreeLock.EXPIRED, (row, request) -> withToken(row, request, 1))),
                ofBackend(
                        "T09",
                        "ignores the owner of a release in the last 100 ms",
                        "REL-10",
                        (correct, store) -> new Row(correct, store) {
                            @Override
                            public Ownership release(LockRequest request) {
                                return super.release(asHolderNearTheEnd(request));
                            }
                        }),
                ofBackend(
                        "T10",
                        "frees the lock, but answers OTHER_OWNER, in the last 100 ms",
                        "REL-10",
                        (correct, store) -> new Row(correct, store) {
                            @Override
                            public Ownership release(LockRequest request) {
                                Ownership found = super.release(request);
                                super.release(asHolderNearTheEnd(request));
                                return found;
                            }
                        }),
                ofBackend(
                        "T11",
                        "ignores the owner of a renewal in the last 100 ms",
                        "REL-10",
                        (correct, store) -> new Row(correct, store) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                return super.renew(asHolderNearTheEnd(request));
                            }
                        }),
                ofBackend(
                        "T12",
                        "reports a wrong password as not applied",
                        "FLT-14",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                throw new LockBackendException(Outcome.NOT_APPLIED, "no connection");
                            }
                        }),
                ofBackend(
                        "T13",
                        "answers contended after a wrong password",
                        "FLT-14",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                return new Acquisition.Contended(Optional.empty());
                            }
                        }),
                ofBackend(
                        "T14",
                        "answers ABSENT to a release after a wrong password",
                        "FLT-14",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                return Ownership.ABSENT;
                            }
                        }),
                ofBackend(
                        "T15",
                        "keeps one lock of many for half of its TTL",
                        "EXP-3",
                        (correct, store) -> BackendMutants.changing(
                                correct,
                                request ->
                                        request.ttl().toMillis() == 40 && store.shared.putIfAbsent("done", true) == null
                                                ? request.withTtl(request.ttl().dividedBy(2))
                                                : request)),
                ofBackend(
                        "T16",
                        "ends a lock before its first renewal",
                        "LOS-1",
                        on(FreeLock.NEW, RowMutants::shortestTtl)),
                ofBackend(
                        "T17",
                        "ends a lock before its first renewal",
                        "LOS-12",
                        (correct, store) -> BackendMutants.changing(
                                correct,
                                request -> request.ttl().equals(TestTime.RENEWED_TTL)
                                        ? request.withTtl(LAST_MOMENTS)
                                        : request)));
    }

    private static Acquisition halfTheTtl(Row row, LockRequest request) {
        return row.correct.tryAcquire(request.withTtl(request.ttl().dividedBy(2)));
    }

    private static Acquisition shortestTtl(Row row, LockRequest request) {
        return row.correct.tryAcquire(request.withTtl(Duration.ofMillis(10)));
    }

    private static Acquisition withToken(Row row, LockRequest request, long token) {
        Acquisition answer = row.correct.tryAcquire(request);
        return answer instanceof Acquisition.Granted ? new Acquisition.Granted(OptionalLong.of(token)) : answer;
    }

    /** Replaces the statement that acquires a lock in one state. */
    private static Mutant.BackendDefect on(FreeLock state, BiFunction<Row, LockRequest, Acquisition> statement) {
        return (correct, store) -> new Row(correct, store) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                Acquisition answer =
                        isIn(state, request.name()) ? statement.apply(this, request) : correct.tryAcquire(request);
                if (answer instanceof Acquisition.Granted) {
                    record(request);
                    store.shared.put("row " + request.name(), true);
                }
                return answer;
            }
        };
    }

    /** A backend that knows the state of the row of each lock. */
    private static class Row extends OwnerRecordingBackend {

        Row(LockBackend correct, SimulatedStore store) {
            super(correct, store);
        }

        final boolean isIn(FreeLock state, LockName name) {
            boolean exists = store.shared.containsKey("row " + name);
            return switch (state) {
                case NEW -> !exists;
                case RELEASED -> exists && lastOwner(name).isEmpty();
                case EXPIRED -> expiredOwner(name).isPresent();
            };
        }

        final LockRequest asHolderNearTheEnd(LockRequest request) {
            return lastOwner(request.name())
                    .filter(last -> last.endNanos() - store.clock.nanoTime() < LAST_MOMENTS.toNanos())
                    .map(last -> withOwner(request, last.request().owner()))
                    .orElse(request);
        }
    }
}
