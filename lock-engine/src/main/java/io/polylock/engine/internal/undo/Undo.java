// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.undo;

import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Slot;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** The progress of the undo of one request. One thread at a time changes it, and others may read it. */
final class Undo {

    /** How likely it is that the store has the lock of an undo, from least to most. */
    enum Urgency {
        /** The store has answered a release. It can have the lock only if the undone request arrives late. */
        RELEASED_ONCE,
        /** The store may have granted the request. */
        MAY_BE_TAKEN,
        /** The store has granted the request. */
        TAKEN
    }

    final Slot slot;
    final LockRequest request;
    final long startNanos;
    final String server;

    /** The request of the next owner, if this undoes a hand-over and the undo of that request has not started. */
    private volatile Optional<LockRequest> nextOwner;

    private volatile Urgency urgency;

    /** The time at which the first answered release was sent. */
    private long firstReleaseNanos;

    /** Zero until a release fails. */
    private volatile Duration retryDelay = Duration.ZERO;

    Undo(
            Slot slot,
            LockRequest request,
            Optional<LockRequest> nextOwner,
            Urgency urgency,
            long startNanos,
            String server) {
        this.slot = slot;
        this.request = request;
        this.nextOwner = nextOwner;
        this.urgency = urgency;
        this.startNanos = startNanos;
        this.server = server;
    }

    boolean isLessUrgentThan(Undo other) {
        return urgency.compareTo(other.urgency) < 0;
    }

    boolean wasAnswered() {
        return urgency == Urgency.RELEASED_ONCE;
    }

    boolean hasFailed() {
        return !retryDelay.isZero();
    }

    /** Returns whether the undone request may still hold the lock in a mode that excludes the wanted one. */
    boolean mayExclude(Slot wanted) {
        return !wasAnswered() && !(wanted.isRead() && slot.isRead());
    }

    /** The requests whose owner tokens may hold the lock. */
    Stream<LockRequest> possibleHolders() {
        return Stream.concat(Stream.of(request), nextOwner.stream());
    }

    boolean hasNextOwner() {
        return nextOwner.isPresent();
    }

    Optional<LockRequest> takeNextOwner() {
        Optional<LockRequest> taken = nextOwner;
        nextOwner = Optional.empty();
        return taken;
    }

    /** Records an answered release. Returns true if the undo is done, because an earlier answered one was sent at least a timeout before. */
    boolean recordAnswer(long sentNanos, Duration timeout) {
        if (wasAnswered()) {
            return sentNanos - firstReleaseNanos >= timeout.toNanos();
        }
        urgency = Urgency.RELEASED_ONCE;
        firstReleaseNanos = sentNanos;
        return false;
    }

    /** Records a failed release. Returns the delay before the next one, which doubles each time. */
    Duration recordFailure(EngineSettings.Undo settings) {
        Duration doubled = hasFailed() ? retryDelay.multipliedBy(2) : settings.firstRetryDelay();
        retryDelay = Durations.min(doubled, settings.maxRetryDelay());
        return retryDelay;
    }
}
