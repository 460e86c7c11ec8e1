// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockMode;
import io.polylock.spring.internal.advice.LockedInterceptor;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.method.LockedMethod;
import io.polylock.spring.internal.method.LockedMethods;
import io.polylock.spring.internal.support.PolylockProperties;
import java.time.Duration;
import java.util.Collection;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.util.Assert;

/**
 * A bean that runs work as if it were a {@link Locked} method, for code that computes its lock names or its wait. Unlike with the
 * {@link io.polylock.LockManager}, the transactions of the work are fenced, they roll back if the manager has noticed a loss of the
 * lock, and a transaction of the caller keeps the lock. A {@link io.polylock.LeaseLostException} can follow a commit, also with the fence,
 * so do not retry it. Thread-safe.
 *
 * <pre>{@code
 * locked.run(List.of("accounts/" + id), Duration.ofSeconds(5), () -> transaction.executeWithoutResult(status -> pay(id)));
 * }</pre>
 */
public final class LockedCalls {

    private final LockedInterceptor interceptor;
    private final LockSettings settings;

    LockedCalls(LockedInterceptor interceptor, PolylockProperties properties) {
        this.interceptor = interceptor;
        this.settings = new LockSettings(
                properties.ttl(),
                Duration.ZERO,
                properties.maxHoldAbove(Duration.ZERO),
                1,
                LockMode.WRITE,
                LockSettings.Fencing.ON);
        LockedMethods.expectLockedWork();
    }

    /**
     * Runs work under all the locks, with {@code polylock.ttl} and {@code polylock.max-hold}. {@link CurrentLease} gives it the leases.
     *
     * @param lockNames at least one
     * @param wait the longest time to wait for them
     * @return the result of the work
     * @throws io.polylock.LockException as a {@link Locked} method does
     */
    public <T extends @Nullable Object> T call(Collection<String> lockNames, Duration wait, Supplier<T> work) {
        return callFrom(work.getClass().getNestHost(), lockNames, wait, work);
    }

    @SuppressWarnings("unchecked") // The proxy returns the result of the work.
    private <T extends @Nullable Object> T callFrom(
            Class<?> caller, Collection<String> lockNames, Duration wait, Supplier<T> work) {
        Assert.notEmpty(lockNames, "locked work needs at least one lock name");
        Assert.isTrue(!wait.isNegative(), "the wait must not be negative");
        SortedMap<String, LockSettings> locks = new TreeMap<>();
        lockNames.forEach(name -> locks.put(name, settings));
        LockedMethod method = LockedMethod.ofWork(caller, wait);
        ProxyFactory proxy =
                new ProxyFactory(Supplier.class, (MethodInterceptor) call -> interceptor.run(call, method, locks));
        proxy.addAdvice((MethodInterceptor) LockedCall::invokeInnerAdvice);
        proxy.setTarget(work);
        return ((Supplier<T>) proxy.getProxy(LockedCalls.class.getClassLoader())).get();
    }

    /** Like {@link #call}, for work without a result. */
    public void run(Collection<String> lockNames, Duration wait, Runnable work) {
        var _ = callFrom(work.getClass().getNestHost(), lockNames, wait, () -> {
            work.run();
            return true;
        });
    }
}
