// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import java.util.OptionalLong;

/**
 * A counter that rejects reads and writes with an older fencing token than the newest one that it has seen.
 * Thread-safe.
 */
final class FencedCounter {

    private long newestToken;
    private long value;
    private long refused;
    private long lostUpdates;

    /** Returns the value; empty if the token is outdated. Older tokens are outdated from now on. */
    synchronized OptionalLong read(long token) {
        return admits(token) ? OptionalLong.of(value) : OptionalLong.empty();
    }

    /** Writes the successor of the value that was read with this token. Returns false if the token is outdated. */
    synchronized boolean write(long token, long successor) {
        if (!admits(token)) {
            return false;
        }
        if (successor != value + 1) {
            lostUpdates++;
        }
        value = successor;
        return true;
    }

    private boolean admits(long token) {
        if (token < newestToken) {
            refused++;
            return false;
        }
        newestToken = token;
        return true;
    }

    /** The number of rejected reads and writes. */
    synchronized long refused() {
        return refused;
    }

    /** The number of accepted writes that replaced a value other than the one that was read. */
    synchronized long lostUpdates() {
        return lostUpdates;
    }
}
