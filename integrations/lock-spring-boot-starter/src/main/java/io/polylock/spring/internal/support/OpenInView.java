// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import java.util.concurrent.atomic.AtomicBoolean;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/** Tells whether a thread has an entity manager that outlasts its transactions.  */
public final class OpenInView {

    private static final String HOLDER = "org.springframework.orm.jpa.EntityManagerHolder";
    private static final boolean HAS_SPRING_ORM = ClassUtils.isPresent(HOLDER, OpenInView.class.getClassLoader());

    /** Atomic, because a JTA transaction may end on another thread. */
    private static final ThreadLocal<AtomicBoolean> BEGAN_WITHOUT = ThreadLocal.withInitial(AtomicBoolean::new);

    private OpenInView() {}

    /** Returns the step for the end of that transaction. */
    public static Runnable beforeOutermostTransaction() {
        AtomicBoolean beganWithout = BEGAN_WITHOUT.get();
        beganWithout.set(!hasEntityManager());
        return () -> beganWithout.set(false);
    }

    public static boolean isActive() {
        return hasEntityManager()
                && !(BEGAN_WITHOUT.get().get() && TransactionSynchronizationManager.isActualTransactionActive());
    }

    private static boolean hasEntityManager() {
        if (HAS_SPRING_ORM) {
            for (Object resource :
                    TransactionSynchronizationManager.getResourceMap().values()) {
                if (resource instanceof EntityManagerHolder) {
                    return true;
                }
            }
        }
        return false;
    }
}
