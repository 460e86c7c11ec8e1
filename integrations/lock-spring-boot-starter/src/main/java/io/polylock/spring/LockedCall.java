// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.polylock.LockManager;
import java.util.Optional;
import java.util.Set;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;

/** One call of a {@link Locked} method, and the names of the locks that it needs. */
record LockedCall(
        MethodInvocation invocation,
        LockedMethod method,
        Set<String> names,
        LockManager manager,
        ObservationRegistry observationRegistry) {

    LockWait startWait(Optional<Observation> parent) {
        return new LockWait(method, names, observationRegistry, parent);
    }

    /** Continues the call. Can be repeated, also on another thread, where aspects could not find their join point otherwise. */
    @Nullable
    Object proceed() throws Throwable {
        return ExposeInvocationInterceptor.INSTANCE.invoke(((ProxyMethodInvocation) invocation).invocableClone());
    }
}
