// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.spring.internal.support.ThreadContext;
import java.sql.Connection;
import java.util.List;
import org.springframework.aop.framework.AopInfrastructureBean;

/**
 * What {@code polylock.fence} adds to a call. An interface, because an application without the fence may lack lock-jdbc. The bean is
 * created with the post-processors; without {@link AopInfrastructureBean}, Spring would create all advisors at that time.
 */
public interface CallFence extends AopInfrastructureBean {

    CallFence OFF = new CallFence() {};

    /** Follows the transactions of a transaction manager. */
    default void watch(Object manager) {}

    /** Lets the transactions of this thread claim the rows of the locks, until the scope is closed. */
    default ThreadContext.Scope enter(LockedCall call, List<HeldLocks> locks, LockWait wait) {
        return () -> {};
    }

    /** Runs inside the transaction of the method. Claims the rows in each transaction that the method joins. */
    default void beforeMethod(LockedCall call) {}

    /** Returns true if a claim will check the snapshot of this connection for all locks of the call. */
    default boolean checksSnapshot(LockedCall call, Connection connection) {
        return false;
    }

    /** Says that the transactions of a reactive call claim nothing. */
    default void warnOfReactive(LockedCall call) {}
}
