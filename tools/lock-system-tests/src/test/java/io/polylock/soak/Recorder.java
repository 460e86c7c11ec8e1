// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.LockMode;
import io.polylock.tck.history.Hold;
import java.util.OptionalLong;

/** Receives what the clients of a soak test observe, and has a counter for each lock. Thread-safe. */
interface Recorder {

    /** The result of an attempt to get a lock. */
    enum Outcome {
        GRANTED,
        CONTENDED,
        NOT_APPLIED,
        UNKNOWN,
        REFUSED,
        UNDOCUMENTED
    }

    /**
     * An attempt to get a lock.
     *
     * @param client the client
     * @param outcome the result
     * @param invokedNanos the time of the call
     * @param returnedNanos the time of the result
     * @param waitNanos the longest wait that the call allowed
     */
    record Attempt(int client, Outcome outcome, long invokedNanos, long returnedNanos, long waitNanos) {

        /** The time beyond the longest allowed wait. */
        long overtimeNanos() {
            return returnedNanos - invokedNanos - waitNanos;
        }
    }

    /**
     * A lease that the store lost before its end.
     *
     * @param period from the call that got the lease until the client noticed the loss
     * @param message what the client observed
     */
    record EarlyLoss(Period period, String message) {}

    void recordAttempt(Attempt attempt);

    void recordEarlyLoss(EarlyLoss loss);

    /** Records what a client knows about its lease. Replaces what it reported before. */
    void recordHold(int lock, LockMode mode, Hold hold);

    /** Records something that must not happen. */
    void recordError(String what);

    /** Reads the counter of a lock. Empty if the token is outdated. */
    OptionalLong read(int lock, int client, long token);

    /** Writes the counter of a lock. Returns false if the token is outdated. */
    boolean write(int lock, int client, long token, long value);
}
