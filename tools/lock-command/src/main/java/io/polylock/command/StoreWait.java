// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.function.Supplier;

/** Waits for a store that starts later, within the time that the user has chosen. */
final class StoreWait {

    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final LockClock clock = LockClock.system();
    private final long startNanos = clock.nanoTime();
    private final Duration wait;
    private final Messages messages;
    private boolean reported;

    StoreWait(Duration wait, Messages messages) {
        this.wait = wait;
        this.messages = messages;
    }

    /** Opens a manager, which needs the store if its URL asks to create the table. */
    LockManager open(Supplier<LockManager> open) throws InterruptedException {
        while (true) {
            try {
                return open.get();
            } catch (LockBackendException e) {
                Duration rest = restAfter(e);
                clock.newPause().await(rest.compareTo(PAUSE) < 0 ? rest : PAUSE);
            }
        }
    }

    /**
     * Reports the first failure, and returns the rest of the wait.
     *
     * @throws LockBackendException the failure, if it is a refusal or no time is left
     */
    Duration restAfter(LockBackendException failure) {
        Duration rest = rest();
        if (failure.outcome() == Outcome.REFUSED || rest.isZero()) {
            throw failure;
        }
        if (!reported) {
            reported = true;
            messages.print("waits for the store, and then for the lock: " + failure.getMessage());
        }
        return rest;
    }

    /** The part of the wait that the store has not used. */
    Duration forLock() {
        return reported ? rest() : wait;
    }

    private Duration rest() {
        Duration rest = wait.minusNanos(clock.nanoTime() - startNanos);
        return rest.isNegative() ? Duration.ZERO : rest;
    }
}
