// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * One run of a scenario, in which one {@link ModelThread} runs at a time. At each switch point, the running thread asks the
 * {@link Search} which thread continues, and lets that thread run. Time stands still until the search chooses to let it pass;
 * it then jumps to the next timed event. While the scenario is being arranged and while an invariant is checked, switch points do
 * nothing.
 */
final class Schedule {

    /** The result of a schedule. */
    enum End {
        DONE,
        PRUNED,
        VIOLATED
    }

    /** The reason why a thread has reached a switch point. It decides whether a switch to another thread counts as a preemption. */
    enum SwitchPoint {
        /** The thread waits for an answer or for another thread: a switch is not a preemption. */
        WAITING,
        /** The thread could continue at once: a switch is a preemption. */
        COMPUTING
    }

    private static final String TIME_PASSES = "time passes";
    private static final List<Choice> CONTINUE = List.of(Choice.normal("continues"));

    private final Search search;
    private final Bounds bounds;
    private final int pruneAfter;
    private final WorkerThreads workerThreads;
    private final Thread explorer = Thread.currentThread();
    private final List<ModelThread> alive = new ArrayList<>();
    private final PriorityQueue<TimedEvent> events = new PriorityQueue<>();
    private final List<TraceStep> trace = new ArrayList<>();

    /** The options for the next step: the thread, its choice, and the text that identifies both for the search. */
    private final List<ModelThread> candidates = new ArrayList<>();

    private final List<Choice> candidateChoices = new ArrayList<>();
    private final List<String> options = new ArrayList<>();

    private Supplier<String> invariant = () -> "";
    private boolean exploring;
    private boolean branching = true;
    private ModelThread current;
    private long accessed;
    private long now;
    private long sequence;
    private int preemptions;
    private int delays;
    private int faults;
    private String violation = "";
    private ModelThread stalled;
    private Optional<Throwable> failure = Optional.empty();
    private End end = End.DONE;
    private final AtomicLong steps = new AtomicLong();
    private volatile boolean ended;
    private volatile boolean aborting;
    private volatile boolean unwound;

    /** An action at a point in time. It only changes which threads are ready. */
    static final class TimedEvent implements Comparable<TimedEvent> {

        private final long at;
        private final long sequence;
        private final Runnable action;

        private TimedEvent(long at, long sequence, Runnable action) {
            this.at = at;
            this.sequence = sequence;
            this.action = action;
        }

        @Override
        public int compareTo(TimedEvent other) {
            return at != other.at ? Long.compare(at, other.at) : Long.compare(sequence, other.sequence);
        }
    }

    private record TraceStep(String thread, String description, long at) {}

    /**
     * Creates a schedule.
     *
     * @param pruneAfter the number of steps after which the schedule ends, because a shorter violation is known
     */
    Schedule(Search search, Bounds bounds, int pruneAfter, WorkerThreads workerThreads) {
        this.search = search;
        this.bounds = bounds;
        this.pruneAfter = pruneAfter;
        this.workerThreads = workerThreads;
    }

    /** Sets the check that runs between any two steps. It returns the message of a violation, or an empty text. */
    void setInvariant(Supplier<String> check) {
        invariant = check;
    }

    /** Takes the first option at each further switch point, so that the rest of the schedule is not explored in other orders. */
    void stopBranching() {
        branching = false;
    }

    boolean running() {
        return exploring && !aborting;
    }

    boolean aborting() {
        return aborting;
    }

    long now() {
        return now;
    }

    int delays() {
        return delays;
    }

    /** Whether time may still pass although a thread could continue. */
    boolean delayAllowed() {
        return branching && delays < bounds.delays();
    }

    int faults() {
        return faults;
    }

    ModelThread current() {
        return current;
    }

    long steps() {
        return steps.get();
    }

    int pendingEvents() {
        return events.size();
    }

    int threads() {
        return alive.size();
    }

    /** Records that the current step reads or writes this state of an {@link AccessSet}. */
    void access(long state) {
        accessed |= state;
    }

    /** Reports a violation. The schedule ends at the next switch point. */
    void fail(String message) {
        if (violation.isEmpty() && !aborting) {
            violation = message;
        }
    }

    TimedEvent after(long delayNanos, Runnable action) {
        long wait = Math.min(Math.max(0, delayNanos), Long.MAX_VALUE - now);
        TimedEvent event = new TimedEvent(now + wait, sequence++, action);
        events.add(event);
        return event;
    }

    void cancel(TimedEvent event) {
        events.remove(event);
    }

    /** Adds a thread that is ready to start. */
    ModelThread start(String name, Runnable body) {
        return start(name, false, body);
    }

    /** Adds a thread that may start at any time or never. */
    ModelThread startOptional(String name, Runnable body) {
        return start(name, true, body);
    }

    private ModelThread start(String name, boolean optional, Runnable body) {
        ModelThread[] self = new ModelThread[1];
        self[0] = new ModelThread(name, optional, () -> run(self[0], body));
        alive.add(self[0]);
        return self[0];
    }

    private void run(ModelThread self, Runnable body) {
        try {
            self.deliverInterrupt();
            body.run();
        } catch (ScheduleAborted expected) {
            // the schedule has ended before this thread
        } catch (RuntimeException | Error e) {
            fail(self.name + " ended by " + e + " at " + Arrays.toString(e.getStackTrace()));
        }
        self.finish();
        alive.remove(self);
        if (aborting) {
            unwound = true;
            LockSupport.unpark(explorer);
        } else {
            dispatch(self, SwitchPoint.WAITING);
        }
    }

    /** Removes a thread that has not started; false if it has. */
    boolean drop(ModelThread modelThread) {
        if (modelThread.started()) {
            return false;
        }
        modelThread.drop();
        alive.remove(modelThread);
        return true;
    }

    void switchPoint(SwitchPoint kind) {
        switchPoint(kind, CONTINUE);
    }

    /** Lets the search choose which thread continues. Returns the index of the choice with which the calling thread continues. */
    int switchPoint(SwitchPoint kind, List<Choice> choices) {
        if (!exploring) {
            return 0;
        }
        throwIfAborting();
        ModelThread self = current;
        self.readyFor(choices);
        dispatch(self, kind);
        return self.chosen();
    }

    /** Blocks the calling thread until {@link ModelThread#unblock}. Returns the index of the choice with which it continues. */
    int block(List<Choice> choices) {
        if (!exploring) {
            throw new IllegalStateException("no thread could end this wait");
        }
        throwIfAborting();
        ModelThread self = current;
        self.blocked(choices);
        dispatch(self, SwitchPoint.WAITING);
        return self.chosen();
    }

    /** Blocks like {@link #block}, but also ends when the thread is interrupted. */
    void blockUntilInterrupted(List<Choice> choices) {
        throwIfAborting();
        ModelThread self = current;
        self.blockedUntilInterrupted(choices);
        dispatch(self, SwitchPoint.WAITING);
    }

    private void throwIfAborting() {
        if (aborting) {
            throw new ScheduleAborted();
        }
    }

    /** Runs the schedule to its end. Must be called by the thread of the explorer. */
    End run(Supplier<String> checkAtEnd) {
        exploring = true;
        accessed = AccessSet.ALL;
        ModelThread first = next(null, SwitchPoint.WAITING);
        if (first != null) {
            first.resume(workerThreads);
            awaitEnd();
        }
        unwind();
        exploring = false;
        failure.ifPresent(e -> {
            throw new IllegalStateException(e.getMessage(), e);
        });
        if (end == End.DONE) {
            violation = checkAtEnd.get();
            end = violation.isEmpty() ? End.DONE : End.VIOLATED;
        }
        return end;
    }

    Violation violation() {
        return new Violation(violation, traceLines(), search.choices());
    }

    /** Lets the next thread run, and returns when the calling thread may continue. */
    private void dispatch(ModelThread self, SwitchPoint kind) {
        ModelThread next = next(self, kind);
        if (next == self) {
            self.deliverInterrupt();
            return;
        }
        boolean finished = self.done();
        if (next == null) {
            ended = true;
            LockSupport.unpark(explorer);
        } else {
            next.resume(workerThreads);
        }
        if (!finished) {
            self.awaitTurn();
            throwIfAborting();
            self.deliverInterrupt();
        }
    }

    /** Chooses the thread that continues; null if the schedule has ended. */
    private ModelThread next(ModelThread self, SwitchPoint kind) {
        try {
            return choose(self, kind);
        } catch (RuntimeException | Error e) {
            failure = Optional.of(e);
            end = End.VIOLATED;
            return null;
        }
    }

    private ModelThread choose(ModelThread self, SwitchPoint kind) {
        while (true) {
            finishStep();
            if (!violation.isEmpty()) {
                end = End.VIOLATED;
                return null;
            }
            if (trace.size() > pruneAfter) {
                end = End.PRUNED;
                return null;
            }
            boolean mayPreempt =
                    kind == SwitchPoint.WAITING || self == null || !self.ready() || preemptions < bounds.preemptions();
            boolean threadReady = collectOptions(self, mayPreempt);
            if (options.isEmpty()) {
                checkForDeadlock();
                return null;
            }
            int chosen = branching ? search.choose(options) : 0;
            if (chosen == Search.PRUNED) {
                end = End.PRUNED;
                return null;
            }
            accessed = AccessSet.NONE;
            if (chosen == candidates.size()) {
                delays += threadReady ? 1 : 0;
                passTime();
            } else {
                ModelThread next = candidates.get(chosen);
                if (kind == SwitchPoint.COMPUTING && self != null && self.ready() && next != self) {
                    preemptions++;
                }
                take(next, candidateChoices.get(chosen));
                return next;
            }
        }
    }

    private void take(ModelThread next, Choice choice) {
        faults += choice.kind() == Choice.Kind.FAULT ? 1 : 0;
        trace.add(new TraceStep(next.name, choice.description(), now));
        next.choose(next.choices().indexOf(choice));
        access(AccessSet.ofThread(next.name));
        current = next;
    }

    private void finishStep() {
        steps.lazySet(steps.get() + 1); // only the running thread writes it
        exploring = false;
        String message = invariant.get();
        exploring = true;
        if (!message.isEmpty()) {
            fail(message);
        }
        if (steps.get() > search.maxSteps()) {
            fail("the schedule has more than " + search.maxSteps() + " steps");
        }
        if (branching) {
            search.stepDone(accessed);
        }
    }

    /** Collects the options for the next step. Returns whether a thread is ready that time has to wait for. */
    private boolean collectOptions(ModelThread self, boolean mayPreempt) {
        candidates.clear();
        candidateChoices.clear();
        options.clear();
        boolean threadReady = false;
        if (self != null && self.ready()) {
            threadReady = !self.optional;
            addOptions(self);
        }
        if (mayPreempt) {
            for (ModelThread other : alive) {
                if (other != self && other.ready() && !other.optional) {
                    threadReady = true;
                    addOptions(other);
                }
            }
            for (ModelThread other : alive) {
                if (other != self && other.ready() && other.optional) {
                    addOptions(other);
                }
            }
        }
        if (!events.isEmpty() && (!threadReady || delayAllowed())) {
            options.add(TIME_PASSES);
        }
        return threadReady;
    }

    private void addOptions(ModelThread modelThread) {
        for (Choice choice : modelThread.choices()) {
            if (choice.kind() == Choice.Kind.NORMAL || (branching && faults < bounds.faults())) {
                candidates.add(modelThread);
                candidateChoices.add(choice);
                options.add(modelThread.name + ": " + choice.description());
            }
        }
    }

    private void passTime() {
        access(AccessSet.ALL);
        TimedEvent first = events.remove();
        now = first.at;
        trace.add(new TraceStep("time", "passes", now));
        first.action.run();
        while (!events.isEmpty() && events.peek().at == now) {
            events.remove().action.run();
        }
    }

    private void checkForDeadlock() {
        if (!alive.isEmpty()) {
            violation = "no thread can continue, but these have not ended: "
                    + alive.stream()
                            .map(modelThread -> modelThread.name + " ("
                                    + modelThread.choices().getFirst().description() + ")")
                            .collect(Collectors.joining(", "));
            end = End.VIOLATED;
        }
    }

    private void awaitEnd() {
        long timeout = bounds.stepTimeout().toNanos();
        long seen = steps.get();
        long since = System.nanoTime();
        while (!ended) {
            LockSupport.parkNanos(this, timeout / 2);
            if (steps.get() != seen) {
                seen = steps.get();
                since = System.nanoTime();
            } else if (!ended && System.nanoTime() - since > timeout) {
                stalled = current;
                violation = current.name + " reached no switch point within " + bounds.stepTimeout() + ": "
                        + stack(current.thread());
                end = End.VIOLATED;
                return;
            }
        }
    }

    private static String stack(Thread thread) {
        return thread.getState() + " "
                + Arrays.stream(thread.getStackTrace())
                        .map(StackTraceElement::toString)
                        .collect(Collectors.joining("\n        at ", "\n        at ", ""));
    }

    /** Ends the threads that are still running. A thread that reaches no switch point is left running. */
    private void unwind() {
        aborting = true;
        for (ModelThread modelThread : List.copyOf(alive)) {
            if (!modelThread.started() || modelThread == stalled) {
                continue;
            }
            unwound = false;
            current = modelThread;
            modelThread.resume(workerThreads);
            long timeout = bounds.stepTimeout().toNanos();
            long start = System.nanoTime();
            while (!unwound && System.nanoTime() - start < timeout) {
                LockSupport.parkNanos(this, timeout);
            }
        }
        alive.clear();
        events.clear();
    }

    private List<String> traceLines() {
        return trace.stream()
                .map(step -> String.format(
                        Locale.ROOT, "%8.1f ms  %s: %s", step.at / 1_000_000.0, step.thread, step.description))
                .toList();
    }
}
