// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import io.polylock.spi.Vote.Joined.Before;
import io.polylock.spi.Vote.Refused.Reason;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** QUO: a store as a node of a quorum. */
@BackendRule
public abstract class QuorumMemberRules extends RuleGroup {

    private static final Duration SKEW = Duration.ofSeconds(1);
    private static final Vote CONFIRMED = new Vote.Confirmed();

    private static Vote.Joined assertJoined(Vote vote) {
        return assertInstanceOf(Vote.Joined.class, vote, "the lock was free, so the node must join");
    }

    private static Vote refused(Reason reason) {
        return new Vote.Refused(reason);
    }

    @Test
    @OnEveryFreeLock
    @DisplayName("QUO-1 MUST take the lock by a join as by an acquire request, and answer contended to other owners")
    void quo1_joiningTakesTheLock() {
        LockBackend backend = environment().backend();
        QuorumMember member = environment().feature(backend, QuorumMember.class);
        LockRequest owner = environment().request(freeLock(backend), TestTime.LONG_TTL);

        Vote.Joined joined = assertJoined(member.join(owner, Optional.empty()));

        assertContended(backend.tryAcquire(environment().request(owner.name().value(), TestTime.LONG_TTL)));
        assertInstanceOf(
                Acquisition.Contended.class,
                member.join(environment().request(owner.name().value(), TestTime.LONG_TTL), Optional.empty()));
        assertEquals(
                joined.token(),
                assertJoined(member.join(owner, Optional.empty())).token(),
                "a repeated join");
        assertHeld(backend.release(owner));
    }

    @Test
    @OnEveryFreeLock
    @DisplayName("QUO-2 MUST store the fencing token that it creates, so that a later join creates a larger one")
    void quo2_joiningStoresItsToken() {
        LockBackend backend = environment().backend();
        QuorumMember member = environment().feature(backend, QuorumMember.class);
        String name = freeLock(backend);
        long last = 0;
        for (int i = 0; i < 5; i++) {
            boolean expires = i == 2;
            LockRequest owner = environment().request(name, expires ? Duration.ofMillis(50) : TestTime.LONG_TTL);
            long token = assertJoined(member.join(owner, Optional.empty())).token();
            assertTrue(token > last, token + " is not larger than " + last);
            last = token;
            if (expires) {
                time().outlast(owner.ttl().multipliedBy(3));
            } else {
                assertHeld(backend.release(owner));
            }
        }
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "QUO-3 MUST confirm a larger token for the owner, answer a repeated confirm like the first, and create a still larger token afterwards")
    void quo3_confirmsForTheOwner() {
        LockBackend backend = environment().backend();
        QuorumMember member = environment().feature(backend, QuorumMember.class);
        LockRequest owner = environment().request(freeLock(backend), TestTime.LONG_TTL);
        Vote.Joined joined = assertJoined(member.join(owner, Optional.empty()));
        long token = joined.token() + 1_000;

        assertEquals(CONFIRMED, member.confirm(owner, joined.incarnation(), token, SKEW));
        assertEquals(CONFIRMED, member.confirm(owner, joined.incarnation(), token, SKEW), "a repeated confirm");

        assertHeld(backend.release(owner));
        LockRequest next = environment().request(owner.name().value(), TestTime.LONG_TTL);
        assertTrue(assertJoined(member.join(next, Optional.empty())).token() > token);
    }

    @Test
    @DisplayName(
            "QUO-4 MUST NOT confirm a token for anyone but the owner, or a token that is smaller than the stored one")
    void quo4_refusesOtherOwnersAndSmallerTokens() {
        LockBackend backend = environment().backend();
        QuorumMember member = environment().feature(backend, QuorumMember.class);
        LockRequest owner = environment().request(environment().newLockName(), TestTime.LONG_TTL);
        Vote.Joined joined = assertJoined(member.join(owner, Optional.empty()));
        String incarnation = joined.incarnation();
        LockRequest otherOwner = environment().request(owner.name().value(), TestTime.LONG_TTL);

        assertEquals(refused(Reason.NOT_OWNER), member.confirm(otherOwner, incarnation, joined.token() + 1_000, SKEW));
        assertEquals(CONFIRMED, member.confirm(owner, incarnation, joined.token() + 1_000, SKEW));
        assertEquals(refused(Reason.OUTDATED), member.confirm(owner, incarnation, joined.token() + 999, SKEW));
        assertHeld(backend.release(owner));
        assertEquals(refused(Reason.NOT_OWNER), member.confirm(owner, incarnation, joined.token() + 2_000, SKEW));
    }

    @Test
    @DisplayName(
            "QUO-5 MUST NOT confirm a token that, read as a time, is ahead of the node's clock by more than the skew")
    void quo5_refusesATokenFromTheFuture() {
        QuorumMember member = environment().feature(environment().backend(), QuorumMember.class);
        LockRequest owner = environment().request(environment().newLockName(), TestTime.LONG_TTL);
        Vote.Joined joined = assertJoined(member.join(owner, Optional.empty()));
        long hour = Duration.ofHours(1).toNanos() / 1_000;

        assertEquals(
                refused(Reason.AHEAD_OF_CLOCK),
                member.confirm(owner, joined.incarnation(), joined.clockMicros() + hour, SKEW));
        assertEquals(
                CONFIRMED,
                member.confirm(owner, joined.incarnation(), joined.clockMicros() + hour, Duration.ofHours(2)));
    }

    @Test
    @BreaksStore
    @DisplayName(
            "QUO-6 MUST report its incarnation and age: the same incarnation to every client, and a new one with a low age after it lost its data")
    void quo6_reportsItsIncarnationAndAge() {
        QuorumMember one = environment().feature(environment().backend(), QuorumMember.class);
        QuorumMember two = environment().feature(environment().backend(), QuorumMember.class);
        Vote.Joined first = assertJoined(
                one.join(environment().request(environment().newLockName(), TestTime.LONG_TTL), Optional.empty()));
        time().elapse(Duration.ofMillis(20));
        Vote.Joined second = assertJoined(
                two.join(environment().request(environment().newLockName(), TestTime.LONG_TTL), Optional.empty()));

        assertEquals(first.incarnation(), second.incarnation());
        assertFalse(first.age().isNegative());
        assertTrue(second.age().compareTo(first.age()) > 0, "the age does not increase");

        environment().faults().forget();
        Vote.Joined afterLoss = assertJoined(
                two.join(environment().request(environment().newLockName(), TestTime.LONG_TTL), Optional.empty()));
        assertNotEquals(first.incarnation(), afterLoss.incarnation());
        assertTrue(afterLoss.age().compareTo(second.age()) < 0, "the age after the loss of data is not smaller");
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "QUO-7 MUST let the heir, and no other owner, join while the giver holds the lock, and give it a larger token")
    void quo7_onlyTheHeirJoinsWhileTheGiverHoldsTheLock() {
        LockBackend backend = environment().backend();
        QuorumMember member = environment().feature(backend, QuorumMember.class);
        LockRequest giver = environment().request(freeLock(backend), TestTime.LONG_TTL);
        Vote.Joined joined = assertJoined(member.join(giver, Optional.empty()));
        long giverToken = joined.token();
        LockRequest nextHolder = environment().request(giver.name().value(), TestTime.LONG_TTL);
        LockRequest otherOwner = environment().request(giver.name().value(), TestTime.LONG_TTL);

        assertInstanceOf(Acquisition.Contended.class, member.join(otherOwner, Optional.of(nextHolder.owner())));
        long nextToken = assertJoined(member.join(nextHolder, Optional.of(giver.owner())))
                .token();

        assertTrue(nextToken > giverToken, nextToken + " is not larger than " + giverToken);
        assertEquals(refused(Reason.NOT_OWNER), member.confirm(giver, joined.incarnation(), nextToken + 1_000, SKEW));
        assertHeld(backend.release(nextHolder));
    }

    @Test
    @BreaksStore
    @DisplayName(
            "QUO-8 MUST NOT confirm a token if it has lost its data since the join, even if the owner holds its lock again")
    void quo8_refusesATokenFromBeforeALossOfData() {
        QuorumMember member = environment().feature(environment().backend(), QuorumMember.class);
        LockRequest owner = environment().request(environment().newLockName(), TestTime.LONG_TTL);
        Vote.Joined joined = assertJoined(member.join(owner, Optional.empty()));

        environment().faults().forget();
        Vote.Joined again = assertJoined(member.join(owner, Optional.empty()));
        long token = again.token() + 1_000;

        assertEquals(refused(Reason.FORGOTTEN), member.confirm(owner, joined.incarnation(), token, SKEW));
        assertEquals(CONFIRMED, member.confirm(owner, again.incarnation(), token, SKEW));
    }

    @Test
    @DisplayName(
            "QUO-9 MUST report the same memory when it is asked for it as in its answer to a join, and begin a memory if there is none")
    void quo9_reportsItsMemory() {
        QuorumMember member = environment().feature(environment().backend(), QuorumMember.class);
        Memory memory = member.memory(TestTime.TIMEOUT);
        time().elapse(Duration.ofMillis(20));
        LockRequest owner = environment().request(environment().newLockName(), TestTime.LONG_TTL);
        Vote.Joined joined = assertJoined(member.join(owner, Optional.empty()));

        assertEquals(memory.incarnation(), joined.incarnation());
        assertEquals(memory.incarnation(), member.memory(TestTime.TIMEOUT).incarnation());
        assertTrue(joined.age().compareTo(memory.age()) > 0, "the age does not increase");
        assertFalse(memory.age().isNegative());
    }

    @Test
    @DisplayName("QUO-10 MUST report its memory as old after an operator has vouched for it, and keep its incarnation")
    void quo10_isOldAfterAnOperatorVouched() {
        QuorumMember member = environment().feature(environment().backend(), QuorumMember.class);
        Memory before = member.memory(TestTime.TIMEOUT);

        Memory after = member.vouch(TestTime.TIMEOUT);

        LockRequest owner = environment().request(environment().newLockName(), TestTime.LONG_TTL);
        Vote.Joined joined = assertJoined(member.join(owner, Optional.empty()));
        assertEquals(before.incarnation(), after.incarnation());
        assertEquals(before.incarnation(), joined.incarnation());
        for (Duration age : List.of(after.age(), joined.age())) {
            assertTrue(age.compareTo(Duration.ofDays(3_650)) > 0, "the age is only " + age);
        }
    }

    @Test
    @OnEveryFreeLock
    @DisplayName(
            "QUO-11 MUST report whether the lock was free, held by the asking owner, or held by the giver before the join")
    void quo11_reportsThePreviousOwner() {
        QuorumMember member = environment().feature(environment().backend(), QuorumMember.class);
        LockRequest giver = environment().request(freeLock(environment().backend()), TestTime.LONG_TTL);
        LockRequest nextHolder = environment().request(giver.name().value(), TestTime.LONG_TTL);
        Optional<OwnerToken> from = Optional.of(giver.owner());

        assertEquals(
                Before.FREE, assertJoined(member.join(giver, Optional.empty())).before());
        assertEquals(
                Before.OWN, assertJoined(member.join(giver, Optional.empty())).before());
        assertEquals(Before.GIVERS, assertJoined(member.join(nextHolder, from)).before());
        assertEquals(Before.OWN, assertJoined(member.join(nextHolder, from)).before());
    }
}
