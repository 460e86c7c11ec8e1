// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.Executor;

/** A clock that passes all calls on to another clock. Tests override the methods that they want to change. */
public class DelegatingClock implements LockClock {

    protected final LockClock delegate;

    protected DelegatingClock(LockClock delegate) {
        this.delegate = delegate;
    }

    @Override
    public long nanoTime() {
        return delegate.nanoTime();
    }

    @Override
    public long epochMicros() {
        return delegate.epochMicros();
    }

    @Override
    public Pause newPause() {
        return delegate.newPause();
    }

    @Override
    public Workers newWorkers(String name) {
        return delegate.newWorkers(name);
    }

    @Override
    public void startThread(String name, Runnable task) {
        delegate.startThread(name, task);
    }

    @Override
    public Random random() {
        return delegate.random();
    }

    /** The timer and the threads of another clock. */
    public static class DelegatingWorkers implements Workers {

        protected final Workers delegate;

        protected DelegatingWorkers(Workers delegate) {
            this.delegate = delegate;
        }

        @Override
        public Scheduled after(Duration delay, Runnable task) {
            return delegate.after(delay, task);
        }

        @Override
        public Executor lane(String name, int threads) {
            return delegate.lane(name, threads);
        }

        @Override
        public void close() {
            delegate.close();
        }
    }
}
