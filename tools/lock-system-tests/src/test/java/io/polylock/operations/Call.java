// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.time.Duration;

/**
 * One call for a lock.
 *
 * @param client the client that made it
 * @param lock the name of the lock
 * @param sentNanos the start of the call
 * @param answeredNanos its end
 */
record Call(Client client, String lock, long sentNanos, long answeredNanos) {

    /** Creates the record of a call that ends now. */
    static Call since(long sentNanos, Client client, String lock) {
        return new Call(client, lock, sentNanos, System.nanoTime());
    }

    Duration length() {
        return Duration.ofNanos(answeredNanos - sentNanos);
    }

    boolean isCutOff() {
        return client.isCutOff();
    }
}
