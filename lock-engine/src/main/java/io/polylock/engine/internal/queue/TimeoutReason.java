// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.queue.AttemptResult.Failed.Evidence;
import io.polylock.engine.internal.queue.AttemptResult.Obstacle;
import io.polylock.internal.Checks;
import io.polylock.internal.DurationText;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * Collects what is known about the holder of a lock, for the exception of a waiter that times out. Its owner
 * guards it.
 */
public final class TimeoutReason {

    private static final Pattern GROUP_LABEL = Pattern.compile("readers \\([0-9]+\\)");

    /** A lock can change its holder without a signal, for example when it expires. */
    private static final long INSPECTION_LASTS_NANOS = Duration.ofSeconds(10).toNanos();

    private boolean seenHeld;
    private Obstacle obstacle = Obstacle.OTHER_OWNER;

    /**
     * The obstacle that an inspection has found since the last release. An inspection shows the holder's owner token, so it overrides
     * the guess from an acquire request.
     */
    private Optional<Obstacle> inspectedObstacle = Optional.empty();

    private Optional<Duration> freeIn = Optional.empty();
    private Optional<String> holderLabel = Optional.empty();
    private OptionalLong inspectedNanos = OptionalLong.empty();
    private OptionalLong heldSinceNanos = OptionalLong.empty();
    private Optional<AttemptResult.Failed> failed = Optional.empty();

    /**
     * Records the result of a request. A failure under a shortened timeout says little, so it does not replace an earlier, clear
     * failure of the store.
     */
    public void add(AttemptResult result) {
        switch (result) {
            case AttemptResult.Contended answer -> {
                seenHeld = true;
                freeIn = answer.freeIn();
                obstacle = answer.obstacle();
                failed = Optional.empty();
            }
            case AttemptResult.Failed last -> {
                if (last.evidence() == Evidence.STRONG || !isStoreAtFault()) {
                    failed = Optional.of(last);
                }
            }
            case AttemptResult.Acquired _ -> {}
        }
    }

    private boolean isStoreAtFault() {
        return failed.isPresent() && failed.get().evidence() == Evidence.STRONG;
    }

    void heldByThisManager() {
        add(AttemptResult.Contended.TAKEN);
        holderLabel = Optional.empty();
        released();
    }

    /**
     * A reader has got the lock, so earlier refusals no longer explain a timeout and are forgotten. Only "the group is full" is kept,
     * because that is likely to happen again.
     */
    void readerGranted() {
        Obstacle before = obstacle;
        heldByThisManager();
        seenHeld = before == Obstacle.READER_LIMIT;
        obstacle = seenHeld ? before : obstacle;
    }

    /** The lock may have another holder from now on. */
    void released() {
        inspectedNanos = OptionalLong.empty();
        heldSinceNanos = OptionalLong.empty();
        inspectedObstacle = Optional.empty();
    }

    /** Returns whether the last answer was that of a full group of readers. */
    boolean isFull() {
        return obstacle == Obstacle.READER_LIMIT;
    }

    /** Starts an inspection. Returns false if the holder was inspected a short time ago. */
    boolean startInspection(long nowNanos) {
        boolean needed = inspectedNanos.isEmpty() || nowNanos - inspectedNanos.getAsLong() > INSPECTION_LASTS_NANOS;
        inspectedNanos = needed ? OptionalLong.of(nowNanos) : inspectedNanos;
        return needed;
    }

    void inspected(Holder holder, Obstacle shown, long nowNanos) {
        heldSinceNanos = holder.heldFor()
                .map(age -> OptionalLong.of(nowNanos - Checks.saturatedNanos(age)))
                .orElse(OptionalLong.empty());
        inspectedObstacle = Optional.of(shown);
        holderLabel = holder.label();
        freeIn = holder.remaining();
    }

    /** Creates a timeout if the lock was held by another owner, and a failure if the store did not answer. */
    public RuntimeException exception(Waiter waiter, Duration waited, long grantsAhead, long nowNanos) {
        LockName name = waiter.slot().lockName();
        Optional<LockBackendException> failure = failed.map(AttemptResult.Failed::failure);
        boolean storeAnswered =
                seenHeld || waiter.origin().start() == Waiter.Start.LATE || (grantsAhead > 0 && failure.isEmpty());
        if (!storeAnswered && failure.isPresent() && !isStoreAtFault()) {
            return new LockBackendException(
                    failure.get().outcome(),
                    "lock '" + name + "': the wait ended after " + DurationText.rounded(waited)
                            + " without an answer: the store is down or hangs, or the wait was shorter than a round trip; wait longer, "
                            + "or use tryAcquire(), whose request has the full timeout ("
                            + failure.get().getMessage() + ")",
                    failure.get());
        }
        if (!storeAnswered || isStoreAtFault()) {
            return failure.orElseGet(() -> new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "lock '" + name + "': the store did not answer the calls before this one in the queue within "
                            + DurationText.rounded(waited)));
        }
        if (inspectedObstacle.orElse(obstacle) == Obstacle.OWN_REQUEST) {
            return heldByOwnRequest(name);
        }
        LockTimeoutException timeout = timeout(waiter, waited, nowNanos);
        failure.ifPresent(timeout::addSuppressed);
        return timeout;
    }

    private LockTimeoutException timeout(Waiter waiter, Duration waited, long nowNanos) {
        String name = waiter.slot().lockName().value();
        LockTimeoutException timeout = new LockTimeoutException(name, waited, freeIn, holderLabel);
        if (heldSinceNanos.isPresent()) {
            timeout = timeout.withHeldFor(Duration.ofNanos(nowNanos - heldSinceNanos.getAsLong()));
        }
        if (!waiter.slot().isRead() || !seenHeld) {
            return timeout;
        }
        // If a group is full or a writer holds readers back, the store reports a time to retry and no TTL. The message
        // leaves it out.
        LockTimeoutException ofGroup = new LockTimeoutException(name, waited, Optional.empty(), holderLabel);
        if (obstacle == Obstacle.READER_LIMIT) {
            return ofGroup.withReason("it had the limit of " + ReadLeases.MAX_READERS + " readers");
        }
        if (holderLabel.filter(GROUP_LABEL.asMatchPredicate()).isPresent()) {
            return ofGroup.withReason("a waiting writer held back new readers");
        }
        return holderLabel.isPresent() ? timeout : timeout.withReason("a writer held it or waited for it");
    }

    /** If earlier calls of this manager got the lock during the wait, adds their number to the message. */
    public static LockTimeoutException afterOwnCalls(LockTimeoutException timeout, long grantsAhead) {
        return grantsAhead == 0
                ? timeout
                : timeout.withReason(
                        "it went to earlier calls in the queue of this lock manager, " + grantsAhead + " in all");
    }

    /**
     * The holder may be an unanswered request of this manager. The call cannot say that another owner has the lock, so it fails with
     * an unknown outcome.
     */
    public static LockBackendException heldByOwnRequest(LockName name) {
        return new LockBackendException(
                Outcome.UNKNOWN,
                "lock '" + name
                        + "' may be held by an earlier request of this lock manager that the store did not answer;"
                        + " try again, because the manager is releasing it");
    }
}
