// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.util.OptionalLong;

/** A client of one lock implementation. Thread-safe. */
interface LockClient extends LockRunner {

    /** Acquires a lock. The same thread must release it. A client that cannot wait fails if the lock is taken. */
    HeldLock acquire(String name) throws Exception;

    @Override
    default void run(String name, Runnable work) throws Exception {
        HeldLock lock = acquire(name);
        try {
            work.run();
        } finally {
            lock.release();
        }
    }

    /** A lock that is held. */
    @FunctionalInterface
    interface HeldLock {
        void release() throws Exception;

        /** The fencing token, if there is one. */
        default OptionalLong token() {
            return OptionalLong.empty();
        }
    }
}
