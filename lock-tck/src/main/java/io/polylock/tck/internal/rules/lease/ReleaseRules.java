// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import io.polylock.tck.internal.time.WorkerThread;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** REL: releases and their results. */
public abstract class ReleaseRules extends RuleGroup {

    private static final Duration SHORT = Duration.ofMillis(100);

    /** The end of a TTL in which REL-10 must have made an observation. */
    private static final Duration LAST_MOMENTS = Duration.ofMillis(70);

    @Test
    @BackendRule
    @DisplayName("REL-1 MUST free the lock at once when its owner releases it, and answer HELD")
    void rel1_theOwnerFreesTheLock() {
        LockBackend backend = environment().backend();
        String name = environment().newLockName();
        LockRequest owner = acquire(backend, name, TestTime.LONG_TTL);

        assertHeld(backend.release(owner));

        LockBackend other = environment().backend();
        LockRequest next = acquire(other, name, TestTime.LONG_TTL);
        assertEquals(
                Ownership.HELD,
                backend.release(next),
                "a release with the owner's token, by another client of the store");
        acquire(other, name, TestTime.LONG_TTL);
    }

    @Test
    @BackendRule
    @DisplayName("REL-2 MUST NOT free a lock that another owner token holds, and MUST answer OTHER_OWNER")
    void rel2_refusesAForeignToken() {
        LockBackend backend = environment().backend();
        String name = environment().newLockName();
        LockRequest late = acquire(backend, name, SHORT);
        time().outlast(SHORT.multipliedBy(2));
        LockRequest successor = acquire(backend, name, TestTime.LONG_TTL);

        assertEquals(Ownership.OTHER_OWNER, backend.release(late), "the answer to a late holder");
        assertEquals(
                Ownership.OTHER_OWNER,
                environment().backend().release(environment().request(name, TestTime.LONG_TTL)),
                "the answer to another owner; ABSENT if the late release freed the lock of the successor");
        for (int digit : new int[] {0, 31}) {
            assertEquals(
                    Ownership.OTHER_OWNER,
                    backend.release(Requests.withSimilarOwner(successor, digit)),
                    "a release with an owner token that differs from the holder's in digit " + digit + " of 0 to 31");
        }

        assertContended(backend.tryAcquire(environment().request(name, TestTime.LONG_TTL)));
        assertHeld(backend.release(successor));
    }

    @Test
    @BackendRule
    @DisplayName(
            "REL-3 MUST answer ABSENT when the lock has no owner: it was never taken, was released before, or has expired")
    void rel3_reportsThatNobodyHoldsTheLock() {
        LockBackend backend = environment().backend();
        assertEquals(
                Ownership.ABSENT,
                backend.release(environment().request(environment().newLockName(), TestTime.LONG_TTL)));

        LockRequest released = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        assertHeld(backend.release(released));
        LockRequest expired = acquire(backend, environment().newLockName(), SHORT);
        time().outlast(SHORT.multipliedBy(2));
        for (LockRequest last : List.of(released, expired)) {
            String state = last.equals(released) ? "released" : "expired";
            assertEquals(
                    Ownership.ABSENT,
                    backend.release(environment().request(last.name().value(), TestTime.LONG_TTL)),
                    "a release, by an owner that never held it, of a lock that was " + state);
            assertEquals(
                    Ownership.ABSENT,
                    backend.release(last),
                    "a release, by its last owner, of a lock that was " + state);
        }
    }

    @Test
    @ManagerRule
    @DisplayName(
            "REL-4 MUST do nothing on a second release of a lease: it sends no request, does not affect a successor, and returns the same result")
    void rel4_aSecondReleaseDoesNothing() throws Exception {
        FaultyBackend backend = environment().faultyBackend();
        String name = environment().newLockName();
        DistributedLock lock =
                environment().lockWithoutRenewal(environment().manager(backend), name, TestTime.LONG_TTL);
        Lease first = assertAcquired(lock.tryAcquire());
        assertEquals(ReleaseOutcome.RELEASED, first.release());
        Lease second = assertAcquired(lock.tryAcquire());
        int requests = backend.releases.get();

        assertEquals(ReleaseOutcome.RELEASED, first.release());
        first.close();

        assertEquals(requests, backend.releases.get(), "requests sent by a second release");
        assertTrue(second.isHeld());
        assertContended(environment().backend().tryAcquire(environment().request(name, TestTime.LONG_TTL)));
        assertEquals(ReleaseOutcome.RELEASED, second.release());
    }

    @Test
    @ManagerRule
    @DisplayName("REL-5 MUST let any thread that has the lease release it")
    void rel5_anyThreadMayRelease() throws Exception {
        String name = environment().newLockName();
        Lease lease = assertAcquired(environment()
                .lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL)
                .tryAcquire());

        WorkerThread<ReleaseOutcome> other = threads().start(lease::release);

        assertEquals(ReleaseOutcome.RELEASED, threads().join(other, TestTime.TIMEOUT));
        assertTrue(environment().isFree(environment().backend(), name));
    }

    @Test
    @ManagerRule
    @DisplayName(
            "REL-6 MUST also release the lock on an interrupted thread, and keep the interrupt flag of this thread")
    void rel6_anInterruptedThreadReleases() throws Exception {
        String name = environment().newLockName();
        Lease lease = assertAcquired(environment()
                .lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL)
                .tryAcquire());

        WorkerThread<Boolean> interrupted = threads().start(() -> {
            Thread.currentThread().interrupt();
            assertEquals(ReleaseOutcome.RELEASED, lease.release());
            return Thread.interrupted();
        });

        assertTrue(threads().join(interrupted, TestTime.TIMEOUT), "the interrupt flag was lost");
        assertTrue(environment().isFree(environment().backend(), name));
    }

    @Test
    @ManagerRule
    @DisplayName(
            "REL-7 MUST inform a late holder: release() returns NOT_HELD and does not throw, close() throws once, and a successor keeps the lock")
    void rel7_aLateHolderIsInformed() throws Exception {
        LockManager manager = environment().manager();
        String name = environment().newLockName();
        Lease late = acquireShortLease(manager, name, time().scaled(SHORT));
        time().outlast(time().scaled(SHORT).plus(SHORT));
        Lease successor = assertAcquired(environment()
                .lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL)
                .tryAcquire());

        assertFalse(late.isHeld());
        assertEquals(ReleaseOutcome.NOT_HELD, late.release());
        assertThrows(LeaseLostException.class, late::close);
        assertDoesNotThrow(late::close);

        assertTrue(successor.isHeld());
        assertEquals(
                ReleaseOutcome.RELEASED,
                successor.release(),
                "the release of the successor after that of a late holder");
    }

    @Test
    @ManagerRule
    @DisplayName(
            "REL-8 MUST distinguish two leases of one manager and thread: the earlier one cannot free the lock of the later one")
    void rel8_everyLeaseHasItsOwnToken() throws Exception {
        LockManager manager = environment().manager();
        String name = environment().newLockName();
        Lease earlier = acquireShortLease(manager, name, time().scaled(SHORT));
        time().outlast(time().scaled(SHORT).plus(SHORT));
        Lease later = assertAcquired(environment()
                .lockWithoutRenewal(manager, name, TestTime.LONG_TTL)
                .tryAcquire());

        assertEquals(ReleaseOutcome.NOT_HELD, earlier.release());

        assertTrue(manager.lock(name).tryAcquire().isEmpty(), "the later lease was freed");
        assertEquals(ReleaseOutcome.RELEASED, later.release());
    }

    @Test
    @BackendRule
    @DisplayName(
            "REL-9 MUST compare the owner token and free the lock in one step, so that a release never frees the lock of a successor, whenever it arrives")
    void rel9_aReleaseIsOneStep() {
        LockBackend backend = environment().backend();
        LockBackend other = environment().backend();

        Consumer<LockRequest> release = late -> ownershipIfAnswered(() -> backend.release(late));
        Consumer<LockRequest> check = successor -> {
            assertFalse(
                    environment().isFree(other, successor.name().value()),
                    "a late release freed the lock of its successor: the write itself must compare the owner token");
            assertHeld(other.release(successor));
        };

        new ExpiryRace(this, backend, other).run(release, check); // first, because it may make the kit repeat the rule
        new DuplicateRace(this, backend, other).run(release, check);
    }

    @Test
    @BackendRule
    @DisplayName(
            "REL-10 MUST compare the owner token until the TTL ends, so that another owner cannot release, renew, hand over or acquire a lock that is about to expire")
    void rel10_theOwnerIsComparedUntilTheEnd() {
        LockBackend backend = environment().backend();
        LockBackend other = environment().backend();

        assertRefusedUntilTheEnd(backend, "released", stranger -> other.release(stranger) == Ownership.HELD);
        assertRefusedUntilTheEnd(backend, "renewed", stranger -> other.renew(stranger) == Ownership.HELD);
        other.feature(BatchRenewal.class)
                .ifPresent(batch -> assertRefusedUntilTheEnd(
                        backend,
                        "renewed, in a batch,",
                        stranger ->
                                batch.renewAll(List.of(stranger)).contains(new RenewResult.Answered(Ownership.HELD))));
        other.feature(Handover.class)
                .ifPresent(handover -> assertRefusedUntilTheEnd(
                        backend,
                        "handed over",
                        stranger -> handover.handOver(OwnerToken.random(), stranger) instanceof Acquisition.Granted));
    }

    /** Tests up to five leases, until one of them was observed in its last moments. A violation in any of them fails the rule. */
    private void assertRefusedUntilTheEnd(LockBackend backend, String verb, Predicate<LockRequest> succeeds) {
        for (int lease = 0; lease < 5; lease++) {
            if (closestRefusal(backend, verb, succeeds).compareTo(time().scaled(LAST_MOMENTS)) <= 0) {
                return;
            }
        }
        throw new TooLateException(
                "no request was answered in the last " + TestTime.millis(time().scaled(LAST_MOMENTS)) + " of a TTL");
    }

    /**
     * Sends the request of a stranger again and again while a lease ends, and checks each time that the lock is still taken.
     *
     * @return the most that was left of the TTL at the last request that was checked
     */
    private Duration closestRefusal(LockBackend backend, String verb, Predicate<LockRequest> succeeds) {
        Duration ttl = time().scaled(LAST_MOMENTS).multipliedBy(3);
        Duration validity = ttl.minus(drift(ttl));
        String name = environment().newLockName();
        String violation = "another owner " + verb + " a lock shortly before the end of its TTL";
        long start = time().nanos();
        acquire(backend, name, ttl);
        long granted = time().nanos();

        Duration closest = ttl;
        try {
            while (true) {
                Duration left = ttl.minus(time().since(granted));
                Acquisition afterwards = time().observe(start, validity, () -> {
                    assertFalse(succeeds.test(environment().request(name, TestTime.LONG_TTL)), violation);
                    return backend.tryAcquire(environment().request(name, ttl));
                });
                assertInstanceOf(Acquisition.Contended.class, afterwards, violation + ", or acquired it");
                closest = left;
                time().elapse(Duration.ofMillis(3));
            }
        } catch (TooLateException validityEnded) {
            time().untilExpiry(
                            "the lock ends by the TTL of its owner",
                            TestTime.TIMEOUT,
                            () -> environment().isFree(backend, name));
            return closest;
        }
    }
}
