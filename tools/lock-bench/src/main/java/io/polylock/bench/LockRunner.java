// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

/** Runs work under a lock, which is all that an annotation can do. Thread-safe. */
interface LockRunner extends AutoCloseable {

    void run(String name, Runnable work) throws Exception;

    @Override
    void close();
}
