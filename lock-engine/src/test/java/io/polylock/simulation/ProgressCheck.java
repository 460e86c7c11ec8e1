// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Checks that calls get an open lock and end in time, and that each failure and each loss has a cause. */
final class ProgressCheck {

    /** For a few round trips and late starts of tasks. */
    private static final long SLACK = Duration.ofMillis(60).toNanos();

    // The times of "Waiting" in the Javadoc of the package queue. Polls vary by 20 %.
    private static final long LONGEST_PAUSE = Duration.ofMillis(500).toNanos();
    private static final long LONGEST_POLL = Duration.ofMillis(1_200).toNanos();
    private static final long SAFETY_POLL = Duration.ofSeconds(6).toNanos();

    private final World world;
    private final List<Call> calls = new ArrayList<>();
    private final List<Holding> watched = new ArrayList<>();

    ProgressCheck(World world) {
        this.world = world;
    }

    void started(Call call) {
        world.note(call.lockName(), call + " starts with " + call.terms);
        calls.add(call);
    }

    void received(Holding holding) {
        watched.add(holding);
        ended(holding.call);
    }

    /** The call has its lease, or does not wait any more. */
    void ended(Call call) {
        if (call.end == Long.MAX_VALUE) {
            call.end = world.now();
            checkDeadline(call);
            checkOpenTimes(call);
        }
    }

    void failed(Call call, Throwable failure) {
        world.note(call.lockName(), call.title + " fails: " + failure);
        ended(call);
        if (!hasCause(call, failure)) {
            StackTraceElement[] stack = failure.getStackTrace();
            fail(
                    call,
                    world.now(),
                    "fails without a cause: " + failure + " at "
                            + List.of(stack).subList(0, 3));
        }
    }

    private boolean hasCause(Call call, Throwable failure) {
        if (failure instanceof LockTimeoutException) {
            return call.end - call.start >= call.wait.toNanos();
        }
        if (failure instanceof LockBackendException) {
            boolean isShort = !call.wait.isZero() && call.wait.toNanos() < SLACK;
            return isShort || mayComeTooLate() || isDisturbed(call) || call.client.isClosing();
        }
        if (failure instanceof InterruptedException || failure instanceof CancellationException) {
            return call.givenUp;
        }
        if (failure instanceof IllegalStateException) {
            return call.client.isClosing() && "the lock manager is closed".equals(failure.getMessage());
        }
        if (failure instanceof LeaseLostException lost) {
            // The loss of a lease that has reached the application is checked in its own step.
            return call.end < world.now() || hasCause(call, List.of(call.terms), lost.lossCause(), call.start);
        }
        return failure instanceof Fault.InjectedError;
    }

    /** A grant fails if it does not leave the minimum validity, or comes after the maximum hold. */
    private boolean mayComeTooLate() {
        return world.setup.terms().stream()
                .anyMatch(terms -> !terms.minValidity().isZero()
                        || terms.maxHold()
                                .filter(hold -> hold.toNanos() < SLACK)
                                .isPresent());
    }

    /** A queue remembers a failure until its next poll. */
    private boolean isDisturbed(Call call) {
        return call.client.disturbedUntil(slotsOf(call)) >= call.start - LONGEST_POLL;
    }

    /** Only the manager's own threads can delay a call beyond its deadline and the requests that it must still send. */
    private void checkDeadline(Call call) {
        if (call.client.disturbedUntil(List.of()) >= call.start) {
            return;
        }
        int requests =
                call.wait.isZero() || call.locks.size() > 1 ? slotsOf(call).size() + 2 : 1;
        long late = isDisturbed(call) ? requests * world.setup.answerWithin().toNanos() : 0;
        // An acquireAll may wait for its remaining locks for one overtime.
        long overtime = call.locks.size() > 1
                ? Math.min(call.wait.toNanos(), world.setup.answerWithin().toNanos() / 8)
                : 0;
        if (call.end - call.start > call.wait.toNanos() + overtime + late + SLACK * call.locks.size()) {
            fail(call, call.end, "ends only after " + World.millis(call.end - call.start));
        }
    }

    private void checkOpenTimes(Call call) {
        long start = Math.max(call.start, call.client.disturbedUntil(slotsOf(call)));
        if (start >= call.end || call.client.isClosing()) {
            return;
        }
        boolean passesReaders = call.terms.mode() == LockMode.READ && !hasWriterInItsQueue(call) && !mayComeTooLate();
        // One free permit is enough, but acquireAll needs all its locks.
        List<List<String>> alternatives = call.locks.size() > 1
                ? List.of(slotsOf(call))
                : slotsOf(call).stream().map(List::of).toList();
        Predicate<Grant> excludes = grant -> !passesReaders || grant.mode != LockMode.READ;
        for (List<String> slots : alternatives) {
            for (Ledger.Gap gap : world.ledger.gaps(slots, excludes, start)) {
                long open = gap.end() - gap.start();
                if (open > allowedTime(call, gap) + SLACK && !waitsForOneOf(slots, excludes, start, call, gap)) {
                    fail(call, gap.start(), "waits while " + slots + " is open to it for " + World.millis(open));
                }
            }
        }
    }

    /** The last lock that has become free need not be the one for which an acquireAll waits, and whose end it may notice late. */
    private boolean waitsForOneOf(
            List<String> slots, Predicate<Grant> excludes, long start, Call call, Ledger.Gap ofAll) {
        return slots.stream()
                .flatMap(slot -> world.ledger.gaps(List.of(slot), excludes, start).stream())
                .filter(gap -> gap.start() <= ofAll.start() && gap.end() >= ofAll.end())
                .anyMatch(gap -> ofAll.end() - gap.start() <= allowedTime(call, gap) + SLACK);
    }

    private boolean hasWriterInItsQueue(Call reader) {
        return callsSince(reader.start, reader).anyMatch(other -> other.terms.mode() == LockMode.WRITE);
    }

    private long allowedTime(Call call, Ledger.Gap gap) {
        Optional<Grant> expired =
                gap.expired().filter(grant -> grant.end > call.start || waitsBehindCallFrom(grant.end, call));
        boolean holderWasUnknown =
                expired.filter(grant -> !isKnownToQueue(call, grant)).isPresent();
        if (!world.disturbances.isEmpty() || (holderWasUnknown && world.setup.has(ReleaseSignals.class))) {
            return SAFETY_POLL;
        }
        boolean polls = !world.setup.has(ReleaseSignals.class)
                || mayComeTooLate()
                || expired.filter(grant -> grant.mode == LockMode.READ).isPresent();
        return polls ? LONGEST_POLL : LONGEST_PAUSE;
    }

    /** A call that joins a queue does not ask, so it also waits for the poll that finds an earlier expiry. */
    private boolean waitsBehindCallFrom(long time, Call call) {
        return callsSince(call.start, call).anyMatch(other -> other.start < time);
    }

    /** A queue does not learn from the answer to a call that skips it. */
    private boolean isKnownToQueue(Call call, Grant holder) {
        return holder.seenBy.contains(call.client.name)
                && callsSince(holder.start, call).noneMatch(other -> other.wait.isZero());
    }

    /** The calls of the same manager for the same lock that were running at some time since a start. */
    private Stream<Call> callsSince(long start, Call call) {
        return calls.stream()
                .filter(other -> other.client == call.client && other.end >= start)
                .filter(other -> !Collections.disjoint(other.locks, call.locks));
    }

    /** Closes a manager during its calls. After the grace and two timeouts, its threads and its listener have a second each. */
    void close(Client client) {
        long took = client.close();
        Duration longest = world.setup
                .closeGrace()
                .plus(world.setup.answerWithin().multipliedBy(2))
                .plusMillis(2_250);
        if (took > longest.toNanos() + SLACK && client.disturbedUntil(List.of()) < world.now() - took) {
            world.fail("", world.now(), "progress: " + client.name + " closes only after " + World.millis(took));
        }
    }

    void afterStep() {
        watched.removeIf(holding -> {
            Optional<LossCause> loss = holding.lease.lossCause();
            loss.ifPresent(cause -> checkLoss(holding, cause));
            return loss.isPresent();
        });
    }

    private void checkLoss(Holding holding, LossCause cause) {
        holding.note("is lost: " + cause);
        long ttl = holding.terms.stream()
                .mapToLong(terms -> terms.requestTtl().toNanos())
                .max()
                .orElseThrow();
        if (!hasCause(holding.call, holding.terms, cause, world.now() - ttl)) {
            fail(holding.call, world.now(), "loses " + holding.grant + " on a healthy server: " + cause);
        }
    }

    private boolean hasCause(Call call, List<LockOptions> terms, LossCause cause, long since) {
        return switch (cause) {
            case CLOSED -> call.client.isClosing() || call.givenUp;
            case MAX_HOLD -> terms.stream().anyMatch(one -> one.maxHold().isPresent());
            default ->
                terms.stream().anyMatch(one -> one.renewal() == LockOptions.Renewal.NONE)
                        || call.client.disturbedUntil(slotsOf(call)) >= since;
        };
    }

    private List<String> slotsOf(Call call) {
        return call.locks.stream()
                .flatMap(lock -> world.setup.slotsOf(lock).stream())
                .toList();
    }

    private void fail(Call call, long time, String violation) {
        world.fail(call.lockName(), time, "progress: " + call + " " + violation);
    }
}
