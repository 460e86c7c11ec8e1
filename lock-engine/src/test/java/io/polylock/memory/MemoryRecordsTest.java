// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.Vote;
import io.polylock.spi.Vote.Refused.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MemoryRecordsTest {

    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration SHORT = Duration.ofSeconds(1);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final long LARGEST_TOKEN = (1L << 53) - 1;

    private final VirtualClock clock = new VirtualClock();
    private final MemoryRecords records = new MemoryRecords(clock, HOUR);
    private final LockRequest request = request("a", TTL);
    private final LockRequest otherRequest = request("a", TTL);

    private static LockRequest request(String name, Duration ttl) {
        return new LockRequest(new LockName(name), OwnerToken.random(), "label", ttl, Duration.ofSeconds(2));
    }

    private long granted(LockRequest request) {
        return token(records.acquire(request));
    }

    private static long token(Acquisition answer) {
        assertThat(answer).isInstanceOf(Acquisition.Granted.class);
        return ((Acquisition.Granted) answer).fencingToken().orElseThrow();
    }

    private static Duration freeIn(Acquisition answer) {
        assertThat(answer).isInstanceOf(Acquisition.Contended.class);
        return ((Acquisition.Contended) answer).freeIn().orElseThrow();
    }

    private long joined(LockRequest request) {
        Vote.Join vote = records.join(request, Optional.empty());
        assertThat(vote).isInstanceOf(Vote.Joined.class);
        return ((Vote.Joined) vote).token();
    }

    @Test
    void theFirstTokenIsTheClockInMicroseconds() {
        assertThat(granted(request)).isEqualTo(clock.epochMicros());
    }

    @Test
    void theNextTokenIsOneMoreIfTheClockHasNotMoved() {
        long first = granted(request);
        records.release(request);
        assertThat(granted(otherRequest)).isEqualTo(first + 1);
    }

    @Test
    void theNextTokenIsTheClockIfTheClockIsAhead() {
        granted(request);
        clock.advance(TTL);
        assertThat(granted(otherRequest)).isEqualTo(clock.epochMicros());
    }

    @Test
    void tokensGrowEvenIfTheClockGoesBack() {
        long first = granted(request);
        records.release(request);
        records.moveClock(Duration.ofDays(-1));
        assertThat(granted(otherRequest)).isEqualTo(first + 1);
    }

    @Test
    void tokensGrowAfterALossOfData() {
        long first = granted(request);
        records.clear();
        clock.advance(Duration.ofNanos(1_000));
        assertThat(granted(otherRequest)).isGreaterThan(first);
    }

    @Test
    void aLockExpiresExactlyWhenItsTtlEnds() {
        granted(request);
        clock.advance(TTL.minusNanos(1_000));
        assertThat(freeIn(records.acquire(otherRequest))).isEqualTo(Duration.ofNanos(1_000));
        clock.advance(Duration.ofNanos(1_000));
        assertThat(granted(otherRequest)).isPositive();
    }

    @Test
    void theTtlIsRoundedUpToAMicrosecond() {
        granted(request("a", TTL.plusNanos(1)));
        clock.advance(TTL);
        assertThat(freeIn(records.acquire(otherRequest))).isPositive();
    }

    @Test
    void aRepeatedAcquireGetsTheSameTokenAndRestartsTheTtl() {
        long token = granted(request);
        clock.advance(Duration.ofSeconds(20));
        assertThat(granted(request)).isEqualTo(token);
        assertThat(freeIn(records.acquire(otherRequest))).isEqualTo(TTL);
    }

    @Test
    void aRepeatedAcquireDoesNotShortenTheTtl() {
        granted(request);
        granted(new LockRequest(request.name(), request.owner(), "", Duration.ofSeconds(1), Duration.ofSeconds(2)));
        assertThat(freeIn(records.acquire(otherRequest))).isEqualTo(TTL);
    }

    @Test
    void aRenewalRestartsTheTtl() {
        granted(request);
        clock.advance(Duration.ofSeconds(20));
        assertThat(records.renew(request)).isEqualTo(Ownership.HELD);
        assertThat(freeIn(records.acquire(otherRequest))).isEqualTo(TTL);
    }

    @Test
    void aRenewalDoesNotShortenTheTtl() {
        granted(request);
        records.renew(
                new LockRequest(request.name(), request.owner(), "", Duration.ofSeconds(1), Duration.ofSeconds(2)));
        assertThat(freeIn(records.acquire(otherRequest))).isEqualTo(TTL);
    }

    @Test
    void aRenewalDoesNotReviveAnExpiredLock() {
        granted(request);
        clock.advance(TTL);
        assertThat(records.renew(request)).isEqualTo(Ownership.ABSENT);
        assertThat(granted(otherRequest)).isPositive();
        assertThat(records.renew(request)).isEqualTo(Ownership.OTHER_OWNER);
    }

    @Test
    void onlyTheOwnerCanReleaseALock() {
        granted(request);
        assertThat(records.release(otherRequest)).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(records.release(request)).isEqualTo(Ownership.HELD);
        assertThat(records.release(request)).isEqualTo(Ownership.ABSENT);
    }

    @Test
    void aHandOverRestartsTheTtlAndCreatesANewToken() {
        long token = granted(request);
        clock.advance(Duration.ofSeconds(20));
        assertThat(token(records.handOver(request.owner(), otherRequest))).isGreaterThan(token);
        assertThat(records.renew(request)).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(freeIn(records.acquire(request("a", TTL)))).isEqualTo(TTL);
    }

    @Test
    void aRepeatedHandOverGetsTheSameToken() {
        granted(request);
        long token = token(records.handOver(request.owner(), otherRequest));
        assertThat(token(records.handOver(request.owner(), otherRequest))).isEqualTo(token);
    }

    @Test
    void onlyTheOwnerCanHandOverALock() {
        granted(request("a", TTL));
        assertThat(records.handOver(request.owner(), otherRequest)).isInstanceOf(Acquisition.Contended.class);
    }

    @Test
    void aFreeLockCannotBeHandedOver() {
        assertThat(records.handOver(request.owner(), otherRequest))
                .isEqualTo(new Acquisition.Contended(Optional.empty()));
        assertThat(records.size()).isZero();
    }

    @Test
    void joinCreatesAndStoresAToken() {
        long token = joined(request);
        records.release(request);
        assertThat(granted(otherRequest)).isEqualTo(token + 1);
    }

    @Test
    void joinReturnsTheSameIncarnationAndItsAgeUntilTheDataIsLost() {
        Vote.Joined first = (Vote.Joined) records.join(request, Optional.empty());
        clock.advance(Duration.ofMinutes(2));
        Vote.Joined second = (Vote.Joined) records.join(otherRequest, Optional.empty());
        assertThat(first.age()).isZero();
        assertThat(second.age()).isEqualTo(Duration.ofMinutes(2));
        assertThat(second.incarnation()).isEqualTo(first.incarnation());
        records.clear();
        Vote.Joined third = (Vote.Joined) records.join(request, Optional.empty());
        assertThat(third.incarnation()).isNotEqualTo(first.incarnation());
        assertThat(third.age()).isZero();
    }

    @Test
    void joinTakesTheLockFromTheGiverOfAHandOver() {
        joined(request);
        assertThat(records.join(otherRequest, Optional.empty())).isInstanceOf(Acquisition.Contended.class);
        assertThat(records.join(otherRequest, Optional.of(request.owner()))).isInstanceOf(Vote.Joined.class);
        assertThat(records.renew(request)).isEqualTo(Ownership.OTHER_OWNER);
    }

    @Test
    void confirmStoresALargerToken() {
        long token = joined(request) + 500;
        assertThat(confirm(request, token, Duration.ofSeconds(1))).isEqualTo(new Vote.Confirmed());
        records.release(request);
        assertThat(granted(otherRequest)).isEqualTo(token + 1);
    }

    @Test
    void confirmRefusesAnOwnerThatDoesNotHoldTheLock() {
        long token = joined(request) + 1;
        assertThat(confirm(otherRequest, token, Duration.ofSeconds(1))).isEqualTo(new Vote.Refused(Reason.NOT_OWNER));
        clock.advance(TTL);
        assertThat(confirm(request, token, Duration.ofSeconds(1))).isEqualTo(new Vote.Refused(Reason.NOT_OWNER));
    }

    @Test
    void confirmAcceptsAnEqualTokenAndRefusesASmallerOne() {
        long token = joined(request) + 500;
        assertThat(confirm(request, token, Duration.ofSeconds(1))).isEqualTo(new Vote.Confirmed());
        assertThat(confirm(request, token, Duration.ofSeconds(1))).isEqualTo(new Vote.Confirmed());
        assertThat(confirm(request, token - 1, Duration.ofSeconds(1))).isEqualTo(new Vote.Refused(Reason.OUTDATED));
    }

    @Test
    void confirmRefusesATokenAfterALossOfData() {
        Vote.Joined joined = (Vote.Joined) records.join(request, Optional.empty());
        records.clear();
        long token = joined(request) + 500;
        assertThat(records.confirm(request, joined.incarnation(), token, Duration.ofSeconds(1)))
                .isEqualTo(new Vote.Refused(Reason.FORGOTTEN));
        records.dropCounter(request.name().value());
        assertThat(confirm(request, token, Duration.ofSeconds(1))).isEqualTo(new Vote.Refused(Reason.FORGOTTEN));
    }

    /** Confirms a token with the current incarnation, which a join of another lock returns. */
    private Vote.Confirmation confirm(LockRequest request, long token, Duration maxSkew) {
        LockRequest probe = new LockRequest(
                new LockName("probe"), OwnerToken.random(), "", Duration.ofMillis(10), Duration.ofSeconds(1));
        Vote.Join joined = records.join(probe, Optional.empty());
        records.release(probe);
        return records.confirm(request, ((Vote.Joined) joined).incarnation(), token, maxSkew);
    }

    @Test
    void confirmRefusesATokenThatIsAheadOfTheClock() {
        joined(request);
        long ahead = clock.epochMicros() + 1_000_000;
        assertThat(confirm(request, ahead + 1, Duration.ofSeconds(1)))
                .isEqualTo(new Vote.Refused(Reason.AHEAD_OF_CLOCK));
        assertThat(confirm(request, ahead, Duration.ofSeconds(1))).isEqualTo(new Vote.Confirmed());
    }

    @Test
    void confirmRefusesATokenOf2To53WithAnySkew() {
        joined(request);
        assertRefusedByStore(() -> confirm(request, LARGEST_TOKEN + 1, Duration.ofSeconds(Long.MAX_VALUE)));
        assertThat(confirm(request, LARGEST_TOKEN, Duration.ofSeconds(Long.MAX_VALUE)))
                .isEqualTo(new Vote.Confirmed());
    }

    @Test
    void aTokenOf2To53IsRefusedBeforeAnyWrite() {
        useLargestToken();
        int size = records.size();
        assertRefusedByStore(() -> records.acquire(otherRequest));
        assertRefusedByStore(() -> records.join(otherRequest, Optional.empty()));
        assertThat(records.size()).isEqualTo(size);
        assertThat(records.renew(otherRequest)).isEqualTo(Ownership.ABSENT);
    }

    @Test
    void aHandOverThatWouldReach2To53LeavesTheLockToItsHolder() {
        granted(request);
        confirm(request, LARGEST_TOKEN, Duration.ofSeconds(Long.MAX_VALUE));
        assertRefusedByStore(() -> records.handOver(request.owner(), otherRequest));
        assertThat(records.renew(request)).isEqualTo(Ownership.HELD);
    }

    private void useLargestToken() {
        granted(request);
        confirm(request, LARGEST_TOKEN, Duration.ofSeconds(Long.MAX_VALUE));
        records.release(request);
    }

    private static void assertRefusedByStore(org.assertj.core.api.ThrowableAssert.ThrowingCallable step) {
        assertThatThrownBy(step)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.REFUSED));
    }

    @Test
    void theLastTokenIsKeptForTheRetentionAfterTheTtl() {
        long token = granted(request);
        clock.advance(TTL.plus(HOUR).minusNanos(1_000));
        records.moveClock(Duration.ofDays(-1)); // without the last token, the next one would be smaller
        sweep();
        records.moveClock(Duration.ofDays(1));
        sweep();
        records.moveClock(Duration.ofDays(-1));
        assertThat(granted(otherRequest)).isEqualTo(token + 1);
    }

    @Test
    void theLastTokenIsDroppedAfterTheRetention() {
        granted(request);
        clock.advance(TTL.plus(HOUR));
        sweep();
        records.moveClock(Duration.ofDays(-1));
        assertThat(granted(otherRequest))
                .isEqualTo(clock.epochMicros() - Duration.ofDays(1).toNanos() / 1_000);
    }

    @Test
    void aRenewalRestartsTheRetention() {
        long token = granted(request);
        clock.advance(Duration.ofSeconds(29));
        records.renew(request);
        clock.advance(HOUR.plusSeconds(29));
        sweep();
        records.moveClock(Duration.ofDays(-1));
        assertThat(granted(otherRequest)).isEqualTo(token + 1);
    }

    @Test
    void theRetentionOfATokenAheadOfTheClockStartsWhenTheClockReachesIt() {
        joined(request);
        long ahead = clock.epochMicros() + Duration.ofHours(5).toNanos() / 1_000;
        confirm(request, ahead, Duration.ofHours(6));
        clock.advance(Duration.ofHours(6).minusNanos(1_000));
        sweep();
        records.moveClock(Duration.ofDays(-1));
        assertThat(granted(otherRequest)).isEqualTo(ahead + 1);
    }

    /** Removes all expired records, because each request removes a few of them. */
    private void sweep() {
        for (int i = 0; i < 256; i++) {
            LockRequest other = request("sweep", Duration.ofMillis(10));
            granted(other);
            records.release(other);
        }
    }

    @Test
    void memoryDoesNotGrowWithTheNumberOfNames() {
        int largest = 0;
        for (int i = 0; i < 5_000; i++) {
            LockRequest request = request("lock " + i, Duration.ofSeconds(1));
            granted(request);
            if (i % 2 == 0) {
                records.release(request);
            }
            clock.advance(Duration.ofSeconds(10));
            largest = Math.max(largest, records.size());
        }
        assertThat(largest).isLessThan(1_000);
    }

    @Test
    void listsHeldLocksPageByPage() {
        List<String> names = List.of("a", "b", "c", "d", "e");
        names.forEach(name -> granted(request(name, TTL)));
        granted(request("ended", Duration.ofMillis(10)));
        clock.advance(Duration.ofMillis(10));
        List<String> seen = new ArrayList<>();
        Optional<String> next = Optional.empty();
        do {
            var page = records.list(next, 2);
            page.holders().forEach(holder -> seen.add(holder.name()));
            next = page.next();
        } while (next.isPresent());
        assertThat(seen).isEqualTo(names);
    }

    @Test
    void revokeKeepsTheLastToken() {
        long token = granted(request);
        assertThat(records.revoke("a", "").orElseThrow().label()).contains("label");
        assertThat(records.revoke("a", "")).isEmpty();
        assertThat(records.renew(request)).isEqualTo(Ownership.ABSENT);
        assertThat(granted(otherRequest)).isEqualTo(token + 1);
    }

    @Test
    void inspectShowsOnlyTheFirstDigitsOfTheOwnerToken() {
        granted(request);
        assertThat(records.inspect("a").orElseThrow().ownerHint())
                .isEqualTo(request.owner().value().substring(0, 8));
    }

    /** A manager refuses these limits. A direct call with one of them must not return the same page forever. */
    @ParameterizedTest
    @ValueSource(ints = {Integer.MIN_VALUE, 0, 1_001})
    void listingEndsEvenWithAnInvalidPageLimit(int limit) {
        granted(request("a", SHORT));
        granted(request("b", SHORT));
        clock.advance(SHORT);
        granted(request("c", TTL));

        List<String> seen = new ArrayList<>();
        Optional<String> after = Optional.empty();
        int pages = 0;
        do {
            Inspection.Page page = records.list(after, limit);
            page.holders().forEach(holder -> seen.add(holder.name()));
            after = page.next();
            pages++;
        } while (after.isPresent() && pages < 10);

        assertThat(after).isEmpty();
        assertThat(seen).containsExactly("c");
    }
}
