// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The holder of a lock, as shown to an operator.
 *
 * @param name the name of the lock, as far as the store keeps it
 * @param ownerHint the first eight characters of the owner token, or of the value that another program stored; a
 *     backend can pass the whole text, because the constructor shortens it
 * @param label the label of the holder; empty if the store has none
 * @param remaining the remaining TTL; empty if the record does not expire
 * @param fencingToken the fencing token of the holder; empty if the store has none
 * @param heldFor the time since the grant, by the clock of the store; empty if the store does not know it
 */
public record Holder(
        String name,
        String ownerHint,
        Optional<String> label,
        Optional<Duration> remaining,
        OptionalLong fencingToken,
        Optional<Duration> heldFor) {

    private static final int HINT_LENGTH = 8;

    /** September 2001 in microseconds. A smaller token is no time. */
    private static final long EARLIEST_GRANT = 1_000_000_000_000_000L;

    /** Shortens the owner token, because the whole token permits releasing the lock. */
    public Holder {
        Objects.requireNonNull(name, "name");
        ownerHint = firstCharacters(Objects.requireNonNull(ownerHint, "ownerHint"));
        Objects.requireNonNull(label, "label");
        Objects.requireNonNull(remaining, "remaining");
        Objects.requireNonNull(fencingToken, "fencingToken");
        Objects.requireNonNull(heldFor, "heldFor");
    }

    /** Creates a holder whose age is unknown. */
    public Holder(String name, String owner, Optional<String> label, Optional<Duration> remaining, OptionalLong token) {
        this(name, owner, label, remaining, token, Optional.empty());
    }

    /**
     * Returns this holder with the age of its token, which is the time of its grant. A token that is more than a second ahead
     * gives no age, because it was counted up after the clock went back.
     *
     * @param nowMicros the clock of the store, in microseconds since 1970
     */
    public Holder withAgeAt(long nowMicros) {
        long micros = nowMicros - fencingToken.orElse(0);
        boolean isTime = fencingToken.orElse(0) >= EARLIEST_GRANT && micros > -1_000_000;
        Optional<Duration> age = Optional.of(Duration.of(Math.max(0, micros), ChronoUnit.MICROS));
        return new Holder(name, ownerHint, label, remaining, fencingToken, age.filter(_ -> isTime));
    }

    private static String firstCharacters(String owner) {
        return owner.codePointCount(0, owner.length()) <= HINT_LENGTH
                ? owner
                : owner.substring(0, owner.offsetByCodePoints(0, HINT_LENGTH));
    }
}
