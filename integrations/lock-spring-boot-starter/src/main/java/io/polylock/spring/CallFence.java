// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import java.sql.Connection;
import java.util.List;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * What {@code polylock.fence} adds to a call. An interface, because an application without the fence may lack lock-jdbc. The bean is
 * created with the post-processors; without {@link AopInfrastructureBean}, Spring would create all advisors at that time.
 */
interface CallFence extends AopInfrastructureBean {

    CallFence OFF = new CallFence() {};

    /** Reads the property by itself, because the bean exists before those of the application. */
    static CallFence of(BeanFactory beans) {
        if (!Binder.get(beans.getBean("environment", Environment.class))
                .bind("polylock.fence", Boolean.class)
                .orElse(false)) {
            return OFF;
        }
        ClassLoader loader = CallFence.class.getClassLoader();
        if (!ClassUtils.isPresent("org.springframework.jdbc.datasource.ConnectionHolder", loader)) {
            throw new InvalidSetupException(
                    "polylock.fence covers JDBC and JPA transactions, but the application has no spring-jdbc",
                    "remove polylock.fence, and with R2DBC or MongoDB compare the fencing token in each write");
        }
        if (!ClassUtils.isPresent("io.polylock.jdbc.Fence", loader)) {
            throw new InvalidSetupException(
                    "polylock.fence needs the module lock-jdbc",
                    "add the dependency io.polylock:lock-jdbc; the locks stay in their store");
        }
        return new SpringFence(beans);
    }

    /** Follows the transactions of a transaction manager. */
    default void watch(Object manager) {}

    /** Lets the transactions of this thread claim the rows of the locks, until the scope is closed. */
    default CurrentLease.Scope enter(LockedCall call, List<HeldLocks> locks, LockWait wait) {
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
