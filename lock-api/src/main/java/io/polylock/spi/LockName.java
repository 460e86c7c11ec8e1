// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.internal.Checks;

/**
 * The name of a lock: 1 to 255 Unicode code points, well-formed, not blank, without control characters. Two names
 * denote the same lock only if all their code points are equal, including case, accents and blanks. Each backend
 * accepts all these names.
 *
 * @param value the text of the name
 */
public record LockName(String value) {

    /**
     * Checks the name.
     *
     * @throws IllegalArgumentException if the name is invalid; the message contains the reason and the name
     */
    public LockName {
        Checks.lockName(value);
    }

    // These methods are written by hand, because the JDK caches the generated ones together with the class loader. An
    // application server could then not unload the application. Each wait for a lock compares names.

    @Override
    public boolean equals(Object other) {
        return other instanceof LockName name && name.value.equals(value);
    }

    @Override
    public int hashCode() {
        return value.hashCode();
    }

    @Override
    public String toString() {
        return value;
    }
}
