// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.EarlyExpiry;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.TooLateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** REN: renewals of a lock in the store. */
@BackendRule
public abstract class RenewRules extends RuleGroup {

    private static final Duration SHORT = Duration.ofMillis(100);

    /** The largest number of leases that a manager renews by one request. */
    private static final int LARGEST_BATCH = 256;

    private static final int MOST_RENEWALS_IN_A_RACE = 10;

    private static final RenewResult HELD = new RenewResult.Answered(Ownership.HELD);
    private static final RenewResult ABSENT = new RenewResult.Answered(Ownership.ABSENT);
    private static final RenewResult OTHER_OWNER = new RenewResult.Answered(Ownership.OTHER_OWNER);

    @Test
    @DisplayName("REN-1 MUST restart the TTL when the owner renews its lock, and answer HELD")
    void ren1_restartsTheTtl() throws Exception {
        LockBackend backend = environment().backend();
        EarlyExpiry.checkIfLagging(this, backend, EarlyExpiry.Start.RENEWAL);
        // 400 ms more than whole seconds, also in a repetition, so that rounding up exceeds the grace
        Duration ttl = Duration.ofSeconds(time().ttl().toMillis() / 500).plusMillis(400);
        String name = environment().newLockName();
        long start = time().nanos();
        LockRequest owner = acquire(backend, name, ttl);
        time().elapse(ttl.dividedBy(2));
        long renewed = time().nanos();
        assertHeldWithin(start, ttl, () -> backend.renew(owner));
        long answered = time().nanos();

        time().elapse(ttl.multipliedBy(3).dividedBy(4));
        assertContended(time().observe(
                        renewed, ttl, () -> backend.tryAcquire(environment().request(name, ttl))));
        time().outlast(ttl.plus(ExpiryRules.GRACE).minus(time().since(answered)));
        assertTrue(
                environment().isFree(backend, name),
                "a lock that was renewed for " + ttl + " is still taken " + ExpiryRules.GRACE + " after its end");
        time().requireWithin(renewed, ttl.plus(time().lag()).plus(time().scaled(Duration.ofMillis(600))));
    }

    @Test
    @DisplayName("REN-2 MUST NOT extend a lock that another owner token holds, and MUST answer OTHER_OWNER")
    void ren2_refusesAForeignToken() {
        LockBackend backend = environment().backend();
        String name = environment().newLockName();
        LockRequest late = acquire(backend, name, SHORT);
        time().outlast(SHORT.multipliedBy(2));
        long start = time().nanos();
        acquire(backend, name, time().ttl());

        assertOtherOwner(
                start,
                time().ttl(),
                () -> backend.renew(late.withTtl(TestTime.LONG_TTL)),
                "a renewal by a late holder");

        time().untilExpiry(
                        "the successor's TTL ends, which the renewal of a stranger must not restart",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(backend, name));

        LockRequest holder = acquire(backend, name, TestTime.LONG_TTL);
        assertEquals(Ownership.OTHER_OWNER, backend.renew(late.withTtl(Duration.ofMillis(10))));
        for (int digit : new int[] {0, 31}) {
            assertEquals(
                    Ownership.OTHER_OWNER,
                    backend.renew(Requests.withSimilarOwner(holder, digit)),
                    "a renewal with an owner token that differs from the holder's in digit " + digit + " of 0 to 31");
        }
        time().outlast(Duration.ofMillis(50));
        assertEquals(
                Ownership.HELD,
                backend.release(holder),
                "the owner's release, 50 ms after a refused renewal for 10 ms by another owner");
    }

    @Test
    @DisplayName("REN-3 MUST NOT restore a lock that has expired or was released, and MUST answer ABSENT")
    void ren3_doesNotRestoreAnEndedLock() {
        LockBackend backend = environment().backend();
        LockRequest expired = acquire(backend, environment().newLockName(), SHORT);
        assertNotRenewedJustAfterExpiry(backend);
        time().elapse(SHORT);
        assertEquals(
                Ownership.ABSENT,
                backend.renew(environment().request(expired.name().value(), SHORT)),
                "a renewal, by an owner that never held it, of a lock that has expired");
        assertEquals(Ownership.ABSENT, backend.renew(expired));
        assertTrue(environment().isFree(backend, expired.name().value()), "the renewal restored an expired lock");

        LockRequest released = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        assertHeld(backend.release(released));
        assertEquals(Ownership.ABSENT, backend.renew(released));
        assertTrue(environment().isFree(backend, released.name().value()), "the renewal restored a released lock");
    }

    /** Takes another sample if a request was slow, because a short grace period has ended by then. */
    private void assertNotRenewedJustAfterExpiry(LockBackend backend) {
        for (int sample = 0; sample < 5; sample++) {
            long start = time().nanos();
            LockRequest justExpired = acquire(backend, environment().newLockName(), SHORT);
            long ended = time().nanos() + SHORT.plus(time().lag()).toNanos();
            time().outlast(SHORT.plusMillis(20));
            // an exception is also correct: a quorum may not know the owner while its nodes end the lock one after
            // another
            assertNotEquals(
                    Optional.of(Ownership.HELD),
                    ownershipIfAnswered(() -> backend.renew(justExpired)),
                    "a renewal 20 ms after the end of the TTL");
            time().requireWithin(ended, time().scaled(SHORT));
            if (time().lag().isPositive() || time().since(start).compareTo(SHORT.plusMillis(45)) < 0) {
                return;
            }
        }
    }

    @Test
    @DisplayName(
            "REN-4 MUST NOT move the expiry of a lock to an earlier time, so that a late duplicate of a renewal does no harm")
    void ren4_neverShortens() {
        LockBackend backend = environment().backend();
        LockRequest owner = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);

        assertHeld(backend.renew(owner.withTtl(SHORT)));

        time().outlast(SHORT.multipliedBy(2));
        assertFalse(environment().isFree(backend, owner.name().value()), "a renewal has shortened the TTL of its lock");
        assertHeld(backend.release(owner));
    }

    @Test
    @DisplayName("REN-5 MUST count the TTL from the renewal, and MUST NOT add it to the remaining time")
    void ren5_countsTheTtlFromTheRenewal() {
        LockBackend backend = environment().backend();
        long renewed = time().nanos();
        LockRequest owner = acquire(backend, environment().newLockName(), time().ttl());
        for (int i = 0; i < 50; i++) {
            long sent = time().nanos();
            assertHeldWithin(renewed, owner.ttl(), () -> backend.renew(owner));
            renewed = sent;
        }
        time().untilExpiry(
                        "the lock is free one TTL after its last renewal, which must replace the expiry and not add to it",
                        TestTime.TIMEOUT,
                        () -> environment().isFree(backend, owner.name().value()));
    }

    @Test
    @DisplayName(
            "REN-6 MUST renew each lease of a batch independently, so that a lease that is lost does not affect the others")
    void ren6_renewsEachLeaseOfABatchIndependently() throws Exception {
        LockBackend backend = environment().backend();
        BatchRenewal batch = environment().feature(backend, BatchRenewal.class);

        assertEachGetsItsTtl(backend, batch);
        assertEachGetsItsAnswer(backend, batch);
    }

    private void assertEachGetsItsTtl(LockBackend backend, BatchRenewal batch) {
        Duration ttl = time().ttl();
        long start = time().nanos();
        LockRequest held = acquire(backend, environment().newLockName(), ttl);
        LockRequest extended =
                acquire(backend, environment().newLockName(), ttl).withTtl(TestTime.LONG_TTL);
        String others =
                acquire(backend, environment().newLockName(), ttl).name().value();
        LockRequest stranger = environment().request(others, TestTime.LONG_TTL);
        time().elapse(ttl.dividedBy(2));

        long renewed = time().nanos();
        List<RenewResult> results = renewAll(batch, List.of(held, extended, stranger));
        assertFalse(
                results.subList(0, 2).contains(OTHER_OWNER) || results.get(2).equals(HELD),
                "the answers to two owners and a stranger: " + results);
        time().requireWithin(start, ttl);
        assertEquals(List.of(HELD, HELD, OTHER_OWNER), results);

        time().elapse(ttl.multipliedBy(3).dividedBy(4));
        assertContended(time().observe(
                        renewed,
                        ttl,
                        () -> backend.tryAcquire(
                                environment().request(held.name().value(), ttl))));
        time().outlast(ttl);
        assertHeld(backend.release(extended));
        assertTrue(environment().isFree(backend, others), "a batch extended a lock that another owner held");
    }

    private void assertEachGetsItsAnswer(LockBackend backend, BatchRenewal batch) {
        Map<LockRequest, RenewResult> expected = new LinkedHashMap<>();
        while (expected.size() < LARGEST_BATCH - 7) {
            expected.put(acquire(backend, environment().newLockName(), TestTime.LONG_TTL), HELD);
        }
        LockRequest late = acquire(backend, environment().newLockName(), SHORT);
        LockRequest expired = acquire(backend, environment().newLockName(), SHORT);
        time().outlast(SHORT.multipliedBy(2));
        LockRequest successor = acquire(backend, late.name().value(), TestTime.LONG_TTL);
        LockRequest notShortened = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        LockRequest last =
                acquire(backend, environment().newLockName(), TestTime.LONG_TTL).withTtl(TestTime.LONGER_TTL);
        expected.put(late, OTHER_OWNER); // the same lock as the next entry
        expected.put(successor, HELD);
        expected.put(notShortened.withTtl(SHORT), HELD);
        expected.put(expired.withTtl(TestTime.LONG_TTL), ABSENT);
        expected.put(environment().request(environment().newLockName(), SHORT), ABSENT);
        expected.put(environment().request(successor.name().value(), SHORT), OTHER_OWNER);
        expected.put(last, HELD);

        List<LockRequest> strangers = Stream.of(successor, expired, last)
                .map(lease -> environment().request(lease.name().value(), SHORT))
                .toList();
        assertEquals(
                List.of(OTHER_OWNER, ABSENT, OTHER_OWNER),
                assertDoesNotThrow(() -> batch.probeAll(strangers)),
                "the results of a probe");
        assertIterableEquals(
                expected.values(), renewAll(batch, List.copyOf(expected.keySet())), "the results of a batch");

        assertTrue(environment().isFree(backend, expired.name().value()), "a batch restored a lock that had expired");
        time().outlast(SHORT.multipliedBy(2));
        assertHeld(backend.release(notShortened));
        assertContended(backend.tryAcquire(environment().request(last.name().value(), SHORT)))
                .freeIn()
                .ifPresent(left ->
                        assertTrue(left.compareTo(TestTime.LONG_TTL) > 0, "a batch did not extend its last lease"));
        assertHeld(backend.release(last));
    }

    public static List<RenewResult> renewAll(BatchRenewal batch, List<LockRequest> requests) {
        List<RenewResult> results =
                assertDoesNotThrow(() -> batch.renewAll(requests), "a batch of " + requests.size() + " renewals");
        assertEquals(requests.size(), results.size(), "results of a batch");
        return results;
    }

    @Test
    @DisplayName("REN-7 MUST leave the lock with its owner when it renews it")
    void ren7_theLockStaysWithItsOwner() {
        LockBackend backend = environment().backend();
        LockRequest owner = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);

        assertHeld(backend.renew(owner));
        assertHeld(backend.renew(owner));

        assertContended(backend.tryAcquire(environment().request(owner.name().value(), TestTime.LONG_TTL)));
        assertHeld(backend.release(owner));
    }

    @Test
    @DisplayName(
            "REN-8 MUST compare the owner token and extend the lock in one step, so that a renewal never extends the lock of a successor, whenever it arrives")
    void ren8_aRenewalIsOneStep() {
        LockBackend backend = environment().backend();
        LockBackend other = environment().backend();

        Consumer<LockRequest> check = successor -> {
            assertContended(other.tryAcquire(
                            environment().request(successor.name().value(), SHORT)))
                    .freeIn()
                    .ifPresent(left -> assertTrue(
                            left.compareTo(successor.ttl().plusSeconds(1).plus(time().lag())) <= 0,
                            "a late renewal extended the lock of its successor from " + successor.ttl() + " to " + left
                                    + ": the write itself must compare the owner token"));
            assertHeld(other.release(successor));
        };

        new ExpiryRace(this, backend, other).run(late -> renewAndRelease(backend, late), check);
        // The copies only renew, so that a wrong release does not fail this rule.
        new DuplicateRace(this, backend, other).run(late -> renewWhileHeld(backend, late), check);
    }

    private static Optional<Ownership> renewForLonger(LockBackend backend, LockRequest late) {
        // A quorum with split answers waits for a hanging node, and must stop that before the successor gives up.
        LockRequest renewal =
                late.withTtl(TestTime.LONG_TTL.multipliedBy(2)).withAnswerWithin(TestTime.TIMEOUT.dividedBy(5));
        return ownershipIfAnswered(() -> backend.renew(renewal));
    }

    private static void renewWhileHeld(LockBackend backend, LockRequest late) {
        int left = MOST_RENEWALS_IN_A_RACE;
        while (left > 0 && renewForLonger(backend, late).equals(Optional.of(Ownership.HELD))) {
            left--;
        }
    }

    /** Releases the lock if the renewal may have been in time, so that the successor gets it. */
    private static void renewAndRelease(LockBackend backend, LockRequest late) {
        if (renewForLonger(backend, late).orElse(Ownership.HELD) == Ownership.HELD) {
            Object _ = ownershipIfAnswered(() -> backend.release(late));
        }
    }

    @Test
    @DisplayName(
            "REN-9 MUST accept for a renewal every TTL that it accepts for an acquire request, and MUST NOT keep the lock for a shorter time")
    void ren9_acceptsEveryTtl() {
        LockBackend backend = environment().backend();
        LockRequest longest = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        for (Duration ttl : ExpiryRules.LONG_TTLS.reversed()) {
            assertHeld(backend.renew(longest.withTtl(ttl)));
            ExpiryRules.assertKeptLong(this, backend, longest.withTtl(ttl));
        }
        assertHeld(backend.renew(longest.withTtl(Duration.ofMillis(10))));
        ExpiryRules.assertKeptLong(this, backend, longest.withTtl(ExpiryRules.LONG_TTLS.getFirst()));
        assertHeld(backend.release(longest));

        Duration ttl = time().scaled(Duration.ofMillis(50));
        Duration odd = ttl.plusNanos(10_999_999);
        int samples = ExpiryRules.samplesOfShortTtl(time());
        List<Duration> kept = new ArrayList<>();
        for (int round = 0; round < 40 && kept.size() < samples; round++) {
            long acquired = time().nanos();
            LockRequest owner = acquire(backend, environment().newLockName(), ttl);
            long start = time().nanos();
            if (ownershipIfAnswered(() -> backend.renew(owner.withTtl(odd))).equals(Optional.of(Ownership.HELD))) {
                kept.add(measureTtlSince(backend, owner.withTtl(odd), start));
                assertAtLeast(odd, kept, "the time for which a renewed lock was kept");
            } else {
                assertAtLeast(
                        ttl, List.of(time().since(acquired)), "the time until the owner could not renew its lock");
            }
        }
        if (kept.size() < samples) {
            throw new TooLateException(
                    "only " + kept.size() + " of 40 renewals arrived within a TTL of " + TestTime.millis(ttl));
        }
    }

    private Duration measureTtlSince(LockBackend backend, LockRequest renewal, long start) {
        time().elapse(renewal.ttl().minusMillis(5).minus(time().since(start)));
        acquireWhenFree(backend, renewal.name().value(), TestTime.LONG_TTL, Duration.ofNanos(100_000));
        return time().since(start);
    }
}
