// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.failure;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.FaultInjector.Intervention;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.LeaseChecks;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.fixture.UsesFaults;
import io.polylock.tck.internal.harness.HarnessCapability;
import io.polylock.tck.internal.harness.StoreLimits;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TimeoutScale;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingSupplier;

/** STO: faults of the store. */
public abstract class StoreFaultRules extends RuleGroup {

    private static final Duration REQUEST_TIMEOUT = TimeoutScale.stretch(Duration.ofMillis(500));

    /** Longer than the expiry of any foreign value, so that a request that extends the value can be detected. */
    private static final Duration VERY_LONG_TTL = Duration.ofDays(30);

    private FaultInjector faults() {
        return environment().faults();
    }

    /** Ends the rule as not verified if the list is empty, because nothing would be tested. */
    private static <T> List<T> requireSome(List<T> interventions, HarnessCapability capability) {
        if (interventions.isEmpty()) {
            throw capability.notOffered();
        }
        return interventions;
    }

    private LockManager manager() {
        return manager(REQUEST_TIMEOUT);
    }

    private LockManager manager(Duration answerWithin) {
        return environment().manager(environment().backend(), options -> options.withAnswerWithin(answerWithin));
    }

    private Lease renewedLease(LockManager manager, String name) throws InterruptedException {
        return acquireWithin(time().renewedTtl(), manager.lock(name).withTtl(time().renewedTtl()));
    }

    /** Checks that the loss of the lease was reported once, and that its late release does not affect the successor. */
    private void assertLostToSuccessor(Lease lease, List<LossCause> losses, LockBackend other, LockRequest successor) {
        time().eventually("the loss is reported", TestTime.TIMEOUT, () -> !losses.isEmpty());
        assertFalse(lease.isHeld());
        ReleaseOutcome released = lease.release();
        assertEquals(1, losses.size(), "reports of the loss");
        assertHeld(other.renew(successor));
        // without an answered renewal, the release is the request that finds the connection broken after a restart
        time().assertInTime(
                        released != ReleaseOutcome.UNKNOWN || !LeaseChecks.isExpiry(losses.get(0)),
                        "a lease expired before a renewal found its loss, and its release was not answered");
        assertEquals(ReleaseOutcome.NOT_HELD, released);
    }

    private LockRequest acquireAsSuccessor(LockBackend other, Lease before) {
        LockRequest successor = environment().request(before.lockName(), TestTime.LONG_TTL);
        OptionalLong token = assertGranted(other.tryAcquire(successor)).fencingToken();
        if (other.feature(Fencing.class).isPresent() && !environment().limits().has(StoreLimits.Limit.COUNTER_TOKENS)) {
            assertTrue(
                    token.orElseThrow() > before.fencingToken().orElseThrow(),
                    "the fencing token " + token + " is not larger than " + before.fencingToken());
        }
        return successor;
    }

    private void assertFailsInTime(Executable request) {
        Outcome outcome = failureWithin(REQUEST_TIMEOUT, request).outcome();
        assertNotEquals(Outcome.REFUSED, outcome, "a store that has died cannot refuse a request");
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName(
            "STO-1 MUST report a store that died as unavailable within the timeout of a request, neither as granted nor as contended, and MUST keep the deadline of a wait")
    void sto1_aDeadStoreIsUnavailable() throws Exception {
        LockBackend backend = environment().backend();
        LockRequest holder =
                acquire(backend, environment().newLockName(), TestTime.LONG_TTL).withAnswerWithin(REQUEST_TIMEOUT);
        DistributedLock lock =
                environment().lockWithoutRenewal(manager(), environment().newLockName(), TestTime.LONG_TTL);
        acquireWithin(REQUEST_TIMEOUT, lock).close();

        faults().kill();

        LockRequest wanted = environment()
                .request(environment().newLockName(), TestTime.LONG_TTL)
                .withAnswerWithin(REQUEST_TIMEOUT);
        assertFailsInTime(() -> backend.tryAcquire(wanted));
        assertFailsInTime(() -> backend.renew(holder));
        assertFailsInTime(() -> backend.release(holder));
        AtomicBoolean ran = new AtomicBoolean();
        Duration wait = Duration.ofMillis(500);
        long start = time().nanos();
        WorkerThread<Boolean> waiter = threads().start(() -> {
            lock.run(wait, lease -> ran.set(true));
            return true;
        });
        assertInstanceOf(LockBackendException.class, threads().failure(waiter, TestTime.TIMEOUT));
        Duration took = time().since(start);
        assertTrue(
                took.compareTo(wait) >= 0 && took.compareTo(TestTime.BEFORE_SAFETY_POLL) < 0, "the wait took " + took);
        assertFalse(ran.get(), "the protected code ran without the lock");
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName(
            "STO-2 MUST let TTLs continue while a store that keeps its data is down; afterwards a lock whose TTL has not ended still belongs to its owner, and a waiting call gets it after the release")
    void sto2_aRestartChangesNothing() {
        LockBackend backend = environment().backend();
        String ended = environment().newLockName();
        acquire(backend, ended, time().ttl());
        LockRequest holder = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        DistributedLock lock =
                environment().lockWithoutRenewal(manager(), holder.name().value(), TestTime.LONG_TTL);
        WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(Duration.ofMinutes(1)));
        time().elapse(Duration.ofMillis(100));

        faults().kill();
        assertThrows(LockBackendException.class, () -> backend.renew(holder.withAnswerWithin(REQUEST_TIMEOUT)));
        time().outlast(time().ttl());
        faults().restart();
        environment().awaitAnswer(backend);

        if (environment().limits().has(StoreLimits.Limit.RESTART_EXTENDS_TTLS)) {
            time().untilExpiry(
                            "a lock ends after a restart",
                            TestTime.TIMEOUT,
                            () -> environment().isFree(backend, ended));
        } else {
            // A coarse store may notice only at its next tick that the TTL has ended.
            time().elapse(time().lag().isZero() ? Duration.ZERO : Duration.ofSeconds(1));
            assertTrue(
                    environment().isFree(backend, ended),
                    "the TTL did not continue while the store was down; if a restart of the store restarts its TTLs, override restartExtendsTtls()");
        }
        assertEquals(Ownership.HELD, backend.renew(holder), "the store has lost a lock in a crash");
        assertContended(backend.tryAcquire(environment().request(holder.name().value(), TestTime.LONG_TTL)));
        assertFalse(waiter.result().isDone(), "the waiting call has the lock of another owner");
        assertHeld(backend.release(holder));
        assertTrue(threads().join(waiter, TestTime.TIMEOUT).isHeld());
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName(
            "STO-3 MUST report a lease as lost after the store restarted without data, unless the backend has written it back, and MUST NOT restore it after another grant; fencing tokens still increase")
    void sto3_aRestartWithoutDataIsALoss() throws Exception {
        LockBackend other = environment().backend();
        FaultyBackend own = environment().faultyBackend();
        Lease lease = renewedLease(environment().manager(own), environment().newLockName());
        List<LossCause> losses = recordLosses(lease);
        time().elapse(Duration.ofMillis(5)); // a real restart takes at least this long

        faults().restartEmpty();
        environment().awaitAnswer(other);

        // The backend may have written the lease back. Then the rule removes it, so that another owner always gets the
        // lock.
        LockRequest writtenBack = own.lastAnswered().withAnswerWithin(TestTime.TIMEOUT);
        time().eventually("the lock is free", TestTime.TIMEOUT, () -> {
            var _ = other.release(writtenBack);
            return environment().isFree(other, lease.lockName());
        });
        time().elapse(time().renewedTtl().dividedBy(2)); // enough time for a renewal, which must not restore the lock
        boolean _ = time().within(time().renewedTtl(), () -> !lease.isHeld()); // the renewal may be late
        LockRequest successor = acquireAsSuccessor(other, lease);
        assertLostToSuccessor(lease, losses, other, successor);
        if (losses.contains(LossCause.TAKEN)) {
            throw new TooLateException(
                    "the renewal came while the other owner held the lock, so it could restore nothing");
        }
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName(
            "STO-4 MUST NOT let two owners hold a lock because of requests that were on their way to a store that hung for longer than the TTL")
    void sto4_lateRequestsLetNoTwoOwnersIn() throws Exception {
        String name = environment().newLockName();
        Duration ttl = time().renewedTtl();
        Duration answerWithin = ttl.dividedBy(5);
        Lease first =
                acquireWithin(answerWithin, manager(answerWithin).lock(name).withTtl(ttl));
        AtomicInteger inside = new AtomicInteger();
        AtomicBoolean broken = new AtomicBoolean();
        List<WorkerThread<Boolean>> waiters = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            DistributedLock lock = environment().lockWithoutRenewal(manager(answerWithin), name, TestTime.LONG_TTL);
            waiters.add(threads().start(() -> {
                lock.run(Duration.ofMinutes(1), lease -> {
                    if (inside.incrementAndGet() > 1 || first.isHeld()) {
                        broken.set(true);
                    }
                    time().elapse(Duration.ofMillis(50));
                    inside.decrementAndGet();
                });
                return true;
            }));
        }

        faults().pause();
        boolean renewalDue = first.remaining().compareTo(ttl.dividedBy(2)) > 0;
        time().elapse(ttl.multipliedBy(3).dividedBy(2));
        boolean stillHeld = first.isHeld();
        faults().resume();

        assertFalse(stillHeld, "the lease is valid although no renewal was answered for longer than the TTL");
        waiters.forEach(waiter -> assertTrue(threads().join(waiter, TestTime.TIMEOUT.plus(time().lag()))));
        assertFalse(broken.get(), "two owners held the lock at the same time");
        assertNotEquals(ReleaseOutcome.RELEASED, first.release());
        if (!renewalDue) {
            throw new TooLateException("a lease was almost over before the store was paused");
        }
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName(
            "STO-5 MUST end an interrupted wait while the store hangs, within the timeout of a request and with no lock held")
    void sto5_anInterruptEndsAWaitWhileTheStoreHangs() throws Exception {
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        DistributedLock lock = environment().lockWithoutRenewal(manager(), name, TestTime.LONG_TTL);
        acquireWithin(REQUEST_TIMEOUT, lock).close();

        faults().pause();
        Throwable end;
        try {
            WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(Duration.ofMinutes(10)));
            time().elapse(REQUEST_TIMEOUT.dividedBy(2));
            threads().interrupt(waiter);
            end = threads().failure(waiter, TestTime.BEFORE_SAFETY_POLL);
        } finally {
            faults().resume();
        }

        assertInstanceOf(InterruptedException.class, end);
        time().elapse(Duration.ofMillis(100)); // enough time for requests that were on their way
        time().eventually(
                        "the lock is free",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(other, name));
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName("STO-6 MUST close within a bounded time while the store hangs, and end all waiting calls")
    void sto6_closingIsBounded() throws Exception {
        LockManager manager = manager();
        Lease lease = acquireWithin(
                REQUEST_TIMEOUT,
                environment().lockWithoutRenewal(manager, environment().newLockName(), TestTime.LONG_TTL));
        DistributedLock another = manager.lock(environment().newLockName());

        faults().pause();
        try {
            WorkerThread<Lease> asking = threads().start(() -> another.acquire(Duration.ofMinutes(10)));
            time().elapse(Duration.ofMillis(100));
            WorkerThread<Boolean> closing = threads().start(() -> {
                manager.close();
                return true;
            });

            assertTrue(threads().join(closing, TestTime.TIMEOUT));
            assertInstanceOf(IllegalStateException.class, threads().failure(asking, TestTime.TIMEOUT));
            assertFalse(lease.isHeld());
        } finally {
            faults().resume();
        }
    }

    @Test
    @BackendRule
    @BreaksStore
    @DisplayName(
            "STO-7 MUST answer as before after the store dropped the scripts or statements that its clients had prepared")
    void sto7_droppedScriptsAreLoadedAgain() {
        LockBackend backend = environment().backend();
        String name = environment().newLockName();
        LockRequest holder = acquire(backend, name, TestTime.LONG_TTL);
        assertHeld(backend.renew(holder));

        assertContended(afterFlush(
                "an acquire", () -> backend.tryAcquire(environment().request(name, TestTime.LONG_TTL))));
        assertHeld(afterFlush("a renewal", () -> backend.renew(holder)));
        LockRequest last = holder;
        Optional<Handover> handover = backend.feature(Handover.class);
        if (handover.isPresent()) {
            LockRequest nextHolder = environment().request(name, TestTime.LONG_TTL);
            assertGranted(afterFlush("a hand-over", () -> handover.get().handOver(holder.owner(), nextHolder)));
            last = nextHolder;
        }
        LockRequest owner = last;
        assertHeld(afterFlush("a release", () -> backend.release(owner)));
        assertGranted(afterFlush("an acquire of a free lock", () -> backend.tryAcquire(owner)));
    }

    private <T> T afterFlush(String what, ThrowingSupplier<T> request) {
        faults().flushScripts();
        return assertDoesNotThrow(request, what + " after the store dropped the prepared scripts or statements");
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName(
            "STO-8 MUST NOT take, change or delete a foreign value in the place of a lock: for every request, it treats the lock as held by another owner or refuses the request")
    void sto8_aForeignValueIsNotChanged() {
        LockBackend backend = environment().backend();
        LockManager manager = environment().manager();
        for (Intervention value : requireSome(faults().foreignValues(), HarnessCapability.FOREIGN_VALUE)) {
            LockRequest asking = environment().request(environment().newLockName(), VERY_LONG_TTL);
            String name = asking.name().value();
            value.act().accept(asking.name());
            Duration end = assertNotTaken(value, () -> backend.tryAcquire(asking));

            assertNotOwned(value, () -> backend.renew(asking));
            assertNotOwned(value, () -> backend.release(asking));
            backend.feature(Handover.class)
                    .ifPresent(handover -> assertNotTaken(
                            value,
                            () -> handover.handOver(
                                    asking.owner(), environment().request(name, VERY_LONG_TTL))));
            Duration endNow =
                    assertNotTaken(value, () -> backend.tryAcquire(environment().request(name, VERY_LONG_TTL)));
            assertTrue(
                    endNow.compareTo(end) <= 0,
                    "the remaining time of the value (" + value + ") grew from " + end + " to " + endNow);

            DistributedLock lock = environment().lockWithoutRenewal(manager, name, TestTime.LONG_TTL);
            WorkerThread<Lease> waiter = threads().start(() -> lock.acquire(REQUEST_TIMEOUT));
            assertInstanceOf(LockException.class, threads().failure(waiter, TestTime.BEFORE_SAFETY_POLL), value.what());
        }
    }

    /** Returns the remaining time of the value; zero if the answer does not contain it. */
    private static Duration assertNotTaken(Intervention value, Supplier<Acquisition> request) {
        try {
            return assertInstanceOf(Acquisition.Contended.class, request.get(), value.what())
                    .freeIn()
                    .orElse(Duration.ZERO);
        } catch (LockBackendException e) {
            assertEquals(Outcome.REFUSED, e.outcome(), value.what());
            return Duration.ZERO;
        }
    }

    private static void assertNotOwned(Intervention value, Supplier<Ownership> request) {
        try {
            assertNotEquals(Ownership.HELD, request.get(), value.what());
        } catch (LockBackendException e) {
            assertEquals(Outcome.REFUSED, e.outcome(), value.what());
        }
    }

    @Test
    @BackendRule
    @BreaksStore
    @DisplayName("STO-9 MUST grant a lock as usual after the foreign value in its place was removed")
    void sto9_aRemovedForeignValueHasNoEffect() {
        LockBackend backend = environment().backend();
        List<String> names = new ArrayList<>();
        for (Intervention value : requireSome(faults().foreignValues(), HarnessCapability.FOREIGN_VALUE)) {
            LockRequest asking = environment().request(environment().newLockName(), TestTime.LONG_TTL);
            value.act().accept(asking.name());
            assertNotTaken(value, () -> backend.tryAcquire(asking));
            names.add(asking.name().value());
        }

        faults().forget();

        for (String name : names) {
            boolean free = assertDoesNotThrow(
                    () -> environment().isFree(backend, name),
                    "acquiring a lock after a foreign value in its place was removed");
            assertTrue(free, "lock '" + name + "' must be granted, because the foreign value in its place was removed");
        }
    }

    @Test
    @BackendRule
    @BreaksStore
    @DisplayName(
            "STO-10 MUST NOT report a lock as granted, contended, absent or held by another owner when the store refused the request, and MUST work as soon as the store accepts requests again")
    void sto10_aRefusedRequestGetsNoAnswer() {
        LockBackend backend = environment().backend();
        for (Intervention state : requireSome(faults().refusals(), HarnessCapability.REFUSE)) {
            LockRequest holder = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
            LockRequest released = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
            LockRequest wanted = environment().request(environment().newLockName(), TestTime.LONG_TTL);

            state.act().accept(new LockName(environment().newLockName()));
            assertThrows(LockBackendException.class, () -> backend.tryAcquire(withShortLimit(wanted)), state.what());
            assertHeldIfAnswered(state, () -> backend.renew(withShortLimit(holder)));
            Optional<Outcome> failedRelease =
                    assertHeldIfAnswered(state, () -> backend.release(withShortLimit(released)));
            faults().heal();

            assertTrue(environment().isFree(backend, wanted.name().value()), "a refused request was applied: " + state);
            assertHeld(backend.renew(holder));
            assertHeld(backend.release(holder));
            if (failedRelease.equals(Optional.of(Outcome.UNKNOWN))) {
                // The first release may have freed the lock.
                assertNotEquals(Ownership.OTHER_OWNER, backend.release(released), state.what());
            } else if (failedRelease.isPresent()) {
                assertEquals(Ownership.HELD, backend.release(released), "a refused release was applied: " + state);
            }
            assertTrue(environment().isFree(backend, released.name().value()), state.what());
        }
    }

    /** Shortens the timeout, because a client may try again until its end. */
    private static LockRequest withShortLimit(LockRequest request) {
        return request.withAnswerWithin(TestTime.SHORT_WAIT);
    }

    /** Returns the outcome if the request has failed. An answer must be HELD. */
    private static Optional<Outcome> assertHeldIfAnswered(Intervention state, Supplier<Ownership> request) {
        try {
            assertEquals(Ownership.HELD, request.get(), state.what());
            return Optional.empty();
        } catch (LockBackendException e) {
            return Optional.of(e.outcome());
        }
    }

    @Test
    @ManagerRule
    @UsesFaults
    @DisplayName(
            "STO-11 MUST grant a lock that ended early in the store to the next owner with a larger fencing token, and MUST report the loss to the previous holder, whose requests do not affect the successor")
    void sto11_anEarlyEndIsALoss() throws Exception {
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        Lease lease = renewedLease(environment().manager(), name);
        List<LossCause> losses = recordLosses(lease);

        try {
            faults().age(new LockName(name), time().renewedTtl().plus(time().lag()));
        } catch (RuntimeException hookFailed) {
            leases().assertStillHeld(lease); // the hook needs a lock that has not expired yet
            throw hookFailed;
        }

        LockRequest successor = acquireAsSuccessor(other, lease);
        assertLostToSuccessor(lease, losses, other, successor);
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName(
            "STO-12 MUST free the locks whose TTL has ended when the store's clock jumps forward, and MUST report the loss to their holders")
    void sto12_aClockThatJumpsForwardEndsLeases() throws Exception {
        LockBackend other = environment().backend();
        Lease lease = renewedLease(environment().manager(), environment().newLockName());
        List<LossCause> losses = recordLosses(lease);

        faults().jumpClock(Duration.ofHours(1));
        time().outlast(Duration.ZERO);

        LockRequest successor = acquireAsSuccessor(other, lease);
        assertLostToSuccessor(lease, losses, other, successor);
    }

    @Test
    @ManagerRule
    @BreaksStore
    @DisplayName(
            "STO-13 MUST keep other owners out when the store's clock is set back, and MUST NOT extend the validity of the lease")
    void sto13_aClockThatIsSetBackFreesNoLock() throws Exception {
        LockBackend other = environment().backend();
        String name = environment().newLockName();
        LockRequest kept = acquire(other, environment().newLockName(), TestTime.LONG_TTL);
        Lease lease = acquireShortLease(environment().manager(), name, time().ttl());
        List<LossCause> losses = recordLosses(lease);

        faults().jumpClock(Duration.ofHours(-1));

        assertContended(other.tryAcquire(environment().request(kept.name().value(), TestTime.LONG_TTL)));
        assertHeld(other.renew(kept));
        time().eventually("the validity ends", time().ttl().multipliedBy(2), () -> !lease.isHeld());
        time().eventually("the loss is reported", TestTime.TIMEOUT, () -> losses.equals(List.of(LossCause.EXPIRED)));
        faults().jumpClock(Duration.ofHours(1));
        time().untilExpiry(
                        "the TTL ends",
                        TestTime.BEFORE_SAFETY_POLL,
                        () -> environment().isFree(other, name));
        assertHeld(other.release(kept));
    }
}
