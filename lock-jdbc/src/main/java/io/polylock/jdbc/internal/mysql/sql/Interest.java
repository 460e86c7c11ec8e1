// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

/** What a client does if the lock is held. */
public enum Interest {
    /** It watches the lock, so the holder's client should leave the lock to it after the release. */
    WAITS,
    /** It has only asked once. */
    NONE
}
