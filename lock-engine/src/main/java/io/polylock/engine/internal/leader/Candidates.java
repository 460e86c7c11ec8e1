// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.leader;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockAction;
import io.polylock.LockMode;
import io.polylock.engine.internal.call.Calls;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lifecycle.ManagerLifecycle;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/** The running candidates of one manager. Thread-safe. */
public final class Candidates {

    private final EngineContext context;
    private final Calls calls;
    private final Duration closeGrace;
    private final Executor threads;

    @GuardedBy("this")
    private final Set<Candidate> running = new LinkedHashSet<>();

    @GuardedBy("this")
    private boolean closed;

    public Candidates(EngineContext context, Calls calls, Duration closeGrace) {
        this.context = context;
        this.calls = calls;
        this.closeGrace = closeGrace;
        this.threads = context.workers().lane("leader", Integer.MAX_VALUE);
    }

    /** Starts a candidate whose task does nothing until its term ends. */
    public Candidate start(LockName name, LockOptions options) {
        return start(name, options, _ -> {
            while (true) {
                context.clock().newPause().await(Candidate.WAIT);
            }
        });
    }

    /** Starts a candidate on a thread of its own. */
    public Candidate start(LockName name, LockOptions options, LockAction task) {
        Objects.requireNonNull(task, "task");
        options.checkTogether(context.settings());
        if (options.renewal() == LockOptions.Renewal.NONE) {
            throw new IllegalArgumentException(
                    "a leader needs renewal, but lock '" + name + "' has none; remove withoutRenewal()");
        }
        if (options.mode() == LockMode.READ) {
            throw new IllegalArgumentException("a leader cannot share lock '" + name + "'; remove withMode(READ)");
        }
        Candidate candidate = new Candidate(context, calls, name, options, task, closeGrace);
        context.virtualCallers().run(() -> start(candidate));
        return candidate;
    }

    private void start(Candidate candidate) {
        add(candidate);
        try {
            threads.execute(() -> {
                try {
                    candidate.run();
                } finally {
                    remove(candidate);
                }
            });
        } catch (RejectedExecutionException closedMeanwhile) {
            throw ManagerLifecycle.closedException();
        } catch (RuntimeException | Error noThread) {
            remove(candidate);
            throw noThread;
        }
    }

    private synchronized void add(Candidate candidate) {
        if (closed) {
            throw ManagerLifecycle.closedException();
        }
        running.add(candidate);
    }

    private synchronized void remove(Candidate candidate) {
        running.remove(candidate);
    }

    /**
     * Stops all candidates, and waits for them for the close grace. A second call does nothing.
     *
     * @param closeManager runs then, and gets what is left of the grace
     */
    public void close(Consumer<Duration> closeManager) {
        List<Candidate> all;
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
            all = List.copyOf(running);
        }
        long startNanos = context.nanoTime();
        Optional<Candidate> caller = all.stream().filter(Candidate::isCaller).findAny();
        all.forEach(Candidate::stop);
        // A task that closes the manager gets its interrupt afterwards, because it would end the grace of all holders.
        caller.ifPresent(own -> {
            var _ = Thread.interrupted();
            own.leaveToTtl();
        });
        try {
            all.forEach(candidate -> candidate.awaitEnd(remainingGrace(startNanos)));
            closeManager.accept(remainingGrace(startNanos));
        } finally {
            caller.ifPresent(_ -> Thread.currentThread().interrupt());
        }
    }

    private Duration remainingGrace(long startNanos) {
        return closeGrace.minusNanos(context.nanoTime() - startNanos);
    }
}
