// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

/** Whether a queue needs or has a subscription to the release signals of its lock. {@link WaitQueues} guards it. */
final class SubscriptionState {

    enum State {
        /** The store has no release signals or refuses the subscription. */
        UNAVAILABLE,
        /** There is no subscription, and none was needed so far. */
        UNUSED,
        /** The last subscription failed. */
        FAILED,
        /** The lock is contended, so the first waiter subscribes before it pauses. */
        NEEDED,
        /** The request to subscribe is in flight. */
        REQUESTED,
        /** The store has confirmed the subscription. */
        CONFIRMED
    }

    private State state = State.UNUSED;

    /** Returns whether the store reports the next release, so that a request before it is useless. */
    boolean hasSignals() {
        return state == State.CONFIRMED;
    }

    boolean isRequested() {
        return state == State.REQUESTED;
    }

    boolean isUnused() {
        return state == State.UNUSED;
    }

    /** The lock is contended, so the queue needs a subscription unless it has one or cannot get one. */
    void need() {
        if (state == State.UNUSED || state == State.FAILED) {
            state = State.NEEDED;
        }
    }

    /** Starts a subscription if one is needed. Returns false if not. */
    boolean start() {
        if (state != State.NEEDED) {
            return false;
        }
        state = State.REQUESTED;
        return true;
    }

    void confirmed() {
        state = State.CONFIRMED;
    }

    /** There is no subscription. If it has only failed, the next contended answer starts another one. */
    void ended(State why) {
        state = why;
    }
}
