// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import io.polylock.internal.Checks;
import io.polylock.internal.DurationText;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if another owner held the lock until the end of a wait, or if a call for several locks used up its wait before it
 * got all of them. The caller holds no lease. If a request of the same wait has an unknown outcome, the manager releases
 * in the background what the store may have granted.
 */
public final class LockTimeoutException extends LockException {

    private static final long serialVersionUID = 1L;

    private final String lockName;
    private final Duration waited;
    private final @Nullable Duration freeIn;
    private final @Nullable String holderLabel;
    private @Nullable Duration heldFor;

    /**
     * Creates the exception.
     *
     * @param lockName the name of the lock
     * @param waited the time that the caller waited
     * @param freeIn the remaining TTL of the holder, if the store reported it
     * @param holderLabel the label of the holder, if the store reported it
     */
    public LockTimeoutException(
            String lockName, Duration waited, Optional<Duration> freeIn, Optional<String> holderLabel) {
        this(
                message(lockName, waited, freeIn, holderLabel.map(LockTimeoutException::heldBy)),
                lockName,
                waited,
                freeIn,
                holderLabel);
    }

    private LockTimeoutException(
            String message, String lockName, Duration waited, Optional<Duration> freeIn, Optional<String> holderLabel) {
        super(message);
        this.lockName = lockName;
        this.waited = waited;
        // The fields are nullable, because an Optional is not serializable.
        this.freeIn = freeIn.orElse(null);
        this.holderLabel = holderLabel.orElse(null);
    }

    /**
     * Creates the exception for one of several locks, if the call had no time left to wait for it. The lock may be free.
     *
     * @param lockName the name of the lock
     * @param waited the time that the caller waited
     */
    public static LockTimeoutException ofUsedUpWait(String lockName, Duration waited) {
        return new LockTimeoutException(
                "lock '" + lockName + "' was not acquired within " + DurationText.rounded(waited)
                        + ": earlier requests of the call used up the wait; wait longer",
                lockName,
                waited,
                Optional.empty(),
                Optional.empty());
    }

    /**
     * Creates the exception for a lock that the same manager held.
     *
     * @param lockName the name of the lock
     * @param waited the time that the caller waited
     * @param freeIn the remaining validity of the holder; zero if its lease has ended and its release has not
     * @param holderLabel the label of the manager
     */
    public static LockTimeoutException ofOwnLock(
            String lockName, Duration waited, Duration freeIn, String holderLabel) {
        String holder = freeIn.isZero()
                ? "a lease of this lock manager has ended, but the store has not confirmed its release"
                : "this lock manager holds it itself, for another thread or for an earlier call of this one";
        Optional<Duration> left = Optional.of(freeIn).filter(time -> !time.isZero());
        String message = message(lockName, waited, left, Optional.of(holder));
        return new LockTimeoutException(message, lockName, waited, left, Optional.of(holderLabel));
    }

    private static String message(
            String lockName, Duration waited, Optional<Duration> freeIn, Optional<String> holder) {
        return "lock '" + lockName + "' was not free within " + DurationText.rounded(waited)
                + holder.map(text -> "; " + text).orElse("")
                + freeIn.map(left -> "; its TTL ends in " + DurationText.rounded(left) + " unless renewed")
                        .orElse("");
    }

    private static String heldBy(String label) {
        boolean thisProcess = label.equals(ManagerOptions.DEFAULTS.label());
        return "held by " + Checks.printable(label) + (thisProcess ? ", which is this process" : "");
    }

    /**
     * Returns a copy whose message also says why the lock was not free.
     *
     * @param reason a clause such as {@code all 4 permits were taken}
     */
    public LockTimeoutException withReason(String reason) {
        LockTimeoutException copy =
                new LockTimeoutException(getMessage() + "; " + reason, lockName, waited, freeIn(), holderLabel());
        Stream.of(getSuppressed()).forEach(copy::addSuppressed);
        copy.heldFor = heldFor;
        return copy;
    }

    /** Returns a copy that has the age of the holder. */
    public LockTimeoutException withHeldFor(Duration age) {
        LockTimeoutException copy = withReason("it was acquired " + DurationText.rounded(age) + " ago");
        copy.heldFor = age;
        return copy;
    }

    /** Returns the name of the lock. */
    public String lockName() {
        return lockName;
    }

    /** Returns the time that the caller waited. */
    public Duration waited() {
        return waited;
    }

    /** Returns the remaining TTL of the holder when the store was asked last. Empty if the store did not report it. */
    public Optional<Duration> freeIn() {
        return Optional.ofNullable(freeIn);
    }

    /** Returns the label of the holder when the store was asked last. Empty if the store did not report it. */
    public Optional<String> holderLabel() {
        return Optional.ofNullable(holderLabel);
    }

    /** Returns for how long the holder has had the lock. Of several permits, it is the oldest whose age is known. Empty if none is. */
    public Optional<Duration> heldFor() {
        return Optional.ofNullable(heldFor);
    }
}
