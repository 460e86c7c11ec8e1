// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.history.Hold;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.BreaksStore;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.harness.StoreLimits;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.time.WorkerThread;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** FEN: fencing tokens, by which a resource refuses late writes. */
public abstract class FencingRules extends RuleGroup {

    private static final Duration SHORT = Duration.ofMillis(100);

    private LockBackend backendWithFencing() {
        LockBackend backend = environment().backend();
        environment().feature(backend, Fencing.class);
        return backend;
    }

    private static long token(Lease lease) {
        return lease.fencingToken()
                .orElseThrow(
                        () -> new AssertionError("a grant has no fencing token although the backend declares Fencing"));
    }

    private long grant(LockBackend backend, LockRequest request) {
        return grantWithinTtl(backend, request)
                .fencingToken()
                .orElseThrow(
                        () -> new AssertionError("a grant has no fencing token although the backend declares Fencing"));
    }

    /** Grants a lock, and checks at once that its fencing token is larger than the previous one. Returns the token. */
    private long grantAfter(long previous, LockBackend backend, LockRequest request) {
        long token = grant(backend, request);
        assertTrue(token > previous, "the fencing tokens do not increase: " + token + " follows " + previous);
        return token;
    }

    @Test
    @BackendRule
    @DisplayName(
            "FEN-1 MUST give every grant a larger fencing token than all earlier grants of the lock, after a release, after an expiry, and from any client")
    void fen1_tokensIncrease() {
        List<LockBackend> clients = List.of(backendWithFencing(), environment().backend());
        String name = environment().newLockName();

        long token = 0;
        for (int i = 0; i < 10; i++) {
            // a client follows itself and the other one, after a release and after an expiry
            LockBackend backend = clients.get(i / 2 % 2);
            token = i % 3 == 2 ? grantAndLetExpire(token, backend, name) : grantAndRelease(token, backend, name);
        }
    }

    private long grantAndRelease(long previous, LockBackend backend, String name) {
        LockRequest request = environment().request(name, TestTime.LONG_TTL);
        long token = grantAfter(previous, backend, request);
        assertHeld(backend.release(request));
        return token;
    }

    private long grantAndLetExpire(long previous, LockBackend backend, String name) {
        Duration ttl = time().scaled(SHORT);
        long token = grantAfter(previous, backend, environment().request(name, ttl));
        time().outlast(ttl.plus(SHORT));
        return token;
    }

    @Test
    @ManagerRule
    @OnEveryFreeLock
    @DisplayName(
            "FEN-2 MUST keep the fencing token of a lease unchanged for its whole life, even after a successor got a larger one")
    void fen2_aLeaseKeepsItsToken() throws Exception {
        LockBackend backend = backendWithFencing();
        LockManager manager = environment().manager();
        String name = freeLock(backend);
        Lease lease = acquireShortLease(manager, name, time().scaled(SHORT));
        long token = token(lease);
        time().outlast(time().scaled(SHORT).plus(SHORT));
        Lease successor = assertAcquired(environment()
                .lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL)
                .tryAcquire());

        assertEquals(token, token(lease));
        assertTrue(token(successor) > token);
        successor.close();
        lease.release();
        assertEquals(token, token(lease));
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName(
            "FEN-3 MUST NOT change the fencing token of the holder when an attempt is refused or the lease is renewed")
    void fen3_refusedAttemptsDoNotChangeTheToken() {
        LockBackend backend = backendWithFencing();
        LockRequest holder = environment().request(freeLock(backend), TestTime.LONG_TTL);
        long token = grant(backend, holder);
        for (int i = 0; i < 10; i++) {
            assertContended(
                    backend.tryAcquire(environment().request(holder.name().value(), TestTime.LONG_TTL)));
            assertHeld(backend.renew(holder));
        }

        assertEquals(
                token,
                grant(backend, holder),
                "the token of a repeated request must be that of the grant, also after a renewal");
    }

    @Test
    @ManagerRule
    @DisplayName("FEN-4 MUST give fencing tokens in the order of the leases when many clients compete")
    void fen4_tokensFollowTheOrderOfLeases() {
        backendWithFencing();
        String name = environment().newLockName();
        Duration wait = Duration.ofMinutes(1).plus(time().lag().multipliedBy(4));
        Collection<Hold> history = new ConcurrentLinkedQueue<>();

        List<WorkerThread<Void>> threads = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            DistributedLock lock =
                    environment().lockWithoutRenewal(environment().manager(), name, TestTime.LONG_TTL);
            threads.add(threads().start(() -> {
                for (int round = 0; round < 10; round++) {
                    boolean expires = round == 5;
                    long invoked = time().nanos();
                    Lease lease = (expires ? lock.withTtl(time().ttl()) : lock).acquire(wait);
                    Hold hold = leases().hold(invoked, lease);
                    assertFalse(hold.tokens().isEmpty(), "a grant has no fencing token");
                    time().elapse(Duration.ofNanos(1_000)); // a lease without a duration has no place in the order
                    history.add(expires ? hold : leases().release(hold, lease));
                }
                return null;
            }));
        }
        threads.forEach(thread -> threads().join(thread, wait));

        assertEquals(40, history.size());
        assertNoFindings(history);
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @BreaksStore
    @DisplayName("FEN-5 MUST give larger fencing tokens even after the store has lost all its data")
    void fen5_tokensIncreaseAfterALossOfData() {
        LockBackend backend = backendWithFencing();
        environment().requireTokensOfClock();
        String name = freeLock(backend);

        long token = 0;
        for (int i = 0; i < 3; i++) {
            token = grantAfter(token, backend, environment().request(name, TestTime.LONG_TTL));
            environment().faults().forget();
            time().elapse(Duration.ofMillis(5));
        }
    }

    @Test
    @BackendRule
    @BreaksStore
    @DisplayName(
            "FEN-6 MUST give larger fencing tokens even after the store's clock was set back, so a timestamp alone is not enough")
    void fen6_tokensIncreaseWhenTheClockGoesBack() {
        LockBackend backend = backendWithFencing();
        String name = environment().newLockName();

        long token = 0;
        for (int i = 0; i < 3; i++) {
            token = grantAndRelease(token, backend, name);
            environment().faults().jumpClock(Duration.ofMinutes(-10));
        }
        token = grantAndLetExpire(token, backend, name);
        grantAndRelease(token, backend, name);

        environment().faults().jumpClock(Duration.ofMinutes(30));
    }

    @Test
    @BackendRule
    @DisplayName(
            "FEN-7 MUST give fencing tokens that are positive, below 2^53, and not behind the clock that creates them by more than its skew")
    void fen7_tokensAreInRangeAndFollowTheClock() {
        LockBackend backend = backendWithFencing();
        LockRequest known = environment().request(environment().newLockName(), TestTime.LONG_TTL);
        long first = grant(backend, known);
        assertHeld(backend.release(known));
        time().elapse(Duration.ofMillis(50));
        long other = grant(backend, environment().request(environment().newLockName(), TestTime.LONG_TTL));

        assertTrue(first > 0 && other < Fencing.TOKEN_LIMIT, first + ", " + other);
        if (environment().limits().has(StoreLimits.Limit.COUNTER_TOKENS)) {
            return;
        }
        assertTrue(
                other - first >= 40_000,
                "the first token " + other + " of a new lock does not follow the clock, because another lock had token "
                        + first + " 50 ms earlier; after a loss of data the store would repeat tokens."
                        + " If the tokens are a counter of the store, override hasCounterTokens(), or pass --counter-tokens");
        long next = grantAndLetExpire(first, backend, known.name().value());
        assertTrue(
                next - first >= 40_000,
                "token " + next + ", 50 ms after the same lock had token " + first + ", does not follow the clock");

        long last = grantAndRelease(next, backend, known.name().value());
        assertTrue(
                last - next >= 40_000,
                "token " + last + " of a lock that expired with token " + next + " does not follow the clock");
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName("FEN-8 MUST give the heir of a hand-over a larger fencing token than the giver")
    void fen8_anHeirHasALargerToken() {
        LockBackend backend = backendWithFencing();
        Handover handover = environment().feature(backend, Handover.class);
        LockRequest giver = environment().request(freeLock(backend), TestTime.LONG_TTL);
        long token = grant(backend, giver);
        LockRequest nextHolder = environment().request(giver.name().value(), TestTime.LONG_TTL);

        long nextToken = assertGranted(handover.handOver(giver.owner(), nextHolder))
                .fencingToken()
                .orElse(0);

        assertTrue(nextToken > token, nextToken + " is not larger than " + token);
        assertHeld(backend.release(nextHolder));
        assertTrue(grant(backend, environment().request(giver.name().value(), TestTime.LONG_TTL)) > nextToken);
    }
}
