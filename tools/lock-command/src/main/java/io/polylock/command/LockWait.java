// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockName;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** Waits for a lock, and reports a long wait. */
final class LockWait {

    private static final long SILENT_SECONDS = 2;

    private final LockManager locks;
    private final DistributedLock lock;
    private final int permits;
    private final LockMode mode;
    private final Messages messages;

    LockWait(LockManager locks, DistributedLock lock, int permits, LockMode mode, Messages messages) {
        this.locks = locks;
        this.lock = lock;
        this.permits = permits;
        this.mode = mode;
        this.messages = messages;
    }

    /**
     * Acquires the lock. After the first answer, the wait goes on although the store is away for a while.
     *
     * @param storeWait decides whether the call outlasts a failure of the first request
     * @return empty if another process held the lock until the end of the wait
     */
    Optional<Lease> acquire(Duration wait, StoreWait storeWait) throws InterruptedException {
        Optional<Lease> lease;
        try {
            lease = lock.tryAcquire();
        } catch (LockBackendException e) {
            return awaitSilently(storeWait.restAfter(e));
        }
        return lease.isPresent() || wait.isZero() ? lease : await(wait);
    }

    private Optional<Lease> await(Duration wait) throws InterruptedException {
        CompletableFuture<Void> notice = new CompletableFuture<Void>()
                .completeOnTimeout(null, SILENT_SECONDS, TimeUnit.SECONDS)
                .thenRunAsync(this::reportWait);
        try {
            return awaitSilently(wait);
        } finally {
            notice.cancel(false);
        }
    }

    private Optional<Lease> awaitSilently(Duration wait) throws InterruptedException {
        try {
            return Optional.of(lock.acquire(wait));
        } catch (LockTimeoutException held) {
            return Optional.empty();
        } catch (LockBackendException e) {
            // At the end of a wait, the library wraps the failure in advice for callers in Java.
            throw e.getCause() instanceof LockBackendException cause ? cause : e;
        }
    }

    private void reportWait() {
        messages.print("waits for lock '" + lock.name() + "'" + holder());
    }

    /** Reports which process holds the lock, after a call that did not get it. */
    void reportHolder() {
        messages.print("lock '" + lock.name() + "' is taken" + holder());
    }

    private String holder() {
        if (permits > 1) {
            return ", all " + permits + " permits are held";
        }
        try {
            Optional<Holder> holder = locks.feature(Inspection.class)
                    .flatMap(store -> store.inspect(new LockName(lock.name()), StoreOptions.ANSWER_WITHIN));
            return holder.map(known -> ", " + HolderText.sentence(known) + waitingWriter(known))
                    .orElse("");
        } catch (LockException noAnswer) {
            return "";
        }
    }

    /** Explains why a reader cannot join a group that has room. */
    private String waitingWriter(Holder holder) {
        boolean hasRoom = IntStream.range(1, ReadLeases.MAX_READERS)
                .mapToObj(ReadLeases::label)
                .anyMatch(holder.label().orElse("")::equals);
        return mode == LockMode.READ && hasRoom ? "; a waiting writer holds back new readers" : "";
    }
}
