// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.engine.internal.common.Durations;
import io.polylock.internal.Checks;
import io.polylock.spi.BackendFeature;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Parameter;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Wraps the features of a backend, so that the arguments of each call are checked before the backend receives them. Parameters with the
 * same name have the same range in all features.
 */
final class CheckedFeatures {

    private CheckedFeatures() {}

    /**
     * Returns a feature whose operations have no arguments as it is.
     *
     * @param threads runs an operation, and waits for its end
     */
    @SuppressWarnings("ReferenceEquality")
    static <F extends BackendFeature> F of(Class<F> type, F feature, Executor threads) {
        if (!type.isInterface()
                || type.isSealed()
                || Stream.of(type.getMethods()).allMatch(method -> method.getParameterCount() == 0)) {
            return feature;
        }
        InvocationHandler handler = (proxy, method, arguments) -> {
            if (method.getDeclaringClass() == Object.class && method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            Parameter[] parameters = method.getParameters();
            Object[] values = new Object[parameters.length];
            Arrays.setAll(values, index -> checked(parameters[index].getName(), arguments[index]));
            FutureTask<@Nullable Object> operation = new FutureTask<>(() -> method.invoke(feature, values));
            threads.execute(operation);
            if (operation.state() == Future.State.FAILED) {
                Throwable failure = operation.exceptionNow();
                throw failure instanceof InvocationTargetException
                        ? Objects.requireNonNull(failure.getCause())
                        : failure;
            }
            return operation.resultNow();
        };
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object checked(String parameter, Object value) {
        Objects.requireNonNull(value, parameter);
        switch (parameter) {
            case "answerWithin" -> {
                return limited((Duration) value);
            }
            case "requests" -> {
                return List.copyOf((List<?>) value);
            }
            case "ttl" -> Checks.ttl((Duration) value);
            case "token" -> Checks.fencingToken((Long) value);
            case "maxSkew" -> Checks.notNegative(parameter, (Duration) value);
            case "limit" -> Checks.pageLimit((Integer) value);
            default -> {}
        }
        return value;
    }

    /**
     * Shortens a timeout to the longest one that a request may have, because its nanoseconds must fit into a
     * {@code long}.
     */
    private static Duration limited(Duration answerWithin) {
        Duration limited = Durations.min(answerWithin, Checks.LARGEST_TTL);
        Checks.answerWithin(limited);
        return limited;
    }
}
