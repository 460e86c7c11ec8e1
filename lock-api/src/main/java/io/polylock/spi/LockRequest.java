// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockMode;
import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.Objects;

/**
 * A request to a backend.
 *
 * @param name the name of the lock
 * @param owner the owner token, which identifies one attempt to acquire the lock
 * @param label tells operators who holds the lock: at most 255 code points, well-formed, without control characters,
 *     may be empty
 * @param ttl the time for which the store keeps the lock without a renewal: 10 ms to 365 days
 * @param answerWithin the timeout: the backend MUST answer or throw within this time; positive, at most 365 days
 */
public record LockRequest(LockName name, OwnerToken owner, String label, Duration ttl, Duration answerWithin) {

    /**
     * Checks the values.
     *
     * @throws IllegalArgumentException if a value is out of its range; the message names it
     */
    public LockRequest {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(owner, "owner");
        Checks.label(label);
        Checks.ttl(ttl);
        Checks.answerWithin(answerWithin);
    }

    /**
     * Returns whether the owner reads or writes. A manager sends the mode READ only to a backend that declares
     * {@link ReadLeases}. The mode belongs to the {@link #owner}, and {@code equals} does not compare it.
     */
    public LockMode mode() {
        return owner.mode();
    }

    /** Returns whether the {@link #mode} is READ. */
    public boolean isRead() {
        return mode() == LockMode.READ;
    }

    /**
     * Returns this request with another mode.
     *
     * @param other the mode
     */
    public LockRequest withMode(LockMode other) {
        return Objects.requireNonNull(other, "mode") == mode()
                ? this
                : new LockRequest(name, owner.withMode(other), label, ttl, answerWithin);
    }

    /** Returns the TTL in milliseconds: 10 to 31,536,000,000. It is rounded up, so that no lease ends early. */
    public long ttlMillis() {
        return ttl.plusNanos(999_999).toMillis();
    }

    /** Returns the TTL in microseconds: 10,000 to 31,536,000,000,000. It is rounded up, so that no lease ends early. */
    public long ttlMicros() {
        return ttl.plusNanos(999).toNanos() / 1_000;
    }

    /**
     * Returns this request with another TTL.
     *
     * @param other the TTL: 10 ms to 365 days
     */
    public LockRequest withTtl(Duration other) {
        return ttl.equals(other) ? this : new LockRequest(name, owner, label, other, answerWithin);
    }

    /**
     * Returns this request with another timeout.
     *
     * @param bound the timeout: positive, at most 365 days
     */
    public LockRequest withAnswerWithin(Duration bound) {
        return answerWithin.equals(bound) ? this : new LockRequest(name, owner, label, ttl, bound);
    }
}
