// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockMode;
import io.polylock.spring.internal.advice.LockedInterceptor;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.method.LockedMethod;
import io.polylock.spring.internal.method.LockedMethods;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.util.Assert;

/**
 * A bean that runs work as if it were a {@link Locked} method, for code that computes its lock names or its wait. Unlike with the
 * {@link io.polylock.LockManager}, the transactions of the work are fenced, they roll back if the lock is lost, and a transaction of the
 * caller keeps the lock. Thread-safe.
 *
 * <pre>{@code
 * locked.run(List.of("accounts/" + id), Duration.ofSeconds(5), () -> transaction.executeWithoutResult(status -> pay(id)));
 * }</pre>
 */
public final class LockedCalls {

    private final LockedInterceptor interceptor;
    private final LockSettings settings;

    LockedCalls(LockedInterceptor interceptor, Duration ttl) {
        this.interceptor = interceptor;
        this.settings =
                new LockSettings(ttl, Duration.ZERO, Optional.empty(), 1, LockMode.WRITE, LockSettings.Fencing.ON);
        LockedMethods.expectLockedWork();
    }

    /**
     * Runs work under all the locks, with the TTL of {@code polylock.ttl}. {@link CurrentLease} gives it the leases.
     *
     * @param lockNames at least one
     * @param wait the longest time to wait for them
     * @return the result of the work
     * @throws io.polylock.LockException as a {@link Locked} method does
     */
    @SuppressWarnings("unchecked") // The proxy returns the result of the work.
    public <T extends @Nullable Object> T call(Collection<String> lockNames, Duration wait, Supplier<T> work) {
        Assert.notEmpty(lockNames, "locked work needs at least one lock name");
        Assert.isTrue(!wait.isNegative(), "the wait must not be negative");
        SortedMap<String, LockSettings> locks = new TreeMap<>();
        lockNames.forEach(name -> locks.put(name, settings));
        LockedMethod method = LockedMethod.ofWork("LockedCalls.call", wait);
        ProxyFactory proxy =
                new ProxyFactory(Supplier.class, (MethodInterceptor) call -> interceptor.run(call, method, locks));
        proxy.addAdvice((MethodInterceptor) LockedCall::invokeInnerAdvice);
        proxy.setTarget(work);
        return ((Supplier<T>) proxy.getProxy(LockedCalls.class.getClassLoader())).get();
    }

    /** Like {@link #call}, for work without a result. */
    public void run(Collection<String> lockNames, Duration wait, Runnable work) {
        var unused = call(lockNames, wait, () -> {
            work.run();
            return true;
        });
    }
}
