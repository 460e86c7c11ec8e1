// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.method.LockedMethods;
import io.polylock.spring.internal.support.ThreadContext;
import java.util.concurrent.Executor;
import reactor.core.Disposable;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Runs one task on {@code Schedulers.boundedElastic()}, in the context of the thread that has created this object. */
final class ReactorWorker implements Scheduler, Executor {

    private final LockedCall call;
    private final Runnable inContext;
    private volatile Runnable task = () -> {};

    ReactorWorker(LockedCall call) {
        this.call = call;
        // The hooks of Reactor pass on further values of this thread.
        this.inContext = Schedulers.onSchedule(ThreadContext.capture().wrap(() -> task.run()));
    }

    @Override
    public Disposable schedule(Runnable only) {
        task = only;
        // Reactor may start a thread, which inherits the class loader of this one and keeps it for the tasks of others.
        ThreadContext.Scope scope = ThreadContext.useLoader(
                LockedMethods.targetTypeOf(call.invocation()).getClassLoader());
        try (scope) {
            return Schedulers.boundedElastic().schedule(inContext);
        }
    }

    @Override
    public void execute(Runnable only) {
        var _ = schedule(only);
    }

    @Override
    public Worker createWorker() {
        throw new UnsupportedOperationException("this scheduler runs only one task");
    }
}
