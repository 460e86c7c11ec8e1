// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.variant;

/** The ways in which a lock can be free. A backend often has different code for each, such as an INSERT and two UPDATEs. */
public enum FreeLock {
    NEW("a lock that was never held"),
    RELEASED("a lock that was released"),
    EXPIRED("a lock that has expired");

    private final String description;

    FreeLock(String description) {
        this.description = description;
    }

    @Override
    public String toString() {
        return description;
    }
}
