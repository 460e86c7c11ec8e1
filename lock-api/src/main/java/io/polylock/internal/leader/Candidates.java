// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.leader;

import io.polylock.LockAction;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** The running candidates of one manager. Thread-safe. */
public final class Candidates {

    private final LockClock clock;
    private final LockClock.Workers workers;
    private final Duration closeGrace;
    private final Executor threads;
    private final Set<Candidate> running = new LinkedHashSet<>();
    private boolean closed;

    public Candidates(LockClock clock, LockClock.Workers workers, Duration closeGrace) {
        this.clock = clock;
        this.workers = workers;
        this.closeGrace = closeGrace;
        this.threads = workers.lane("leader", Integer.MAX_VALUE);
    }

    /** Starts a candidate on a thread of its own. Returns empty if the manager is closed. */
    public synchronized Optional<Candidate> start(LockName name, Candidate.Election election, LockAction task) {
        if (closed) {
            return Optional.empty();
        }
        Candidate candidate = new Candidate(name, election, task, clock, workers, closeGrace);
        threads.execute(() -> {
            try {
                candidate.run();
            } finally {
                remove(candidate);
            }
        });
        running.add(candidate);
        return Optional.of(candidate);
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
        long startNanos = clock.nanoTime();
        Optional<Candidate> caller = all.stream().filter(Candidate::isCaller).findAny();
        all.forEach(Candidate::stop);
        // A task that closes the manager gets its interrupt afterwards, because it would end the grace of all holders.
        caller.ifPresent(own -> {
            boolean unused = Thread.interrupted();
            own.leaveToTtl();
        });
        try {
            all.forEach(candidate -> candidate.awaitEnd(remainingGrace(startNanos)));
            closeManager.accept(remainingGrace(startNanos));
        } finally {
            caller.ifPresent(own -> Thread.currentThread().interrupt());
        }
    }

    private Duration remainingGrace(long startNanos) {
        return closeGrace.minusNanos(clock.nanoTime() - startNanos);
    }
}
