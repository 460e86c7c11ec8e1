// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import io.polylock.spi.LockName;

/**
 * Stands for the name of a lock in a table of hints that no timer empties, so that an idle table keeps no name. Two names with the same
 * fingerprint share a hint, which can delay a request but never grants a lock.
 */
public final class Fingerprint {

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private Fingerprint() {}

    /** The 64-bit FNV-1a hash. {@link String#hashCode} would be equal for many similar names, such as "Aa" and "BB". */
    public static long of(LockName name) {
        String text = name.value();
        long hash = FNV_OFFSET;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * FNV_PRIME;
        }
        return hash;
    }
}
