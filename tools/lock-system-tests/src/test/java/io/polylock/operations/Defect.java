// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

/** The faults of a backend that the soak test and the tests of operations and of permits must notice. */
public enum Defect {
    NONE,
    /** The store keeps a new lock for a twentieth of its TTL, while the holder relies on the whole TTL. */
    SHORT_TTL,
    /** Each token is smaller than the one before. */
    FALLING_TOKENS,
    /** Renewals fail, although the store answers. */
    NO_RENEWALS,
    /** Acquisitions fail, although the store answers. */
    NO_GRANTS,
    /** Releases report success without a request. */
    NO_RELEASES,
    /** Requests that were not sent have an unknown outcome. */
    FALSE_UNKNOWNS,
    /** A writer takes the lock from readers. */
    UNSEEN_READERS,
    /** All readers get the token 1. */
    OLD_READ_TOKENS,
    /** A waiting writer holds back no reader. */
    NO_HOLD_BACK,
    /** Readers are always contended. */
    NO_READS,
    /** Closing leaves the connections open. */
    NO_CLOSE
}
