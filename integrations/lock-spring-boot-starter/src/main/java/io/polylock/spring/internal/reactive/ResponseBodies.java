// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import io.polylock.spring.internal.call.CallLeases;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LateWork;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.method.ResultKind;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.NativeDetector;
import org.springframework.http.ResponseEntity;
import org.springframework.web.reactive.function.server.ServerResponse;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/** Keeps the locks of a call for a WebFlux response whose body is a {@code Mono}. A {@code Flux} is left out, because it may be endless. */
final class ResponseBodies {

    private final LockedCall call;
    private final List<HeldLocks> locks;
    private final AtomicBoolean taken = new AtomicBoolean();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    private ResponseBodies(LockedCall call, List<HeldLocks> locks, CompletableFuture<Void> delivered) {
        this.call = call;
        this.locks = locks;
        locks.forEach(several -> several.keepFor(ended, call.names()));
        var _ = delivered.thenRun(() -> {
            if (taken.compareAndSet(false, true)) {
                ended.complete(null);
            }
        });
    }

    static boolean canRunUnderLock(LockedCall call, Object value) {
        if (!ResultKind.HAS_WEBFLUX || call.method().resultKind() != ResultKind.MONO || !isResponse(value)) {
            return false;
        }
        List<Object> work = LateWork.in(value);
        return !work.isEmpty() && work.stream().allMatch(Mono.class::isInstance);
    }

    private static boolean isResponse(Object value) {
        return value instanceof ResponseEntity<?> entity
                ? value.getClass() == ResponseEntity.class && entity.getBody() instanceof Mono
                : value instanceof ServerResponse
                        && !NativeDetector.inNativeImage(); // A native image cannot create its proxy.
    }

    /**
     * Returns a response whose body runs under the locks, or else the value itself.
     *
     * @param delivered ends the locks if the body has not started: WebFlux starts it while it receives the response, or never
     */
    static Object runUnderLock(
            LockedCall call, List<HeldLocks> locks, Object value, CompletableFuture<Void> delivered) {
        if (!canRunUnderLock(call, value)) {
            return value;
        }
        ResponseBodies bodies = new ResponseBodies(call, locks, delivered);
        if (value instanceof ResponseEntity<?> entity) {
            return ResponseEntity.status(entity.getStatusCode())
                    .headers(entity.getHeaders())
                    .body(bodies.run(entity.getBody()));
        }
        ProxyFactory proxy = new ProxyFactory(value);
        proxy.addAdvice((MethodInterceptor)
                each -> each.getMethod().getName().equals("writeTo") ? bodies.run(each.proceed()) : each.proceed());
        return proxy.getProxy(value.getClass().getClassLoader());
    }

    private Mono<?> run(@Nullable Object result) {
        Mono<?> body = (Mono<?>) Objects.requireNonNull(result);
        return Mono.defer(() -> {
            if (!taken.compareAndSet(false, true)) {
                call.reportEarlyRelease(
                        "the body of its response does not start at once", "do the work before the response is built");
                return body;
            }
            SubscriberLeases leases = SubscriberLeases.holding(call, locks);
            return Mono.fromRunnable(leases::requireHeld)
                    .then(body)
                    .doOnTerminate(() -> {
                        var _ = leases.close().thenRun(() -> ended.complete(null));
                    })
                    .contextWrite(Context.of(
                            SubscriberLeases.class, leases, CallLeases.class, CallLeases.of(locks, call.names())))
                    .cache(); // A cancellation does not reach the work then, as with every locked Mono.
        });
    }
}
