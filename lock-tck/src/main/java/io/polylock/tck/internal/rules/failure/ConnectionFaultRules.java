// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.failure;

import static io.polylock.tck.internal.rules.failure.DelayedRequest.DELIVERY_TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.FaultInjector.Pool;
import io.polylock.tck.FaultInjector.Way;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.UsesFaults;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.probe.SignalCounter;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TimeoutScale;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** WAY: faults of the connections between a client and the store. */
public abstract class ConnectionFaultRules extends WaitingRuleGroup {

    private static final Duration REQUEST_TIMEOUT = TimeoutScale.stretch(Duration.ofMillis(500));

    private static final String MUST_THROW =
            "a request got no answer, so the backend must throw, and neither guess an answer nor retry";

    /** The two faults by which the answer is lost after the store has processed the request. */
    private static final List<Consumer<Way>> LOST_REPLIES = List.of(Way::cutNextReply, Way::loseNextReply);

    private LockManager manager(LockBackend backend) {
        return environment().manager(backend, options -> options.withAnswerWithin(REQUEST_TIMEOUT));
    }

    /** Returns the outcome. NOT_APPLIED is right if the message without an answer was a read; WAY-17 checks that for each message. */
    private Outcome assertUnanswered(Executable request) {
        Outcome outcome = assertEndsInTime(() -> assertThrows(LockBackendException.class, request, MUST_THROW))
                .outcome();
        assertNotEquals(Outcome.REFUSED, outcome, "a request got no answer, so the outcome must not be REFUSED");
        return outcome;
    }

    /** Sends a request on another thread, because a client without a timeout would wait for ever for a lost answer. */
    private <T> T assertEndsInTime(Callable<T> request) {
        Duration stalledBefore = time().stalled();
        WorkerThread<T> sender = threads().start(request);
        boolean ended = time().within(REQUEST_TIMEOUT.multipliedBy(3), sender.result()::isDone)
                || time().within(time().stalled().minus(stalledBefore), sender.result()::isDone);
        if (!ended) {
            time().requireNoPause();
            fail("a request without an answer did not end within three times its timeout of " + REQUEST_TIMEOUT
                    + ": the timeout of the socket must follow answerWithin");
        }
        return threads().join(sender, TestTime.TIMEOUT);
    }

    private void assertBecomesFree(LockBackend other, String name, Outcome outcome) {
        time().eventually(
                        outcome == Outcome.UNKNOWN
                                ? "the lock of a request without an answer is released"
                                : "the outcome was NOT_APPLIED and not UNKNOWN, so the lock must be free",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, name));
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName(
            "WAY-1 MUST fail an acquire request in time when its connection broke or became silent, and MUST undo it long before its TTL ends")
    void way1_anAcquireWithoutAnAnswerIsUndone() throws Exception {
        LockBackend other = environment().backend();
        for (Consumer<Way> lostReply : LOST_REPLIES) {
            Way connection = environment().faultyConnection();
            String name = environment().newLockName();
            DistributedLock lock =
                    environment().lockWithoutRenewal(manager(connection.backend()), name, TestTime.LONG_TTL);
            lostReply.accept(connection);

            Outcome outcome = assertUnanswered(lock::tryAcquire);

            assertBecomesFree(other, name, outcome);
            acquireWithin(REQUEST_TIMEOUT, lock).close();
        }
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName("WAY-2 MUST NOT lose a lease because the connection of one renewal broke or became silent")
    void way2_oneRenewalWithoutAnAnswerIsNoLoss() throws Exception {
        LockBackend other = environment().backend();
        Duration ttl =
                time().renewedTtl().multipliedBy(2); // long enough for a second renewal after one without an answer
        List<Lease> leases = new ArrayList<>();
        for (Consumer<Way> lostReply : LOST_REPLIES) {
            Way connection = environment().faultyConnection();
            leases.add(acquireWithin(
                    REQUEST_TIMEOUT,
                    manager(connection.backend())
                            .lock(environment().newLockName())
                            .withTtl(ttl)));
            lostReply.accept(connection);
        }

        time().elapse(ttl.multipliedBy(5).dividedBy(4));

        leases().assertExclusive(leases, other);
        leases.forEach(leases()::close);
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName(
            "WAY-3 MUST return UNKNOWN when the connection of a release broke or became silent, and MUST ensure that the lock becomes free")
    void way3_aReleaseWithoutAnAnswerIsUnknown() throws Exception {
        LockBackend other = environment().backend();
        for (Consumer<Way> lostReply : LOST_REPLIES) {
            Way connection = environment().faultyConnection();
            String name = environment().newLockName();
            Lease lease = acquireWithin(
                    REQUEST_TIMEOUT,
                    environment().lockWithoutRenewal(manager(connection.backend()), name, TestTime.LONG_TTL));
            lostReply.accept(connection);

            assertEquals(ReleaseOutcome.UNKNOWN, assertEndsInTime(lease::release), MUST_THROW);

            time().eventually(
                            "the lock is free",
                            TestTime.TIMEOUT,
                            () -> environment().isFree(other, name));
            lease.close();
        }
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName("WAY-4 MUST undo an acquire request even if its connection delivers it after the first undo")
    void way4_anAcquireDeliveredAfterItsUndoIsUndone() {
        LockBackend other = environment().backend();
        Way connection = environment().faultyConnection();
        FaultyBackend backend = environment().faultyBackend(connection.backend());
        String name = environment().newLockName();
        DistributedLock lock = environment().lockWithoutRenewal(manager(backend), name, TestTime.LONG_TTL);
        connection.holdNextRequest();
        Outcome outcome = assertUnanswered(lock::tryAcquire);
        if (outcome == Outcome.UNKNOWN) {
            time().eventually(
                            "the first undo was answered", TestTime.TIMEOUT, () -> backend.answeredReleases.get() >= 1);
        }

        connection.letGo();

        time().elapse(DELIVERY_TIME);
        assertBecomesFree(other, name, outcome);
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName("WAY-5 MUST NOT free the lock of a successor by a release that was delayed on its way to the store")
    void way5_aLateReleaseFreesNoSuccessor() {
        LockBackend other = environment().backend();
        Way connection = environment().faultyConnection();
        LockRequest late = acquire(connection.backend(), environment().newLockName(), TestTime.LONG_TTL);
        connection.holdNextRequest();
        assertUnanswered(() -> connection.backend().release(late.withAnswerWithin(REQUEST_TIMEOUT)));
        assertHeld(other.release(late));
        LockRequest successor = acquire(other, late.name().value(), TestTime.LONG_TTL);

        connection.letGo();

        time().elapse(DELIVERY_TIME);
        assertHeld(other.renew(successor));
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName(
            "WAY-6 MUST NOT extend the lock of a successor, or take a free lock, by a renewal that was delayed on its way to the store")
    void way6_aLateRenewalExtendsNothing() {
        LockBackend other = environment().backend();
        Way connection = environment().faultyConnection();

        String free = holdRenewalOfFreeLock(connection, other);
        connection.letGo();
        time().elapse(DELIVERY_TIME);
        assertTrue(environment().isFree(other, free), "a late renewal acquired the lock");

        String passedOn = holdRenewalOfFreeLock(connection, other);
        acquire(other, passedOn, time().ttl());
        connection.letGo();
        Duration limit = time().ttl().plus(TestTime.BEFORE_SAFETY_POLL); // far less than the TTL of the late renewal
        time().untilExpiry(
                        "the successor's TTL ends", limit, () -> environment().isFree(other, passedOn));
    }

    /** Creates a free lock for which a renewal of its previous holder is held on the connection. */
    private String holdRenewalOfFreeLock(Way connection, LockBackend other) {
        LockRequest late = acquire(connection.backend(), environment().newLockName(), TestTime.LONG_TTL);
        connection.holdNextRequest();
        assertUnanswered(() -> connection.backend().renew(late.withAnswerWithin(REQUEST_TIMEOUT)));
        assertHeld(other.release(late));
        return late.name().value();
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName(
            "WAY-7 MUST count the validity from before the request when the answer was delayed, and MUST NOT return a lease that arrives too late")
    void way7_theValidityOfADelayedGrantIsShorter() throws Exception {
        LockBackend other = environment().backend();
        Way connection = environment().faultyConnection();
        FaultyBackend backend = environment().faultyBackend(connection.backend());
        LockManager manager = environment().manager(backend);
        Duration ttl = time().ttl();

        connection.holdNextReply();
        long start = time().nanos();
        WorkerThread<Lease> holder =
                threads().start(() -> acquireShortLease(manager, environment().newLockName(), ttl));
        time().eventually("the request is sent", TestTime.TIMEOUT, () -> backend.acquires.get() == 1);
        time().elapse(ttl.dividedBy(2));
        connection.letGo();

        Duration remaining = threads().join(holder, TestTime.TIMEOUT).remaining();
        assertTrue(remaining.compareTo(ttl.dividedBy(2)) < 0, "the remaining validity is " + remaining + " of " + ttl);
        time().requireWithin(start, ttl);

        DistributedLock lock =
                environment().lockWithoutRenewal(manager, environment().newLockName(), ttl);
        connection.holdNextReply();
        WorkerThread<Optional<Lease>> late = threads().start(lock::tryAcquire);
        time().eventually("the request is sent", TestTime.TIMEOUT, () -> backend.acquires.get() == 2);
        time().elapse(ttl.plus(DELIVERY_TIME));
        connection.letGo();

        assertInstanceOf(LockBackendException.class, threads().failure(late, TestTime.TIMEOUT));
        time().eventually(
                        "the lock is free",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, lock.name()));
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName("WAY-8 MUST work again at once after all connections broke, with at most one failed request")
    void way8_brokenConnectionsAreReplaced() {
        LockBackend backend = environment().faultyConnection().backend();
        Way connection = environment().faultyConnection();
        for (int round = 0; round < 3; round++) {
            sendAtTheSameTime(8, connection.backend());

            connection.cut();

            // a short limit, because a client may wait until its end for the answer on a broken connection
            Duration limit = time().scaled(Duration.ofSeconds(1));
            long sent = time().nanos();
            int failures = fails(connection.backend(), limit) ? 1 : 0;
            boolean timedOut = failures == 1 && time().since(sent).compareTo(limit.dividedBy(2)) >= 0;
            for (int request = 1; request < 4; request++) {
                failures += fails(connection.backend()) ? 1 : 0;
            }
            if (failures == 2 && timedOut && limit.compareTo(TestTime.TIMEOUT.dividedBy(2)) < 0) {
                throw new TooLateException("the first of two failed requests used up its short timeout");
            }
            assertTrue(failures <= 1, failures + " of 4 requests failed after the connections broke");
            assertFalse(fails(backend), "a request of another client failed");
        }
    }

    /** Sends this many requests at the same time, so that the client opens several connections. */
    private void sendAtTheSameTime(int requests, LockBackend backend) {
        List<WorkerThread<Boolean>> workers = new ArrayList<>();
        for (int i = 0; i < requests; i++) {
            workers.add(threads()
                    .start(() -> environment().isFree(backend, environment().newLockName())));
        }
        workers.forEach(worker -> assertTrue(threads().join(worker, TestTime.TIMEOUT)));
    }

    private boolean fails(LockBackend backend) {
        return fails(backend, TestTime.TIMEOUT);
    }

    /** Acquires and releases a new lock, each within the timeout. */
    private boolean fails(LockBackend backend, Duration limit) {
        LockRequest request = environment()
                .request(environment().newLockName(), TestTime.LONG_TTL)
                .withAnswerWithin(limit);
        try {
            assertGranted(backend.tryAcquire(request));
            backend.release(request);
            return false;
        } catch (LockBackendException e) {
            return true;
        }
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName("WAY-9 MUST have no more connections than before after many of them broke, and MUST still work")
    void way9_noConnectionIsLeaked() {
        Way connection = environment().faultyConnection();
        LockBackend backend = connection.backend();
        int workers = 3;
        sendAtTheSameTime(workers, backend);
        int before = Math.max(workers, connection.connections());
        AtomicBoolean over = new AtomicBoolean();
        List<WorkerThread<Boolean>> busy = new ArrayList<>();
        for (int i = 0; i < workers; i++) {
            busy.add(threads().start(() -> {
                while (!over.get()) {
                    fails(backend, REQUEST_TIMEOUT.multipliedBy(2));
                    time().elapse(Duration.ofMillis(1));
                }
                return true;
            }));
        }

        for (int i = 0; i < 25; i++) {
            time().elapse(Duration.ofNanos(ThreadLocalRandom.current().nextLong(5_000_000)));
            connection.cut();
            time().elapse(Duration.ofNanos(ThreadLocalRandom.current().nextLong(5_000_000)));
            connection.cutNextReply();
        }
        over.set(true);
        busy.forEach(worker -> threads().join(worker, TestTime.TIMEOUT));
        environment().faults().heal(); // cancels the faults that no request has met

        time().eventually("the client works again", TestTime.TIMEOUT, () -> !fails(backend));
        time().eventually(
                        "no more than " + before + " connections",
                        TestTime.TIMEOUT,
                        () -> connection.connections() <= before);
        sendAtTheSameTime(workers, backend);
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName(
            "WAY-10 MUST report the signal gap to a waiting manager when the connection for release signals broke, unless it delivers the signals of that time later, and MUST wake the manager by release signals again")
    void way10_signalsArriveAgainAfterABrokenConnection() throws Exception {
        Way connection = environment().faultyConnection();
        environment().feature(connection.backend(), ReleaseSignals.class);
        Queue queue = new Queue(environment().faultyBackend(connection.backend()));
        OtherHolder holder = queue.acquireByOtherClient();
        WorkerThread<Lease> waiter = queue.join(LONG_WAIT);
        queue.awaitSubscription();
        time().elapse(Duration.ofMillis(400)); // a quorum confirms a subscription before all of its nodes have one

        connection.cut();
        boolean gapReported = time().within(
                        TestTime.TIMEOUT,
                        () -> !queue.listener.all(LockEvent.SignalGap.class).isEmpty());
        time().elapse(DELIVERY_TIME);
        holder.release();

        assertTrue(threads().join(waiter, TestTime.BEFORE_SAFETY_POLL).isHeld());
        if (!gapReported) {
            for (int round = 0; round < 10; round++) { // a client may subscribe again before the release arrives
                assertSignalsAReleaseWhileBroken(connection);
            }
        }
    }

    private void assertSignalsAReleaseWhileBroken(Way connection) {
        Queue queue = new Queue(environment().faultyBackend(connection.backend()));
        OtherHolder holder = queue.acquireByOtherClient();
        WorkerThread<Lease> waiter = queue.join(LONG_WAIT);
        queue.awaitSubscription();
        // this subscription outlasts that of the waiting call, which may get the lock before the signal arrives
        SignalCounter seen = new SignalCounter();
        queue.backend.onSignal = delivery -> {
            seen.released(); // a store may signal only one of the two
            delivery.run();
        };
        ReleaseSignals signals = environment().feature(connection.backend(), ReleaseSignals.class);
        ReleaseSignals.Subscription kept = signals.watch(new LockName(queue.name), seen, TestTime.TIMEOUT);

        try (kept) {
            connection.cut();
            holder.release();
            time().eventually(
                            "the signal gap is reported, or the release in it is signalled",
                            TestTime.TIMEOUT,
                            () -> seen.gaps.get() + seen.signals.get() > 0);
        }
        threads().join(waiter, TestTime.TIMEOUT);
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName("WAY-11 MUST end a request that gets no connection within its timeout, as not applied")
    void way11_aRequestWithoutAConnectionEndsInTime() throws Exception {
        LockBackend other = environment().backend();
        Pool pool = environment().exhaustedPool();
        LockRequest holder =
                acquire(other, environment().newLockName(), TestTime.LONG_TTL).withAnswerWithin(REQUEST_TIMEOUT);
        LockRequest wanted = environment()
                .request(environment().newLockName(), TestTime.LONG_TTL)
                .withAnswerWithin(REQUEST_TIMEOUT);

        List<Boolean> known = List.of(
                isKnownAsNotApplied(() -> pool.backend().tryAcquire(wanted)),
                isKnownAsNotApplied(() -> pool.backend().renew(holder)),
                isKnownAsNotApplied(() -> pool.backend().release(holder)));

        assertTrue(
                environment().isFree(other, wanted.name().value()),
                "a request was applied although it was reported as not applied");
        pool.giveBack();
        assertHeld(pool.backend()
                .release(holder.withAnswerWithin(TestTime.TIMEOUT))); // opening the first connection may take long
        time().assertInTime(!known.contains(false), "a request without a connection ended as unknown");
    }

    /** Returns false for an unknown outcome at the timeout, which a quorum reports if the thread of a node is late. */
    private boolean isKnownAsNotApplied(Executable request) {
        long sent = time().nanos();
        LockBackendException failure = failureWithin(REQUEST_TIMEOUT, request);
        if (failure.outcome() == Outcome.UNKNOWN && time().isTimeout(failure, sent, REQUEST_TIMEOUT)) {
            return false;
        }
        assertEquals(Outcome.NOT_APPLIED, failure.outcome());
        return true;
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName("WAY-12 MUST react to an interrupt while it waits for a connection, and hold nothing")
    void way12_anInterruptEndsTheWaitForAConnection() {
        LockBackend other = environment().backend();
        Pool pool = environment().exhaustedPool();
        String name = environment().newLockName();
        DistributedLock lock =
                environment().lockWithoutRenewal(environment().manager(pool.backend()), name, TestTime.LONG_TTL);
        WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(Duration.ofMinutes(10)));
        time().elapse(Duration.ofMillis(200));

        threads().interrupt(waiter);

        assertInstanceOf(InterruptedException.class, threads().failure(waiter, TestTime.TIMEOUT));
        pool.giveBack();
        time().elapse(DELIVERY_TIME);
        assertTrue(environment().isFree(other, name), "the interrupted call holds the lock");
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName("WAY-13 MUST repeat a release that got no connection until the lock is free")
    void way13_aReleaseWithoutAConnectionIsRepeated() throws Exception {
        LockBackend other = environment().backend();
        Pool pool = environment().exhaustedPool();
        String name = environment().newLockName();
        LockManager manager = manager(
                new ReleasingByExhaustedPool(pool.backend(), environment().backend()));
        Lease lease =
                acquireWithin(REQUEST_TIMEOUT, environment().lockWithoutRenewal(manager, name, TestTime.LONG_TTL));

        assertNotEquals(ReleaseOutcome.RELEASED, lease.release());
        assertFalse(environment().isFree(other, name));
        pool.giveBack();

        time().eventually(
                        "the lock is free",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, name));
    }

    @Test
    @BackendRule
    @UsesFaults
    @DisplayName(
            "WAY-14 MUST NOT fail a request because the store closed the connections of a client that has been idle for more than a second")
    void way14_connectionsThatWereClosedWhileIdleFailNoRequest() {
        Way connection = environment().faultyConnection();
        sendAtTheSameTime(3, connection.backend());

        connection.cut();
        time().elapse(Duration.ofMillis(1_200));

        sendAtTheSameTime(3, connection.backend());
    }

    /** A client that sends releases by an exhausted pool and all other requests by another client. */
    private record ReleasingByExhaustedPool(LockBackend exhausted, LockBackend other) implements LockBackend {

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            return other.tryAcquire(request);
        }

        @Override
        public Ownership renew(LockRequest request) {
            return other.renew(request);
        }

        @Override
        public Ownership release(LockRequest request) {
            return exhausted.release(request);
        }

        @Override
        public void close() {
            other.close();
            exhausted.close();
        }
    }
}
