// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.fence;

import io.polylock.Lease;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.spi.Fencing;
import io.polylock.spring.internal.call.CallFence;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LockWait;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.method.LockedMethods;
import io.polylock.spring.internal.support.InvalidSetupException;
import io.polylock.spring.internal.support.ThreadContext;
import io.polylock.spring.internal.transaction.EntityManagers;
import io.polylock.spring.internal.transaction.OpenTransaction;
import io.polylock.spring.internal.transaction.SpringTransactions;
import io.polylock.spring.internal.transaction.TransactionEventsRegistrar;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.util.ReflectionUtils;

/** The fence in the databases of the application's transaction managers. Thread-safe. */
public final class SpringFence implements CallFence, SmartInitializingSingleton {

    private final BeanFactory beans;
    private final Map<DataSource, FencedDatabase> databases = new ConcurrentHashMap<>();

    private final String table;
    private final UnfencedHolders unfenced;

    public SpringFence(BeanFactory beans, String table) {
        this.table = table;
        this.unfenced = new UnfencedHolders(beans.getBean("polylockMethods", LockedMethods.class));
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
                    databases.computeIfAbsent(dataSource, first -> new FencedDatabase(dataSource, table, beans));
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
        for (FencedDatabase database : databases.values()) {
            database.prepare();
            database.fence().checkTimeouts();
        }
    }

    @Override
    public List<LockListener> addListenerTo(List<LockListener> listeners) {
        return Stream.concat(listeners.stream(), Stream.of(unfenced)).toList();
    }

    @Override
    public void beforeAcquire(LockedCall call, String lockName) {
        unfenced.expect(lockName, call.method().waitFor());
    }

    @Override
    public void beforeRefresh(HeldLocks acquired, LockWait wait) {
        List<Lease> leases = acquired.fencedLeases().toList();
        if (SpringTransactions.HAS_JPA
                && !leases.isEmpty()
                && OpenTransaction.writable().isEmpty()) {
            databases.forEach((dataSource, database) -> EntityManagers.sessionsOn(dataSource)
                    .forEach(session -> session.useIdleConnection(
                            idle -> database.excludeEarlierHolders(idle, wait.remaining(), leases))));
        }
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
        return call.locks().values().stream().allMatch(LockSettings::isFenced)
                && !unfenced.haveBypassed(call.method())
                && FencedTransaction.writable().stream().anyMatch(each -> each.uses(connection) && each.willClaim());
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
        return call.locks().values().stream().anyMatch(LockSettings::isFenced);
    }
}
