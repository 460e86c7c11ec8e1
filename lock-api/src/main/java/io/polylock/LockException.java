// SPDX-License-Identifier: Apache-2.0
package io.polylock;

/**
 * The superclass of all failures of a lock manager at run time. Invalid arguments cause an {@link IllegalArgumentException} instead.
 */
public abstract sealed class LockException extends RuntimeException
        permits LockTimeoutException, LeaseLostException, LockBackendException {

    private static final long serialVersionUID = 1L;

    LockException(String message) {
        super(message);
    }

    LockException(String message, Throwable cause) {
        super(message, cause);
    }
}
