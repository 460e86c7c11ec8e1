// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Backends of {@code memory:} stores that call an interceptor before each request. It may throw or block. */
final class InterceptedBackend {

    private InterceptedBackend() {}

    interface Interceptor {

        /**
         * Called on the thread that sends the request.
         *
         * @param operation the name of the SPI method
         * @param answerWithin the timeout; zero if the method has none
         */
        void before(String operation, Duration answerWithin);
    }

    /** A backend whose requests need no threads. The interceptor runs on the thread that sends them. */
    static LockBackend withAsyncRequests(MemoryStore store, Interceptor interceptor) {
        AtomicReference<LockBackend> node = new AtomicReference<>();
        node.set(intercepted(LockBackend.class, MemoryLockBackend.of(store), interceptor, node::get));
        return Objects.requireNonNull(node.get());
    }

    /** A backend without {@link AsyncQuorumMember}, whose requests need threads. */
    static LockBackend blocking(MemoryStore store, Interceptor interceptor) {
        LockBackend node = withAsyncRequests(store, interceptor);
        return proxy(
                LockBackend.class,
                (method, arguments) -> method.getName().equals("feature") && arguments[0] == AsyncQuorumMember.class
                        ? Optional.empty()
                        : method.invoke(node, arguments));
    }

    private static <T> T intercepted(Class<T> type, T target, Interceptor interceptor, Supplier<LockBackend> node) {
        return proxy(type, (method, arguments) -> {
            if (method.getName().equals("feature")) {
                Class<? extends BackendFeature> feature = ((Class<?>) arguments[0]).asSubclass(BackendFeature.class);
                return feature((LockBackend) target, feature, interceptor, node);
            }
            if (method.getName().equals("backend")) {
                return node.get();
            }
            boolean sendsNoRequest = Set.of("close", "leftToOthers", "hasForeignHolder", "checkCaller", "leftToExpire")
                    .contains(method.getName());
            if (method.getDeclaringClass() != Object.class && !sendsNoRequest) {
                interceptor.before(method.getName(), answerWithin(arguments));
            }
            return method.invoke(target, arguments);
        });
    }

    private static <F extends BackendFeature> Optional<F> feature(
            LockBackend store, Class<F> type, Interceptor interceptor, Supplier<LockBackend> node) {
        return store.feature(type).map(feature -> intercepted(type, feature, interceptor, node));
    }

    static Duration answerWithin(Object[] arguments) {
        return Arrays.stream(arguments)
                .map(each -> each instanceof LockRequest request ? request.answerWithin() : each)
                .filter(Duration.class::isInstance)
                .map(Duration.class::cast)
                .findFirst()
                .orElse(Duration.ZERO);
    }

    interface MethodHandler {
        @Nullable
        Object invoke(Method method, Object[] arguments) throws ReflectiveOperationException;
    }

    static <T> T proxy(Class<T> type, MethodHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        return handler.invoke(method, arguments == null ? new Object[0] : arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
