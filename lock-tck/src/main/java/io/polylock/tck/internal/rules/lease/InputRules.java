// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.lease;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.tck.internal.fixture.BackendRule;
import io.polylock.tck.internal.fixture.ManagerRule;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.probe.FaultyBackend;
import io.polylock.tck.internal.time.TestTime;
import io.polylock.tck.internal.variant.FreeLock;
import io.polylock.tck.internal.variant.OnEveryFreeLock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;
import org.opentest4j.AssertionFailedError;

/** INP: the checks of names, TTLs and waits. */
public abstract class InputRules extends RuleGroup {

    @Test
    @ManagerRule
    @DisplayName(
            "INP-1 MUST refuse a name that is empty, blank, longer than 255 code points, ill-formed, or has control characters, before any request")
    void inp1_refusesBadNames() {
        FaultyBackend backend = environment().faultyBackend();
        LockManager manager = environment().manager(backend);
        for (String name : List.of(
                "",
                " ",
                "\t",
                "x".repeat(256),
                "\uD83D\uDD12".repeat(256),
                "nul\0",
                "line\n",
                "del\u007f",
                "c1\u0085",
                "\ud800",
                "a\udc00b")) {
            assertThrows(IllegalArgumentException.class, () -> manager.lock(name), "name '" + name + "'");
        }
        assertEquals(0, backend.acquires.get());
    }

    @Test
    @BackendRule
    @OnEveryFreeLock
    @DisplayName(
            "INP-2 MUST take every other name literally, even if the store interprets its characters or ignores differences in length, case, accents or blanks")
    void inp2_takesNamesLiterally() {
        LockBackend backend = environment().backend();
        String unique = environment().newLockName();
        List<String> names = new ArrayList<>(List.of(
                "'",
                "\"",
                "\\",
                "%",
                "_",
                ";--",
                "$1",
                "?",
                "{ts",
                "'); drop table locks; --",
                "{",
                "}",
                "{}",
                "{a}b",
                "a{b",
                "a}b",
                "}x{",
                "a{}{b}",
                "*",
                "[a]",
                "a b",
                "a ",
                " a",
                "a",
                "A",
                "\u00e9",
                "e\u0301",
                "\u00df",
                "ss",
                "\u0130",
                "i",
                "I",
                "\uD83D\uDD12",
                "\uD83D\uDD11",
                ":",
                "a:token",
                "a/b",
                "b/c", // before its parent
                "b",
                "../a",
                "\u200b",
                "\ufeff"));
        if (environment().variant().freeLock() == FreeLock.NEW) {
            SimilarNames.convertible()
                    .filter(name -> !names.contains(name))
                    .toList()
                    .forEach(names::add);
        }
        names.replaceAll(name -> unique + name);
        // names that a backend may derive from another name for keys of its own
        names.addAll(List.of(unique, unique + ":fence", unique + ":token", "{" + unique + "}:token"));
        names.add("x".repeat(255 - unique.length()) + unique);
        String longest = unique + "x".repeat(254 - unique.length());
        names.addAll(List.of(longest + "a", longest + "b"));
        names.add("\uD83D\uDD12".repeat(255 - unique.length()) + unique);
        String longestInBytes = unique + "\uD83D\uDD12".repeat(254 - unique.length());
        names.addAll(List.of(longestInBytes + "a", longestInBytes + "b"));

        prepare(backend, names, environment().variant().freeLock());

        long start = time().nanos();
        List<LockRequest> held = SimilarNames.acquireAll(this, backend, names);

        for (String name : names) {
            LockRequest other = environment().request(name, TestTime.LONG_TTL);
            assertContended(time().observe(start, TestTime.LONG_TTL, () -> backend.tryAcquire(other)));
        }
        held.forEach(request -> assertHeldWithin(start, TestTime.LONG_TTL, () -> backend.release(request)));
    }

    @Test
    @ManagerRule
    @DisplayName(
            "INP-3 MUST refuse a TTL below 10 ms, below 300 ms with renewal, or above 365 days, before any request")
    void inp3_refusesBadTtls() {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment().manager(backend).lock(environment().newLockName());
        for (Duration ttl : List.of(
                Duration.ZERO,
                Duration.ofNanos(1),
                Duration.ofNanos(999_999),
                Duration.ofMillis(-5),
                Duration.ofNanos(9_999_999),
                Duration.ofDays(365).plusNanos(1),
                Duration.ofMillis(Long.MAX_VALUE),
                Duration.ofSeconds(Long.MAX_VALUE),
                Duration.ofSeconds(Long.MIN_VALUE))) {
            assertThrows(IllegalArgumentException.class, () -> lock.withTtl(ttl), "TTL " + ttl);
        }
        IllegalArgumentException renewed = assertThrows(
                IllegalArgumentException.class,
                () -> lock.withTtl(Duration.ofMillis(299)).tryAcquire());
        assertTrue(String.valueOf(renewed.getMessage()).contains("299 ms"), "the message does not contain the TTL");
        assertEquals(0, backend.acquires.get());
    }

    @Test
    @ManagerRule
    @DisplayName(
            "INP-4 MUST refuse a negative wait, a maximum hold that is not positive, and a minimum validity that no grant can have, before any request")
    void inp4_refusesBadWaits() {
        FaultyBackend backend = environment().faultyBackend();
        DistributedLock lock = environment().manager(backend).lock(environment().newLockName());

        assertThrows(IllegalArgumentException.class, () -> lock.acquire(Duration.ofNanos(-1)));
        assertThrows(IllegalArgumentException.class, () -> lock.acquire(Duration.ofSeconds(Long.MIN_VALUE)));
        assertThrows(IllegalArgumentException.class, () -> lock.withMaxHold(Duration.ZERO));
        assertThrows(IllegalArgumentException.class, () -> lock.withMinValidity(Duration.ofNanos(-1)));
        assertThrows(
                IllegalArgumentException.class,
                () -> lock.withTtl(time().ttl()).withMinValidity(time().ttl()).tryAcquire());
        assertEquals(0, backend.acquires.get());
    }

    @Test
    @ManagerRule
    @DisplayName("INP-5 MUST keep locks separate whose names have the same checksum or the same short hash")
    void inp5_namesWithTheSameHashAreSeparate() throws InterruptedException {
        LockManager manager = environment().manager();
        for (ShortHash hash : ShortHash.values()) {
            List<String> names = hash.collision(environment().newLockName());
            try (Lease _ = assertAcquired(manager.lock(names.get(0)).tryAcquire())) {
                manager.lock(names.get(1))
                        .tryAcquire()
                        .orElseThrow(() ->
                                new AssertionFailedError("the names " + names + " are one lock, and have the same "
                                        + hash + ": a key must contain the whole name, or a hash of at least 128 bits"))
                        .close();
            }
        }
    }
}
