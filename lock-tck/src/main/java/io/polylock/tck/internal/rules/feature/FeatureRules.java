// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.ListsAllLocks;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.Requests;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.rules.lease.ExpiryRules;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** HND, INS: hand-over and inspection by the backend. */
public abstract class FeatureRules extends RuleGroup {

    private static final Duration BRIEF = Duration.ofMillis(100);

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName("HND-1 MUST pass a lock from the giver to the heir in one step, with a new TTL")
    void hnd1_passesTheLockOn() throws Exception {
        LockBackend backend = environment().backend();
        Handover handover = environment().feature(backend, Handover.class);
        assertLongerTtlCounts(backend, handover);
        assertShorterTtlCounts(backend, handover);
    }

    private void assertLongerTtlCounts(LockBackend backend, Handover handover) {
        String name = freeLock(backend);
        long acquired = time().nanos();
        LockRequest giver = acquire(backend, name, time().ttl());
        LockRequest heir = environment().request(name, time().ttl().multipliedBy(2));

        long start = time().nanos();
        assertGranted(time().observe(acquired, giver.ttl(), () -> handover.handOver(giver.owner(), heir)));
        time().elapse(giver.ttl());

        assertOtherOwner(start, heir.ttl(), () -> backend.renew(giver), "a renewal by the giver after the hand-over");
        assertContended(time().observe(
                        start,
                        heir.ttl(),
                        () -> backend.tryAcquire(environment().request(name, TestTime.LONG_TTL))));
        assertHeldWithin(start, heir.ttl(), () -> backend.release(heir));
    }

    private void assertShorterTtlCounts(LockBackend backend, Handover handover) {
        Duration ttl = time().scaled(BRIEF);
        LockRequest giver = acquire(backend, freeLock(backend), TestTime.LONG_TTL);
        LockRequest nextHolder =
                Requests.withLabel(environment().request(giver.name().value(), ttl), "heir");
        assertGranted(time().observe(time().nanos(), ttl, () -> handover.handOver(giver.owner(), nextHolder)));
        backend.feature(Inspection.class)
                .flatMap(inspection -> inspection.inspect(nextHolder.name(), TestTime.TIMEOUT))
                .flatMap(Holder::label)
                .ifPresent(label -> assertEquals("heir", label, "the label of a lock that was handed over"));
        time().outlast(ttl.plus(ExpiryRules.GRACE));
        assertTrue(
                environment().isFree(backend, nextHolder.name().value()),
                "a lock that was handed over for " + ttl + " is still taken " + ExpiryRules.GRACE
                        + " after the end of that TTL; the longer TTL of the giver must not count");
    }

    @Test
    @BackendRule
    @DisplayName("HND-2 MUST NOT pass on a lock that the giver does not hold")
    void hnd2_passesOnlyWhatTheGiverHolds() {
        LockBackend backend = environment().backend();
        Handover handover = environment().feature(backend, Handover.class);
        LockRequest holder = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        LockRequest otherOwner = environment().request(holder.name().value(), TestTime.LONG_TTL);
        LockRequest nextHolder = environment().request(holder.name().value(), Duration.ofMillis(10));

        assertContended(handover.handOver(otherOwner.owner(), nextHolder));
        time().outlast(Duration.ofMillis(50));
        assertEquals(
                Ownership.HELD,
                backend.renew(holder),
                "the holder's renewal, 50 ms after a refused hand-over with a TTL of 10 ms");
        assertHeld(backend.release(holder));

        assertContended(handover.handOver(holder.owner(), nextHolder));
        assertTrue(environment().isFree(backend, holder.name().value()), "a free lock was handed over");

        LockRequest expired = acquire(backend, environment().newLockName(), BRIEF);
        time().outlast(BRIEF.multipliedBy(2));
        assertInstanceOf(
                Acquisition.Contended.class,
                handover.handOver(
                        expired.owner(), environment().request(expired.name().value(), TestTime.LONG_TTL)),
                "the answer to a giver whose lock has expired");
        assertTrue(environment().isFree(backend, expired.name().value()), "an expired lock was handed over");
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName("HND-3 MUST answer a repeated hand-over like the first")
    void hnd3_aRepeatedHandoverIsTheSame() {
        LockBackend backend = environment().backend();
        Handover handover = environment().feature(backend, Handover.class);
        LockRequest giver = acquire(backend, freeLock(backend), TestTime.LONG_TTL);
        LockRequest nextHolder = environment().request(giver.name().value(), TestTime.LONG_TTL);

        Acquisition first = handover.handOver(giver.owner(), nextHolder);

        assertGranted(first);
        assertEquals(first, handover.handOver(giver.owner(), nextHolder));
        assertHeld(backend.release(nextHolder));
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName(
            "INS-1 MUST show who holds a lock, for how much longer and with which fencing token, and no holder when the lock is free")
    void ins1_showsTheHolder() {
        LockBackend backend = environment().backend();
        Inspection inspection = environment().feature(backend, Inspection.class);
        LockName name = new LockName(freeLock(backend));
        assertEquals(Optional.empty(), inspection.inspect(name, TestTime.TIMEOUT));

        for (String label : List.of("first", "second")) {
            LockRequest owner = Requests.withLabel(environment().request(name.value(), TestTime.LONG_TTL), label);
            long start = time().nanos();
            Acquisition.Granted granted = assertGranted(backend.tryAcquire(owner));
            long taken = time().nanos();
            time().elapse(BRIEF);
            Duration most =
                    TestTime.LONG_TTL.minus(time().since(taken)).plusMillis(50).plus(time().lag());
            Holder holder = inspection
                    .inspect(name, TestTime.TIMEOUT)
                    .orElseThrow(() -> new AssertionError("inspection shows no holder"));
            Duration least =
                    TestTime.LONG_TTL.minus(time().since(start)).minusMillis(1).minus(time().lag());

            assertEquals(name.value(), holder.name());
            assertEquals(owner.owner().toString(), holder.ownerHint());
            holder.label().ifPresent(shown -> assertEquals(label, shown, "the holder's label"));
            Duration remaining = holder.remaining()
                    .orElseThrow(() -> new AssertionError("inspection shows a lock without an expiry"));
            assertTrue(
                    remaining.compareTo(most) <= 0 && remaining.compareTo(least) >= 0,
                    "remaining is " + remaining + ", not between " + least + " and " + most);
            assertEquals(granted.fencingToken(), holder.fencingToken());
            assertHeld(backend.release(owner));
            assertEquals(Optional.empty(), inspection.inspect(name, TestTime.TIMEOUT), "the holder of a released lock");
        }
        acquire(backend, name.value(), BRIEF);
        time().outlast(BRIEF.multipliedBy(2));
        assertEquals(Optional.empty(), inspection.inspect(name, TestTime.TIMEOUT), "the holder of an expired lock");
    }

    @Test
    @ManagerRule
    @ListsAllLocks
    @DisplayName(
            "INS-2 MUST list every lock that is held from the first page to the last, and no lock that had expired before, in pages of 1 to 1,000")
    void ins2_listsTheLocks() {
        LockBackend backend = environment().backend();
        Inspection inspection = environment().feature(backend, Inspection.class);
        String expired =
                acquire(backend, environment().newLockName(), BRIEF).name().value();
        Set<String> held = new HashSet<>();
        Map<String, LockRequest> freed = new HashMap<>();
        String prefix = environment().newLockName();
        for (int i = 0; i < 120; i++) {
            char letter = (char) ((i % 2 == 0 ? 'A' : 'a') + i % 26);
            LockRequest owner = acquire(backend, prefix + letter + i, TestTime.LONGER_TTL);
            if (i % 4 < 2) {
                held.add(owner.name().value());
            } else {
                freed.put(owner.name().value(), owner);
            }
        }
        time().outlast(BRIEF.multipliedBy(2));

        Inspection.Page first = inspection.list(Optional.empty(), 1, TestTime.TIMEOUT);
        assertTrue(
                first.next().isPresent() || names(first).containsAll(held),
                "a first page of about 1 lock has " + first.holders().size() + " locks and no next page");
        assertListed(held, listAll(inspection, Inspection.LARGEST_PAGE, page -> {}), Inspection.LARGEST_PAGE);
        Set<String> seen = listAll(
                inspection,
                7,
                page -> names(page).forEach(name -> {
                    LockRequest owner = freed.remove(name);
                    if (owner != null) {
                        assertHeld(backend.release(owner));
                    }
                }));
        assertListed(held, seen, 7);
        assertFalse(seen.contains(expired), "a lock that has expired is listed");
        Inspection checked = environment().manager().feature(Inspection.class).orElseThrow();
        for (int limit : new int[] {0, -1, Inspection.LARGEST_PAGE + 1}) {
            assertThrows(IllegalArgumentException.class, () -> checked.list(Optional.empty(), limit, TestTime.TIMEOUT));
        }
    }

    private static Set<String> names(Inspection.Page page) {
        return page.holders().stream().map(Holder::name).collect(Collectors.toSet());
    }

    private static void assertListed(Set<String> held, Set<String> seen, int limit) {
        Set<String> missing = new TreeSet<>(held);
        missing.removeAll(seen);
        assertEquals(Set.of(), missing, "held locks that are on no page, with a limit of " + limit);
    }

    /** Reads all pages. Passes each page on before it reads the next one. */
    static Set<String> listAll(Inspection inspection, int limit, Consumer<Inspection.Page> onPage) {
        Set<String> seen = new HashSet<>();
        Optional<String> after = Optional.empty();
        int pages = 0;
        do {
            Inspection.Page page = inspection.list(after, limit, TestTime.TIMEOUT);
            seen.addAll(names(page));
            onPage.accept(page);
            after = page.next();
            pages++;
        } while (after.isPresent() && pages < 10_000);
        assertTrue(after.isEmpty(), "the list has more than 10,000 pages");
        return seen;
    }

    @Test
    @BackendRule
    @DisplayName("INS-3 MUST take a lock away from its holder when an operator revokes it, and report who held it")
    void ins3_revokes() {
        LockBackend backend = environment().backend();
        Inspection inspection = environment().feature(backend, Inspection.class);
        LockRequest owner = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);

        Holder revoked = inspection.revoke(owner.name(), TestTime.TIMEOUT).orElseThrow();

        assertEquals(owner.owner().toString(), revoked.ownerHint());
        assertEquals(Optional.empty(), inspection.revoke(owner.name(), TestTime.TIMEOUT));
        assertEquals(Ownership.ABSENT, backend.renew(owner));
        LockRequest next = environment().request(owner.name().value(), TestTime.LONG_TTL);
        Acquisition.Granted granted = assertGranted(backend.tryAcquire(next));
        if (granted.fencingToken().isPresent() && revoked.fencingToken().isPresent()) {
            assertTrue(
                    granted.fencingToken().getAsLong() > revoked.fencingToken().getAsLong(),
                    "the fencing token did not increase");
        }

        LockRequest expired = acquire(backend, environment().newLockName(), BRIEF);
        time().outlast(BRIEF.multipliedBy(2));
        assertEquals(
                Optional.empty(), inspection.revoke(expired.name(), TestTime.TIMEOUT), "the holder of an expired lock");

        LockRequest neighbour = acquire(backend, environment().newLockName() + "a", TestTime.LONG_TTL);
        String prefix =
                neighbour.name().value().substring(0, neighbour.name().value().length() - 1);
        for (String suffix : List.of("", "_", "%", "*", "?", "A")) {
            LockRequest revokedToo = acquire(backend, prefix + suffix, TestTime.LONG_TTL);
            assertTrue(
                    inspection.revoke(revokedToo.name(), TestTime.TIMEOUT).isPresent(),
                    "lock '" + prefix + suffix + "' is held");
            assertEquals(
                    Ownership.HELD,
                    backend.renew(neighbour),
                    "lock '" + neighbour.name() + "' after lock '" + prefix + suffix + "' was revoked");
        }
    }

    @Test
    @BackendRule
    @DisplayName("INS-4 MUST NOT take a lock away from another holder than the one that an operator names")
    void ins4_revokesOnlyTheNamedHolder() {
        LockBackend backend = environment().backend();
        Inspection inspection = environment().feature(backend, Inspection.class);
        LockRequest shown = acquire(backend, environment().newLockName(), TestTime.LONG_TTL);
        assertEquals(Ownership.HELD, backend.release(shown));
        LockRequest next = acquire(backend, shown.name().value(), TestTime.LONG_TTL);
        String nextHint = next.owner().toString();

        assertEquals(
                Optional.empty(),
                inspection.revokeIfHeldBy(shown.name(), shown.owner().toString(), TestTime.TIMEOUT));
        assertEquals(Ownership.HELD, backend.renew(next), "the lock of the next holder");

        assertEquals(
                Optional.of(nextHint),
                inspection
                        .revokeIfHeldBy(next.name(), nextHint, TestTime.TIMEOUT)
                        .map(Holder::ownerHint));
        assertEquals(Ownership.ABSENT, backend.renew(next));
    }
}
