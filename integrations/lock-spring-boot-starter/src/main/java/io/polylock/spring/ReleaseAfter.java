// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

/** The end of the lock of a {@link Locked} method whose caller has a transaction. */
public enum ReleaseAfter {
    /** The lock is kept until the transaction of the caller has ended. */
    CALLER_TRANSACTION,
    /** The lock is released after the method's own commit. The method needs the propagation {@code REQUIRES_NEW}. */
    OWN_TRANSACTION,
    /**
     * The lock is released when the method ends, although the transaction of its caller goes on. For a limit on the calls to another
     * system. The method must have no transaction of its own, and its lock needs several permits or {@code fenced = false}.
     */
    METHOD
}
