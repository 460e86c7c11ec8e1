// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.rules.feature;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.tck.internal.fixture.RuleGroup;
import io.polylock.tck.internal.fixture.TckEnvironment;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.opentest4j.AssertionFailedError;

/** A client of a store with read leases, and the assertions about its readers. */
final class ReadClient {

    final LockBackend backend;
    final ReadLeases reads;
    private final TckEnvironment environment;

    /** Creates a new client. Skips the rule if the backend has no read leases. */
    ReadClient(TckEnvironment environment) {
        this.environment = environment;
        this.backend = environment.backend();
        this.reads = environment.feature(backend, ReadLeases.class);
    }

    Acquisition tryAcquireAsReader(LockRequest request) {
        return backend.tryAcquire(request.withMode(LockMode.READ));
    }

    Ownership renewAsReader(LockRequest request) {
        return backend.renew(request.withMode(LockMode.READ));
    }

    Ownership releaseAsReader(LockRequest request) {
        return backend.release(request.withMode(LockMode.READ));
    }

    /** Adds a reader whose TTL does not end during the rule, and returns its request. */
    LockRequest read(String name) {
        return read(name, TestTime.LONG_TTL);
    }

    LockRequest read(String name, Duration ttl) {
        LockRequest reader = environment.request(name, ttl);
        grant(reader);
        return reader;
    }

    /** Sends a request that must be granted, and returns the fencing token. */
    OptionalLong grant(LockRequest reader) {
        return assertInstanceOf(
                        Acquisition.Granted.class,
                        tryAcquireAsReader(reader),
                        "no writer holds the lock or keeps this reader out, so it must be granted")
                .fencingToken();
    }

    /** Asks as a new reader. */
    Acquisition tryRead(String name) {
        return tryAcquireAsReader(environment.request(name, TestTime.LONG_TTL));
    }

    /** Asks as a new writer. */
    Acquisition tryWrite(String name) {
        return backend.tryAcquire(environment.request(name, TestTime.LONG_TTL));
    }

    /** Returns the time for which a new reader is contended. */
    Duration refusal(String name, String reason) {
        return assertInstanceOf(Acquisition.Contended.class, tryRead(name), "the answer to a reader " + reason)
                .freeIn()
                .orElseThrow(() -> new AssertionFailedError("the answer to a reader " + reason + " has no time"));
    }

    void holdBack(String name, Duration time) {
        reads.holdBackReaders(environment.request(name, time));
    }

    void release(LockRequest member) {
        RuleGroup.assertHeld(releaseAsReader(member));
    }

    /** Checks that a reader is in its group, without extending its TTL. */
    void assertMember(LockRequest reader, String when) {
        assertEquals(Ownership.HELD, renewAsReader(reader.withTtl(Duration.ofMillis(10))), "a reader " + when);
    }

    /** Checks the answers to a renewal and a release of a reader that is not in the group. */
    void assertNoMember(Ownership expected, LockRequest reader, String what) {
        assertEquals(expected, renewAsReader(reader), "the renewal of " + what);
        assertEquals(expected, releaseAsReader(reader), "the release of " + what);
    }

    void assertFree(String name, String when) {
        assertTrue(environment.isFree(backend, name), "a writer did not get the lock " + when);
    }

    /** Checks the number of readers that an operator sees, if the backend has inspection. */
    void assertShown(int members, String name) {
        backend.feature(Inspection.class)
                .ifPresent(
                        inspection -> assertLabel(members, inspection.inspect(new LockName(name), TestTime.TIMEOUT)));
    }

    static void assertLabel(int members, Optional<Holder> group) {
        assertEquals(Optional.of(ReadLeases.label(members)), group.flatMap(Holder::label), "the label of a group");
    }
}
