// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.spi.LockName;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Locks that this client released last, while no other client waited. Such a lock has a row and is most likely free, so a shorter
 * statement can acquire it. Stores only the hash of each name, and forgets some: an error costs a second statement, because the server
 * always checks the row. Thread-safe.
 */
final class RecentlyReleasedLocks {

    /** Takes 64 KB. Enough for a client that uses several thousand locks in turn. */
    private static final int CAPACITY = 16_384;

    private final AtomicIntegerArray hashes = new AtomicIntegerArray(CAPACITY);

    void add(LockName lock) {
        hashes.set(index(lock), hash(lock));
    }

    /** Removes a lock, and returns whether it was there. */
    boolean remove(LockName lock) {
        return hashes.compareAndSet(index(lock), hash(lock), 0);
    }

    /** Never 0, because 0 marks an empty place. Setting the last bit loses nothing, because the index depends on it. */
    private static int hash(LockName lock) {
        return lock.hashCode() | 1;
    }

    private static int index(LockName lock) {
        int hash = lock.hashCode();
        return (hash ^ hash >>> 16) & CAPACITY - 1;
    }
}
