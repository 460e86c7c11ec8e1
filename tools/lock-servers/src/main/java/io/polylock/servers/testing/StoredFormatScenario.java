// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;

import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Checks how a backend treats a lock that a client of format version 1 has written. The test of each store supplies the
 * steps of that client, whose owner token begins with {@code 01234567} and whose label is {@code worker-7}.
 *
 * @param backend the backend of this version
 * @param name the name of the lock
 */
public record StoredFormatScenario(LockBackend backend, String name) {

    public static final Duration HOUR = Duration.ofHours(1);

    private static final long PAST_TOKEN = 1_700_000_000_000_000L;

    /** Ahead of the clock, so that the next token can only come from the stored one. */
    private static final long FUTURE_TOKEN = 4_102_444_800_000_000L;

    /**
     * Checks that a held lock is contended, and that inspection shows its holder.
     *
     * @param hold acquires the lock for an hour, with the given fencing token
     */
    public void assertRefusedAndHolderShown(Consumer<String> hold) {
        hold.accept(Long.toString(PAST_TOKEN));

        assertAnHour(contended(tryAcquire()).freeIn().orElseThrow());

        Inspection inspection = backend.feature(Inspection.class).orElseThrow();
        Holder holder = inspection
                .inspect(new LockName(name), TestRequests.ANSWER_WITHIN)
                .orElseThrow();
        Optional<String> label = Optional.of("worker-7");
        OptionalLong token = OptionalLong.of(PAST_TOKEN);
        assertEqual(new Holder(name, "01234567", label, holder.remaining(), token, holder.heldFor()), holder);
        Duration age = Duration.between(Instant.EPOCH.plus(PAST_TOKEN, ChronoUnit.MICROS), Instant.now());
        assertEqual(0L, holder.heldFor().orElseThrow().minus(age).toMinutes());
        assertAnHour(holder.remaining().orElseThrow());
        List<Holder> listed = inspection
                .list(Optional.empty(), 10, TestRequests.ANSWER_WITHIN)
                .holders();
        assertEqual(List.of(label), listed.stream().map(Holder::label).toList());
        assertEqual(0L, listed.getFirst().heldFor().orElseThrow().minus(age).toMinutes());
    }

    /**
     * Checks that a free lock is granted with the token after the stored one.
     *
     * @param holdAndFree acquires the lock with the given fencing token, and returns when it is free again
     */
    public void assertGrantedWithNextToken(Consumer<String> holdAndFree) {
        holdAndFree.accept(Long.toString(FUTURE_TOKEN));

        assertEqual(FUTURE_TOKEN + 1, token(tryAcquire()));
    }

    /**
     * Checks that the backend receives the signal of a release.
     *
     * @param hold acquires the lock for an hour, with the given fencing token
     * @param release releases it
     */
    public void assertWokenByRelease(Consumer<String> hold, Runnable release) {
        hold.accept(Long.toString(PAST_TOKEN));
        RecordingSignalListener listener = new RecordingSignalListener();
        ReleaseSignals.Subscription waiting = RecordingSignalListener.watch(backend, name, listener);
        try (waiting) {
            contended(tryAcquire());

            release.run();

            if (!listener.awaitRelease()) {
                throw new AssertionError("the release was not signalled");
            }
        }
    }

    /** Fails unless this is what a test leaves of a TTL of one hour. */
    public static void assertAnHour(Duration left) {
        if (left.compareTo(HOUR.minusMinutes(10)) < 0 || left.compareTo(HOUR) > 0) {
            throw new AssertionError("expected 50 to 60 minutes but got " + left);
        }
    }

    private Acquisition tryAcquire() {
        return backend.tryAcquire(TestRequests.fresh(name));
    }

    private static void assertEqual(Object expected, Object actual) {
        if (!expected.equals(actual)) {
            throw new AssertionError("expected " + expected + " but got " + actual);
        }
    }
}
