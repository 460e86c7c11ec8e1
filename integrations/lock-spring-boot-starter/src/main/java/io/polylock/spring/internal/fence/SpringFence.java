// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.fence;

import io.polylock.LockManager;
import io.polylock.spi.Fencing;
import io.polylock.spring.internal.call.CallFence;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LockWait;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.polylock.spring.internal.support.ThreadContext;
import io.polylock.spring.internal.transaction.TransactionEventsRegistrar;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.util.ReflectionUtils;

/** The fence in the databases of the application's transaction managers. Thread-safe. */
public final class SpringFence implements CallFence, SmartInitializingSingleton {

    private final BeanFactory beans;
    private final Map<DataSource, FencedDatabase> databases = new ConcurrentHashMap<>();

    public SpringFence(BeanFactory beans) {
        this.beans = beans;
    }

    /** The managers of JDBC, JPA and Hibernate have a data source, but no common type that shows it. */
    @Override
    public void watch(Object bean) {
        Method getter = ReflectionUtils.findMethod(bean.getClass(), "getDataSource");
        if (getter != null
                && bean instanceof AbstractPlatformTransactionManager manager
                && ReflectionUtils.invokeMethod(getter, bean) instanceof DataSource dataSource) {
            FencedDatabase database =
                    databases.computeIfAbsent(dataSource, first -> new FencedDatabase(dataSource, beans));
            TransactionEventsRegistrar.addLast(manager, new FenceEvents(manager, database));
        }
    }

    @Override
    public void afterSingletonsInstantiated() {
        beans.getBeanProvider(LockManager.class).ifUnique(manager -> {
            if (manager.feature(Fencing.class).isEmpty()) {
                throw new InvalidSetupException(
                        "polylock.fence needs fencing tokens, but the store of the locks has none",
                        "use a store with tokens, such as a quorum without tokens=unfenced, or remove polylock.fence");
            }
        });
        databases.values().forEach(FencedDatabase::prepare);
    }

    @Override
    public ThreadContext.Scope enter(LockedCall call, List<HeldLocks> locks, LockWait wait) {
        return isFenced(call) ? FencedCall.enter(call, locks, wait) : () -> {};
    }

    @Override
    public void beforeMethod(LockedCall call) {
        if (isFenced(call)) {
            FencedCall.beforeMethod(call);
        }
    }

    @Override
    public boolean checksSnapshot(LockedCall call, Connection connection) {
        return call.locks().values().stream().allMatch(LockSettings::isExclusive)
                && FencedTransaction.writable().stream().anyMatch(each -> each.uses(connection) && each.canClaim());
    }

    @Override
    public void warnOfReactive(LockedCall call) {
        if (isFenced(call)) {
            call.warnOfMissingFence(
                    "it is reactive, and R2DBC transactions claim nothing",
                    "if it changes a database, compare the token of ReactiveLease in each write");
        }
    }

    private static boolean isFenced(LockedCall call) {
        return call.locks().values().stream().anyMatch(LockSettings::isExclusive);
    }
}
