// SPDX-License-Identifier: Apache-2.0
package io.polylock.cli;

import io.polylock.tck.history.Hold;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/** Collects the events of the workers as counts for each worker, and as a history of holds and faults. Used by one thread. */
final class DemoHistory {

    /** Counts the events of one worker. */
    static final class WorkerSummary {
        private final Set<Long> lost = new HashSet<>();
        private int acquisitions;
        private long longestWaitNanos;
        private Optional<Long> waitingSinceNanos = Optional.empty();
        private int expired;
        private int increments;
        private int rejectedWrites;
        private int failures;

        private void waited(long nanos) {
            longestWaitNanos = Math.max(longestWaitNanos, nanos);
            waitingSinceNanos = Optional.empty();
        }

        int acquisitions() {
            return acquisitions;
        }

        /** Includes a wait that the end of the demo interrupted. */
        long longestWaitNanos() {
            return longestWaitNanos;
        }

        /** Leases that expired because the worker was killed. */
        int expired() {
            return expired;
        }

        /** Leases that ended before the worker released them. */
        int lost() {
            return lost.size();
        }

        /** Writes of the counter under a held lease. */
        int increments() {
            return increments;
        }

        /** Writes that the ledger rejected because of an old fencing token. */
        int rejectedWrites() {
            return rejectedWrites;
        }

        /** Attempts to get the lock that failed or timed out. */
        int failures() {
            return failures;
        }
    }

    /** The time at which a worker was killed. */
    record Kill(int worker, long nanos) {}

    /** The time in which a worker was paused. */
    record Pause(int worker, long fromNanos, long untilNanos) {}

    /** A write that the ledger rejected, because it had seen a newer token. */
    record RejectedWrite(int worker, long nanos, long newerToken) {}

    /** A hold that has not ended. */
    private static final class OpenHold {
        private final long token;
        private final long invokedNanos;
        private final long fromNanos;
        private long validUntilNanos;
        private boolean working;

        OpenHold(long token, long invokedNanos, long fromNanos) {
            this.token = token;
            this.invokedNanos = invokedNanos;
            this.fromNanos = fromNanos;
            this.validUntilNanos = fromNanos;
        }
    }

    private final Map<Integer, WorkerSummary> summaries = new TreeMap<>();
    private final Map<Integer, OpenHold> openHolds = new TreeMap<>();
    private final List<Hold> holds = new ArrayList<>();
    private final List<Kill> kills = new ArrayList<>();
    private final List<Pause> pauses = new ArrayList<>();
    private final List<RejectedWrite> rejectedWrites = new ArrayList<>();

    void add(Kill kill) {
        kills.add(kill);
    }

    void add(Pause pause) {
        pauses.add(pause);
    }

    /** Adds an event, and returns the hold that it ended. */
    Optional<Hold> add(int worker, WorkerEvent event) {
        WorkerSummary summary = summary(worker);
        switch (event.kind()) {
            case ACQUIRED -> {
                summary.acquisitions++;
                summary.waited(event.number());
                openHolds.put(worker, new OpenHold(event.token(), event.nanos() - event.number(), event.nanos()));
            }
            case VALID -> extend(worker, event);
            case WORKING -> setWorking(worker, true);
            case WORK_DONE -> setWorking(worker, false);
            case COUNTER_WRITTEN -> summary.increments++;
            case LEDGER_REJECTED -> {
                summary.rejectedWrites++;
                rejectedWrites.add(new RejectedWrite(worker, event.nanos(), event.number()));
            }
            case NOT_ACQUIRED -> summary.failures++;
            case RELEASE_FAILED -> summary.lost.add(event.token());
            case LOST -> {
                summary.lost.add(event.token());
                return end(worker, event);
            }
            case RELEASING -> {
                extend(worker, event);
                return end(worker, event);
            }
            case COUNTER_SKIPPED -> {
                return end(worker, event);
            }
            case WAITING -> summary.waitingSinceNanos = Optional.of(event.nanos());
            case STOPPED -> summary.waitingSinceNanos.ifPresent(since -> summary.waited(event.nanos() - since));
            case STARTED, LEDGER_WRITTEN -> {}
        }
        return Optional.empty();
    }

    /** Notes the end of a worker process. A lease that it still held expires. */
    Optional<Hold> ended(int worker) {
        Optional<Hold> held = end(worker, OptionalLong.empty());
        if (held.isPresent()) {
            summary(worker).expired++;
        }
        return held;
    }

    /** Returns true while a worker does its work under the lease that it got at this time. */
    boolean isWorking(int worker, long fromNanos) {
        OpenHold hold = openHolds.get(worker);
        return hold != null && hold.working && hold.fromNanos == fromNanos;
    }

    /** The time at which a worker got the lease that it holds. */
    Optional<Long> heldSince(int worker) {
        return Optional.ofNullable(openHolds.get(worker)).map(hold -> hold.fromNanos);
    }

    WorkerSummary summary(int worker) {
        return summaries.computeIfAbsent(worker, _ -> new WorkerSummary());
    }

    Map<Integer, WorkerSummary> summaries() {
        return summaries;
    }

    /** The holds that have ended. */
    List<Hold> holds() {
        return List.copyOf(holds);
    }

    List<Kill> kills() {
        return List.copyOf(kills);
    }

    List<Pause> pauses() {
        return List.copyOf(pauses);
    }

    List<RejectedWrite> rejectedWrites() {
        return List.copyOf(rejectedWrites);
    }

    /** The other holds that overlap this one. */
    List<Hold> overlapping(Hold hold) {
        return holds.stream()
                .filter(other -> !other.equals(hold) && other.sharedNanos(hold) > 0)
                .toList();
    }

    private void extend(int worker, WorkerEvent event) {
        OpenHold hold = openHolds.get(worker);
        if (hold != null && hold.token == event.token()) {
            hold.validUntilNanos = Math.max(hold.validUntilNanos, Math.max(event.nanos(), event.number()));
        }
    }

    private void setWorking(int worker, boolean working) {
        OpenHold hold = openHolds.get(worker);
        if (hold != null) {
            hold.working = working;
        }
    }

    /** Ends the hold with the token of the event. The worker may already hold the next lease when a loss is reported. */
    private Optional<Hold> end(int worker, WorkerEvent event) {
        OpenHold hold = openHolds.get(worker);
        return hold != null && hold.token == event.token()
                ? end(worker, OptionalLong.of(event.nanos()))
                : Optional.empty();
    }

    /** Ends a hold at this time, or at the end of its known validity if that is earlier. */
    private Optional<Hold> end(int worker, OptionalLong atNanos) {
        OpenHold hold = openHolds.remove(worker);
        if (hold == null) {
            return Optional.empty();
        }
        List<Long> tokens = hold.token == 0 ? List.of() : List.of(hold.token);
        Hold ended = new Hold(worker, hold.invokedNanos, hold.fromNanos, tokens, hold.validUntilNanos, atNanos);
        holds.add(ended);
        return Optional.of(ended);
    }
}
