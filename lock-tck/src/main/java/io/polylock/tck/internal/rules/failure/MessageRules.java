// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.failure;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ResendingClient;
import io.polylock.tck.FaultInjector.Way;
import io.polylock.tck.internal.fixture.AnswerChecks;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.fixture.UsesFaults;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TimeoutScale;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.FreeLock;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/**
 * WAY: requests that need several round trips. Each rule holds back the first message of a request, then the second message of another
 * request, and so on, until a request ends with fewer messages.
 */
@BackendRule
public abstract class MessageRules extends RuleGroup {

    private static final int MOST_MESSAGES = 20;

    /** The time after which a successor counts as blocked by the delayed request. */
    private static final Duration BLOCKED_AFTER = TimeoutScale.stretch(Duration.ofMillis(500));

    private static final String NOT_ATOMIC = ": the write itself must check the owner and the expiry";

    /** Runs a trial for each number, until it returns false because the request has no such message. */
    private static void forEachMessage(int first, IntPredicate trial) {
        int number = first;
        while (number <= MOST_MESSAGES && trial.test(number)) {
            number++;
        }
    }

    @Test
    @UsesFaults
    @OnEveryFreeLock
    @DisplayName(
            "WAY-15 MUST NOT free, take, shorten or extend the lock of a successor, report an expired lock as renewed, or give fencing tokens out of order, whichever message of a request was delayed on its way to the store")
    void way15_aLateMessageChangesNoLockOfASuccessor() {
        Way connection = environment().faultyConnection();
        LockBackend other = environment().backend();
        FreeLock state = environment().variant().freeLock();
        List<Successor> successors = new ArrayList<>();

        for (RequestKind kind : state == FreeLock.NEW ? List.of(RequestKind.ACQUIRE) : List.of(RequestKind.values())) {
            forEachMessage(1, number -> {
                Duration ttl = state == FreeLock.EXPIRED ? time().ttl() : TestTime.LONGER_TTL;
                String name = kind == RequestKind.ACQUIRE
                        ? freeLock(other)
                        : environment().newLockName();
                long start = time().nanos();
                LockRequest late = switch (kind) {
                    case ACQUIRE -> environment().request(name, ttl);
                    case RELEASE -> acquire(other, name, ttl).withTtl(time().ttl());
                    case RENEWAL, REPEATED_ACQUIRE -> acquire(other, name, ttl).withTtl(TestTime.LONGER_TTL);
                };
                Optional<DelayedRequest> delayed = DelayedRequest.send(this, connection, kind, late, number);
                if (delayed.isEmpty()) {
                    time().requireWithin(start, ttl); // a request for an expired lock may end early
                    return false;
                }
                if (state == FreeLock.EXPIRED) {
                    time().outlast(ttl.plus(AFTER_EXPIRY));
                }
                overtake(delayed.get(), late, other).ifPresent(successors::add);
                awaitEnd(delayed.get(), connection);
                return true;
            });
        }

        if (state == FreeLock.RELEASED) {
            forEachMessage(2, number -> overtakeAfterContention(connection, other, number, successors));
        }
        if (state == FreeLock.NEW && other.feature(Fencing.class).isPresent()) {
            forEachMessage(1, number -> assertLateGrantHasALargerToken(connection, other, number));
        }

        time().outlast(time().ttl().plus(AFTER_EXPIRY)); // ends a lock that a late message has shortened
        for (Successor successor : successors) {
            assertKeepsItsTtl(successor, other);
        }
    }

    /** An acquire request finds the lock held, then finds it free in the message with this number, and its next message is late. */
    private boolean overtakeAfterContention(Way connection, LockBackend other, int number, List<Successor> successors) {
        LockRequest holder = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
        LockRequest late = environment().request(holder.name().value(), TestTime.LONGER_TTL);
        Optional<DelayedRequest> delayed = DelayedRequest.send(this, connection, RequestKind.ACQUIRE, late, number);
        delayed.ifPresent(contender -> {
            WorkerThread<?> release = threads().start(() -> ownershipIfAnswered(() -> other.release(holder)));
            if (isBlocked(release)) {
                contender.deliver();
            } else if (contender.holdNextMessage()) {
                overtake(contender, late, other).ifPresent(successors::add);
            }
            threads().join(release, TestTime.TIMEOUT.multipliedBy(2));
            awaitEnd(contender, connection);
        });
        return delayed.isPresent();
    }

    /** Another owner takes and releases the lock while the message with this number is on its way. */
    private boolean assertLateGrantHasALargerToken(Way connection, LockBackend other, int number) {
        LockRequest late = environment().request(environment().newLockName(), TestTime.LONGER_TTL);
        LockRequest next = environment().request(late.name().value(), TestTime.LONG_TTL);
        Optional<DelayedRequest> delayed = DelayedRequest.send(this, connection, RequestKind.ACQUIRE, late, number);
        delayed.ifPresent(overtaken -> {
            WorkerThread<Optional<Acquisition.Granted>> rival = threads().start(() -> {
                Optional<Acquisition.Granted> grant = grantIfAnswered(other, next);
                Object _ = ownershipIfAnswered(() -> other.release(next));
                return grant;
            });
            var _ = isBlocked(rival);
            overtaken.deliver();
            Optional<Acquisition.Granted> earlier = threads().join(rival, TestTime.TIMEOUT.multipliedBy(2));
            if (earlier.isPresent() && overtaken.result() instanceof Acquisition.Granted later) {
                assertInOrder(earlier.get(), later, overtaken);
            }
            awaitEnd(overtaken, connection);
        });
        return delayed.isPresent();
    }

    private static void assertInOrder(Acquisition.Granted earlier, Acquisition.Granted later, DelayedRequest delayed) {
        earlier.fencingToken()
                .ifPresent(token -> assertTrue(
                        token < later.fencingToken().orElseThrow(),
                        delayed + " arrived late, and the later holder has no larger fencing token:"
                                + " the write that grants the lock must also create the token"));
    }

    /** Waits until the client answers again, if the delayed request has failed. */
    private void awaitEnd(DelayedRequest delayed, Way connection) {
        if (delayed.result() instanceof LockBackendException) {
            environment().awaitAnswer(connection.backend());
        }
    }

    /**
     * The next holder of a lock.
     *
     * @param sentNanos the start of its TTL at the earliest
     * @param afterHolder true if the owner of the delayed request may have held the lock before the successor
     */
    private record Successor(
            DelayedRequest overtaken,
            LockRequest request,
            Acquisition.Granted grant,
            long sentNanos,
            boolean afterHolder) {}

    /** Passes the lock to a successor, and then delivers the message. Empty if the delayed request has kept the successor out. */
    private Optional<Successor> overtake(DelayedRequest delayed, LockRequest late, LockBackend other) {
        // The two TTLs differ widely, so that the one of the late request shows on the lock of the successor.
        Duration ttl = late.ttl().equals(TestTime.LONGER_TTL) ? time().renewedTtl() : lastingTtl();
        LockRequest next = environment().request(late.name().value(), ttl);
        WorkerThread<Optional<Successor>> rival = threads().start(() -> succeed(delayed, late, next, other));
        if (isBlocked(rival)) {
            delayed.disconnectClient(); // frees a mutex of this JVM, but not the lock of a row
            if (isBlocked(rival)) {
                delayed.deliver();
                threads().join(rival, TestTime.TIMEOUT.multipliedBy(2));
                return Optional.empty();
            }
        }
        Optional<Successor> successor = threads().join(rival, TestTime.TIMEOUT);

        delayed.deliver();

        successor.ifPresent(holder -> assertHoldsAlone(holder, other));
        boolean extendsExpiredLock = environment().variant().freeLock() == FreeLock.EXPIRED
                && late.ttl().equals(TestTime.LONGER_TTL);
        assertFalse(
                successor.isPresent() && extendsExpiredLock && delayed.result() == Ownership.HELD,
                delayed + " arrived after the expiry, and the answer was HELD although a successor holds the lock"
                        + NOT_ATOMIC + ", and the answer must follow the result of the write");
        return successor;
    }

    /** The TTL of a successor that must keep its lock until all trials are over, each of which may wait for the lag. */
    private Duration lastingTtl() {
        return TestTime.LONG_TTL.plus(time().lag().multipliedBy(2L * MOST_MESSAGES));
    }

    private Optional<Successor> succeed(DelayedRequest delayed, LockRequest late, LockRequest next, LockBackend other) {
        try {
            boolean afterHolder =
                    environment().variant().freeLock() == FreeLock.EXPIRED || other.release(late) == Ownership.HELD;
            long sent = time().nanos();
            return grantIfAnswered(other, next).map(grant -> new Successor(delayed, next, grant, sent, afterHolder));
        } catch (LockBackendException blocked) {
            return Optional.empty();
        }
    }

    /** Waits for a thread, and longer if the JVM stood still meanwhile, because a slow thread must not count as blocked. */
    private boolean isBlocked(WorkerThread<?> rival) {
        Duration stalledBefore = time().stalled();
        return !time().within(BLOCKED_AFTER, rival.result()::isDone)
                && !time().within(time().stalled().minus(stalledBefore).multipliedBy(4), rival.result()::isDone);
    }

    /** Does not renew the lock, because that would undo a shortened TTL. */
    private void assertHoldsAlone(Successor successor, LockBackend other) {
        LockRequest request = successor.request();
        String late = successor.overtaken() + " arrived late";
        boolean free = time().observe(
                        successor.sentNanos(),
                        request.ttl(),
                        () -> environment().isFree(other, request.name().value()));
        assertFalse(free, late + " and freed the lock of the successor" + NOT_ATOMIC);
        if (successor.overtaken().result() instanceof Acquisition.Granted grant) {
            assertTrue(
                    successor.afterHolder(),
                    late + ", and the answer was granted although a successor holds the lock" + NOT_ATOMIC);
            assertInOrder(grant, successor.grant(), successor.overtaken());
        }
    }

    private void assertKeepsItsTtl(Successor successor, LockBackend other) {
        LockRequest request = successor.request();
        String late = successor.overtaken() + " arrived late";
        if (request.ttl().equals(lastingTtl())) {
            Ownership found = time().observe(successor.sentNanos(), request.ttl(), () -> other.release(request));
            assertTrue(found == Ownership.HELD, late + " and ended the lock of the successor" + NOT_ATOMIC);
        } else {
            assertFreeAfterTtl(other, request, late + " and took or extended the lock of the successor" + NOT_ATOMIC);
        }
    }

    private void assertFreeAfterTtl(LockBackend other, LockRequest request, String otherwise) {
        boolean free = time().within(
                        request.ttl().plus(time().lag()).plus(TestTime.BEFORE_SAFETY_POLL),
                        () -> environment().isFree(other, request.name().value()));
        assertTrue(free, otherwise);
    }

    @Test
    @UsesFaults
    @OnEveryFreeLock
    @Order(1)
    @DisplayName("WAY-16 MUST let the lock expire if its client dies between two messages of an acquire request")
    void way16_theLockOfADeadClientExpires() {
        LockBackend other = environment().backend();
        forEachMessage(2, number -> {
            Way connection = environment().faultyConnection();
            LockRequest request =
                    environment().request(freeLock(other), time().ttl()).withAnswerWithin(time().ttl());
            long start = time().nanos();
            Optional<DelayedRequest> dying =
                    DelayedRequest.send(this, connection, RequestKind.ACQUIRE, request, number);
            if (dying.isEmpty()) {
                time().requireWithin(start, request.ttl());
                return false;
            }

            connection.close(); // also refuses new connections, on which the client could release the lock

            dying.get().result();
            assertFreeAfterTtl(
                    other,
                    request,
                    "the client died before " + dying.get()
                            + ", and the lock did not expire: the write that stores the owner must also store the expiry");
            return true;
        });
    }

    @Test
    @UsesFaults
    @DisplayName(
            "WAY-17 MUST NOT report a false answer or a false outcome, at whichever message of a request its connection broke")
    void way17_aBrokenConnectionGivesNoFalseResult() {
        Way connection = environment().faultyConnection();
        LockBackend other = environment().backend();
        new AnswerChecks(this).assertReleaseWaits(connection, other);
        for (RequestKind kind : List.of(RequestKind.ACQUIRE, RequestKind.RENEWAL, RequestKind.RELEASE)) {
            forEachMessage(1, number -> {
                environment().awaitAnswer(connection.backend());
                String name = environment().newLockName();
                Duration ttl = kind == RequestKind.RENEWAL ? time().renewedTtl() : TestTime.LONG_TTL;
                long start = time().nanos();
                LockRequest request = (kind == RequestKind.ACQUIRE
                                ? environment().request(name, ttl)
                                : acquire(other, name, ttl))
                        .withTtl(TestTime.LONG_TTL)
                        .withAnswerWithin(time().ttl());
                Optional<DelayedRequest> delayed = DelayedRequest.send(this, connection, kind, request, number);
                if (delayed.isEmpty()) {
                    time().requireWithin(start, ttl);
                    return false;
                }

                delayed.get().disconnectClient();

                String broke = "the connection broke at " + delayed.get();
                Object result = delayed.get().result();
                if (result instanceof LockBackendException failure) {
                    assertNotEquals(Outcome.REFUSED, failure.outcome(), broke + ", so the outcome must not be REFUSED");
                    if (failure.outcome() == Outcome.NOT_APPLIED) {
                        delayed.get().deliver();
                        assertFalse(
                                kind == RequestKind.RENEWAL ? isExtended(name, other) : isApplied(kind, name, other),
                                broke + ", and the request took effect although its outcome was NOT_APPLIED:"
                                        + " after a write was sent, the outcome is UNKNOWN");
                    }
                    connection.letGo();
                } else if (result == Ownership.HELD || result instanceof Acquisition.Granted) {
                    connection.cut();
                    assertTrue(
                            isApplied(kind, name, other),
                            broke + ", and the answer was " + result
                                    + " although the request had no effect: the backend must wait for the answer of the store,"
                                    + " and a failure must be thrown");
                } else if (kind == RequestKind.RELEASE
                        && other.feature(ResendingClient.class).isPresent()) {
                    connection.letGo(); // the copy of a release finds the lock free
                } else {
                    time().requireWithin(start, ttl);
                    fail(broke + ", and the answer was " + result
                            + ": the backend must throw, and must not send the request again");
                }
                return true;
            });
        }
    }

    private boolean isApplied(RequestKind kind, String name, LockBackend other) {
        if (kind == RequestKind.RENEWAL) {
            time().outlast(time().renewedTtl().plus(time().ttl()));
        }
        return environment().isFree(other, name) == (kind == RequestKind.RELEASE);
    }

    /** A lock that only ends late was not extended. So it is compared with a later one, which no request has renewed. */
    private boolean isExtended(String name, LockBackend other) {
        LockRequest control = acquire(other, environment().newLockName(), time().renewedTtl());
        time().elapse(control.ttl());
        time().untilExpiry(
                        "a lock that is not renewed ends",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, control.name().value()));
        return !time().within(
                        time().ttl().plus(time().lag()), () -> environment().isFree(other, name));
    }

    @Test
    @UsesFaults
    @DisplayName(
            "WAY-18 MUST NOT take the late answer to a request that has timed out for the answer to a later request")
    void way18_aLateAnswerReachesNoLaterRequest() {
        new AnswerChecks(this)
                .assertNoStaleAnswer(
                        environment().faultyConnection(), environment().backend());
    }
}
