// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.leader;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.Leadership;
import io.polylock.LockAction;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.call.Calls;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.concurrent.CallerLoader;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Stands for election on its own thread: acquires the lock, serves a {@link Term}, pauses, and begins again. Thread-safe. */
public final class Candidate implements Leadership {

    /** Gives other candidates time to acquire the lock, and keeps a task that fails at once from using a processor. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** The length of one wait, which is also the shortest time between two warnings about the store. */
    static final Duration WAIT = Duration.ofMinutes(1);

    private final EngineContext context;
    private final Calls calls;
    private final LockName name;
    private final LockOptions options;
    private final LockAction task;
    private final Duration closeGrace;
    private final LockClock.Pause pause;
    private final CallerLoader callerLoader = new CallerLoader();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private volatile Optional<Thread> thread = Optional.empty();
    private volatile Optional<Term> term = Optional.empty();
    private volatile boolean stopped;
    private long nextWarningNanos;

    /** Whether the thread waits for the lock, so that an interrupt cannot end a release. */
    @GuardedBy("this")
    private boolean waiting;

    Candidate(
            EngineContext context,
            Calls calls,
            LockName name,
            LockOptions options,
            LockAction task,
            Duration closeGrace) {
        this.context = context;
        this.calls = calls;
        this.name = name;
        this.options = options;
        this.task = task;
        this.closeGrace = closeGrace;
        this.nextWarningNanos = context.nanoTime();
        this.pause = context.clock().newPause();
    }

    /** Runs until {@link #stop}. The task has the class loader of the application that started the candidate. */
    void run() {
        thread = Optional.of(Thread.currentThread());
        try {
            while (!stopped) {
                callerLoader.run(this::stand);
            }
        } finally {
            thread = Optional.empty();
            ended.complete(null);
        }
    }

    private void stand() {
        try {
            awaitLock().ifPresent(this::serve);
        } catch (LockTimeoutException anotherOneLeads) {
            return;
        } catch (RuntimeException | Error e) {
            logFailure(e);
        }
        if (!stopped) {
            Interrupts.defer(() -> {
                pause.await(PAUSE);
                return true;
            });
        }
    }

    private Optional<LeaseHandle> awaitLock() {
        synchronized (this) {
            if (stopped) {
                return Optional.empty();
            }
            waiting = true;
        }
        try {
            // The timeouts are not published, because it is normal that another candidate leads.
            Waiter.Origin origin = Waiter.Origin.ofCall(context.nanoTime(), Duration.ZERO, Waiter.Start.IN_TIME);
            return Optional.of(calls.acquireOnce(name, options, WAIT, origin));
        } catch (InterruptedException e) {
            return Optional.empty();
        } finally {
            synchronized (this) {
                waiting = false;
            }
            var _ = Thread.interrupted();
        }
    }

    private void serve(LeaseHandle lease) {
        Term next = new Term(lease, context.workers(), context.virtualCallers());
        term = Optional.of(next);
        if (stopped) {
            next.end();
        }
        try {
            next.run(task);
        } finally {
            term = Optional.empty();
        }
    }

    private void logFailure(Throwable failure) {
        long now = context.nanoTime();
        boolean warns = !stopped && now - nextWarningNanos >= 0;
        if (warns) {
            nextWarningNanos = now + WAIT.toNanos();
        }
        SafeLog.logFailure(
                warns ? Level.WARNING : Level.DEBUG,
                "the candidate for lock '" + name + "' could not acquire it, and tries again",
                failure);
    }

    @Override
    public boolean isLeader() {
        return term.filter(Term::lasts).isPresent();
    }

    @Override
    public void close() {
        context.virtualCallers().run(this::stop);
        awaitEnd(closeGrace);
    }

    /** Ends the wait, the term or the pause, and does not wait for the thread. */
    void stop() {
        synchronized (this) {
            if (!stopped && waiting) {
                thread.ifPresent(Thread::interrupt);
            }
            stopped = true;
        }
        term.ifPresent(Term::end);
        pause.wake();
    }

    /**
     * Waits until the thread has released the lock. If the task runs for longer, the lock is left to its TTL. An interrupt ends the
     * wait early and stays set. The task itself does not wait, because it cannot end during this call.
     */
    void awaitEnd(Duration longest) {
        if (isCaller()) {
            return;
        }
        LockClock.Pause closer = context.clock().newPause();
        CompletableFuture<Void> _ = ended.thenRun(closer::wake);
        try {
            closer.await(longest);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        leaveToTtl();
    }

    /** Returns whether the task of this candidate makes the current call. */
    boolean isCaller() {
        return thread.equals(Optional.of(Thread.currentThread()));
    }

    void leaveToTtl() {
        term.ifPresent(Term::leaveToTtl);
    }

    @Override
    public String toString() {
        return (isLeader() ? "leader of lock '" : "candidate for lock '") + name + "'";
    }
}
