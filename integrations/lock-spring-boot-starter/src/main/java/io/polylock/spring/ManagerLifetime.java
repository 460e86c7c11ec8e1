// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.micrometer.observation.ObservationRegistry;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.spring.internal.call.StaleData;
import io.polylock.spring.internal.call.Transactions;
import io.polylock.spring.internal.method.LockedMethods;
import io.polylock.spring.internal.store.LockStore;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;

/** Keeps the lock managers open from the start of the application until all beans that could call them are destroyed. */
final class ManagerLifetime implements SmartInitializingSingleton, ApplicationListener<ContextClosedEvent> {

    private static final Log LOG = LogFactory.getLog(ManagerLifetime.class);
    private static final Set<String> OF_STARTER = Set.of("polylockManager", "polylockSliceManager");

    private final LockedMethods methods;
    private final ConfigurableApplicationContext context;
    private final ConfigurableListableBeanFactory beans;

    ManagerLifetime(ConfigurableApplicationContext context, LockedMethods methods) {
        this.methods = methods;
        this.context = context;
        this.beans = context.getBeanFactory();
    }

    /** Creates what a locked call needs even with lazy initialization, because Spring creates no bean during the shutdown. */
    @Override
    public void afterSingletonsInstantiated() {
        beans.getBeanProvider(LockManager.class).ifUnique(methods::checkAgainst);
        Stream.of(Transactions.class, StaleData.class, ObservationRegistry.class, LockTimeoutTranslator.class)
                .forEach(type -> beans.getBeanProvider(type).getIfUnique());
        names(LockManager.class)
                .filter(name -> !OF_STARTER.contains(name) && beans.containsSingleton(name))
                .forEach(this::warnOfMissingListeners);
    }

    /** Makes all other beans depend on the managers. Spring destroys them in the order of these calls, the newest first. */
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (!event.getApplicationContext().equals(context)) {
            return;
        }
        Stream<Class<?>> connections =
                beans.getBeanProvider(LockStore.class).stream().flatMap(store -> store.connections().stream());
        Set<String> needed = withDependencies(Stream.concat(Stream.of(LockManager.class, LockStore.class), connections)
                .flatMap(this::names)
                .toList());
        List<String> callers = new ArrayList<>(List.of(beans.getSingletonNames()));
        callers.removeAll(needed);
        names(LockManager.class)
                .forEach(manager -> callers.reversed().forEach(caller -> beans.registerDependentBean(manager, caller)));
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    private void warnOfMissingListeners(String manager) {
        Set<String> used = withDependencies(List.of(manager));
        List<String> missing =
                names(LockListener.class).filter(name -> !used.contains(name)).toList();
        if (!missing.isEmpty() && !used.contains("polylockManagerOptions")) {
            LOG.warn("The starter cannot add the listeners " + missing + " to the LockManager bean '" + manager
                    + "': inject the ManagerOptions bean, which has them, and pass it to LockManager.open or"
                    + " LockManager.of");
        }
    }

    private Set<String> withDependencies(List<String> names) {
        Set<String> found = new HashSet<>();
        Deque<String> remaining = new ArrayDeque<>(names);
        while (!remaining.isEmpty()) {
            String name = BeanFactoryUtils.transformedBeanName(remaining.remove());
            if (found.add(name)) {
                Collections.addAll(remaining, beans.getDependenciesForBean(name));
            }
        }
        return found;
    }

    private Stream<String> names(Class<?> type) {
        return Stream.of(beans.getBeanNamesForType(type, false, false));
    }
}
