// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.QuorumMember;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Changes the TTL of every request to a backend and to its features, as a store does that counts in whole seconds. */
final class CoarseBackend {

    private CoarseBackend() {}

    static LockBackend of(LockBackend exact, UnaryOperator<Duration> rounding) {
        return (LockBackend) wrap(LockBackend.class, exact, rounding, Optional.empty());
    }

    /** A feature names the wrapper of its backend as {@code backend()}. */
    private static Object wrap(
            Class<?> type, Object target, UnaryOperator<Duration> rounding, Optional<Object> backend) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            if (method.getName().equals("backend")) {
                return backend.orElseThrow();
            }
            Object[] rounded = Stream.of(Objects.requireNonNullElse(arguments, new Object[0]))
                    .map(argument -> round(argument, rounding))
                    .toArray();
            try {
                Object result = method.invoke(target, rounded);
                return method.getName().equals("feature") && rounded[0] instanceof Class<?> feature
                        ? ((Optional<?>) result)
                                .filter(_ -> feature != QuorumMember.class && feature != AsyncQuorumMember.class)
                                .map(found -> wrap(feature, found, rounding, Optional.of(proxy)))
                        : result;
            } catch (InvocationTargetException e) {
                throw Objects.requireNonNull(e.getCause());
            }
        });
    }

    private static Object round(Object argument, UnaryOperator<Duration> rounding) {
        return switch (argument) {
            case LockRequest request
            when request.ttl().toDays() < 365 -> request.withTtl(rounding.apply(request.ttl()));
            case List<?> several ->
                several.stream().map(each -> round(each, rounding)).toList();
            default -> argument;
        };
    }
}
