// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import io.micrometer.context.ContextSnapshot;
import io.micrometer.context.ContextSnapshotFactory;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;
import org.springframework.util.ClassUtils;

/**
 * What code can read from its thread: the context class loader, the MDC of SLF4J, and the thread-locals that Micrometer's context
 * propagation knows. It lets another thread run code that would run on this one without the lock. Thread-safe.
 */
public final class ThreadContext {

    private static final ClassLoader OWN_LOADER = ThreadContext.class.getClassLoader();
    private static final boolean HAS_MDC = ClassUtils.isPresent("org.slf4j.MDC", OWN_LOADER);
    private static final boolean HAS_PROPAGATION =
            ClassUtils.isPresent("io.micrometer.context.ContextSnapshotFactory", OWN_LOADER);

    /** Closing it gives the thread its former values. */
    public interface Scope extends AutoCloseable {
        @Override
        void close();
    }

    private final @Nullable ClassLoader loader = Thread.currentThread().getContextClassLoader();
    private final Supplier<Scope> mdc = HAS_MDC ? Slf4j.capture() : ThreadContext::nothing;
    private final Supplier<Scope> threadLocals = HAS_PROPAGATION ? Micrometer.capture() : ThreadContext::nothing;

    private ThreadContext() {}

    public static ThreadContext capture() {
        return new ThreadContext();
    }

    private static Scope nothing() {
        return () -> {};
    }

    /** Gives the current thread a context class loader. */
    public static Scope useLoader(@Nullable ClassLoader loader) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader);
        return () -> thread.setContextClassLoader(before);
    }

    /** Runs code on the current thread, in this context. */
    public <T> T call(Supplier<T> code) {
        Scope ofLoader = useLoader(loader);
        try (ofLoader) {
            Scope ofMdc = mdc.get();
            try (ofMdc) {
                Scope ofThreadLocals = threadLocals.get();
                try (ofThreadLocals) {
                    return code.get();
                }
            }
        }
    }

    public Runnable wrap(Runnable task) {
        return () -> call(() -> {
            task.run();
            return task;
        });
    }

    private static final class Slf4j {

        static Supplier<Scope> capture() {
            Map<String, String> entries = entries();
            return entries.isEmpty()
                    ? ThreadContext::nothing
                    : () -> {
                        Map<String, String> before = entries();
                        entries.forEach(MDC::put);
                        return () -> {
                            MDC.clear();
                            before.forEach(MDC::put);
                        };
                    };
        }

        private static Map<String, String> entries() {
            return Objects.requireNonNullElse(MDC.getCopyOfContextMap(), Map.of());
        }
    }

    private static final class Micrometer {

        private static final ContextSnapshotFactory SNAPSHOTS = snapshots();

        /** The first use of Micrometer's registry looks for accessors with the context class loader, for the whole application. */
        private static ContextSnapshotFactory snapshots() {
            Scope scope = useLoader(OWN_LOADER);
            try (scope) {
                return ContextSnapshotFactory.builder().build();
            }
        }

        static Supplier<Scope> capture() {
            ContextSnapshot snapshot = SNAPSHOTS.captureAll();
            return () -> snapshot.setThreadLocals()::close;
        }
    }
}
