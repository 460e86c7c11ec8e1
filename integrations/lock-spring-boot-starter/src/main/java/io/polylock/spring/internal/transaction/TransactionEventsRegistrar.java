// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.transaction;

import io.polylock.spring.internal.call.CallFence;
import java.util.ArrayList;
import java.util.List;
import org.springframework.aop.framework.AopInfrastructureBean;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecutionListener;

/**
 * Adds the listener to the transaction managers of the application, because Spring Boot adds it only to its own. Without
 * {@link AopInfrastructureBean}, a post-processor makes Spring create all advisors and their dependencies too early.
 */
public final class TransactionEventsRegistrar implements BeanPostProcessor, AopInfrastructureBean {

    private final CallFence fence;

    public TransactionEventsRegistrar(CallFence fence) {
        this.fence = fence;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String beanName) {
        if (bean instanceof ConfigurableTransactionManager manager) {
            addLast(manager, new TransactionEvents());
            fence.watch(manager);
        }
        return bean;
    }

    /** Does nothing if the manager has a listener of this class. */
    public static void addLast(ConfigurableTransactionManager manager, TransactionExecutionListener listener) {
        // A new list, because the present one may be immutable.
        List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
        if (listeners.stream().noneMatch(listener.getClass()::isInstance)) {
            listeners.add(listener);
            manager.setTransactionExecutionListeners(listeners);
        }
    }
}
