// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.advice;

import io.micrometer.observation.ObservationRegistry;
import io.polylock.LockManager;
import io.polylock.engine.internal.integration.ThreadHolds;
import io.polylock.spring.LockTimeoutTranslator;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.call.Attempts;
import io.polylock.spring.internal.call.BlockingCall;
import io.polylock.spring.internal.call.CallFence;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.call.SharedCaches;
import io.polylock.spring.internal.call.StaleData;
import io.polylock.spring.internal.call.Transactions;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.method.LockedMethod;
import io.polylock.spring.internal.method.LockedMethods;
import io.polylock.spring.internal.reactive.EventLoopCall;
import io.polylock.spring.internal.reactive.ReactiveCall;
import io.polylock.spring.internal.store.LockManagerOpener;
import io.polylock.spring.internal.store.SharedPool;
import java.util.SortedMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Runs each {@link Locked} call in the way that suits its result. */
public final class LockedInterceptor implements MethodInterceptor {

    private static final boolean HAS_REACTOR =
            ClassUtils.isPresent("reactor.core.scheduler.Schedulers", LockedInterceptor.class.getClassLoader());

    private final LockedMethods methods;
    private final CallFence fence;
    private final SharedPool sharedPool;
    // Suppliers, because Spring creates the interceptor before all other beans.
    private final SingletonSupplier<LockManager> manager;
    private final SingletonSupplier<Transactions> transactions;
    private final SingletonSupplier<ObservationRegistry> observationRegistry;
    private final SingletonSupplier<SharedCaches> caches;
    private final SingletonSupplier<StaleData> staleData;
    private final SingletonSupplier<LockTimeoutTranslator> translator;

    public LockedInterceptor(LockedMethods methods, CallFence fence, BeanFactory beans) {
        this.fence = fence;
        this.methods = methods;
        this.sharedPool = new SharedPool(beans);
        this.manager =
                SingletonSupplier.of(() -> LockManagerOpener.inPreparation().orElseGet(() -> manager(beans)));
        this.transactions = SingletonSupplier.of(
                () -> beans.getBeanProvider(Transactions.class).getIfAvailable(() -> Transactions.NONE));
        this.observationRegistry = SingletonSupplier.of(
                () -> beans.getBeanProvider(ObservationRegistry.class).getIfUnique(() -> ObservationRegistry.NOOP));
        this.translator = SingletonSupplier.of(() -> beans.getBeanProvider(LockTimeoutTranslator.class)
                .getIfAvailable(() -> (timeout, method, arguments) -> timeout));
        this.caches = SingletonSupplier.of(() -> beans.getBean(SharedCaches.class));
        this.staleData = SingletonSupplier.of(() -> beans.getBean(StaleData.class));
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        LockedMethod method = methods.of(invocation);
        return run(invocation, method, method.locksFor(invocation));
    }

    /** Proceeds with an invocation under these locks. */
    public @Nullable Object run(MethodInvocation invocation, LockedMethod method, SortedMap<String, LockSettings> locks)
            throws Throwable {
        ProxyMethodInvocation onProxy = (ProxyMethodInvocation) invocation;
        LockedCall call = new LockedCall(
                invocation,
                method,
                locks,
                Attempts.of(method, onProxy, () -> Retries.areOutsideOfLock(onProxy)),
                manager.obtain(),
                ThreadHolds.behindProxy(manager.obtain()),
                observationRegistry.obtain(),
                staleData.obtain(),
                fence,
                sharedPool::canServeCommit,
                translator.obtain());
        caches.obtain().watchFor(call);
        return switch (method.resultKind()) {
            case MONO -> ReactiveCall.mono(call);
            case FLUX -> ReactiveCall.flux(call);
            case FUTURE ->
                HAS_REACTOR && EventLoopCall.isNeeded()
                        ? new EventLoopCall(call, transactions.obtain()).run()
                        : new BlockingCall(call, transactions.obtain()).run();
            case VALUE -> new BlockingCall(call, transactions.obtain()).run();
        };
    }

    private static LockManager manager(BeanFactory beans) {
        LockManager manager = beans.getBeanProvider(LockManager.class).getIfUnique();
        if (manager == null) {
            throw new IllegalStateException(
                    "@Locked needs one LockManager bean: define one, or mark one of several as @Primary");
        }
        return manager;
    }
}
