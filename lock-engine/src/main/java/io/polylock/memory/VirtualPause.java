// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/**
 * A pause that ends by a wake-up, by an interrupt or by the {@link VirtualTime}. It parks the thread itself, because a condition
 * would clear the interrupt flag before the clock has seen it. Thread-safe.
 */
final class VirtualPause implements LockClock.Pause {

    private final VirtualTime virtualTime;
    private Optional<Thread> waiting = Optional.empty();
    private boolean wokenUp;

    VirtualPause(VirtualTime virtualTime) {
        this.virtualTime = virtualTime;
    }

    @Override
    public void await(Duration longest) throws InterruptedException {
        virtualTime.lock().lockInterruptibly();
        try {
            if (wokenUp || longest.isNegative() || longest.isZero()) {
                wokenUp = false;
                return;
            }
            LockClock.Scheduled timeout = virtualTime.schedule(longest, this::wake);
            waiting = Optional.of(Thread.currentThread());
            try {
                while (!wokenUp) {
                    park();
                }
            } finally {
                waiting = Optional.empty();
                virtualTime.resume(Thread.currentThread());
                timeout.cancel();
                wokenUp = false;
            }
        } finally {
            virtualTime.lock().unlock();
        }
    }

    private void park() throws InterruptedException {
        virtualTime.pauseCaller();
        virtualTime.lock().unlock();
        if (!Thread.currentThread().isInterrupted()) {
            LockSupport.park(this);
        }
        virtualTime.lock().lock();
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
    }

    @Override
    public void wake() {
        virtualTime.runLocked(() -> {
            wokenUp = true;
            waiting.ifPresent(virtualTime::resume);
            waiting.ifPresent(LockSupport::unpark);
        });
    }
}
