// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.soak.Recorder.Attempt;
import io.polylock.soak.Recorder.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Acquires random locks in all proxies that the API offers, and increments the counter of each. Writes also after its
 * lease has ended, to check that the counter rejects the old token. Used by one thread.
 */
final class SoakClient implements Runnable {

    /** Short, so that faults can last longer. */
    static final Duration TTL = Duration.ofSeconds(1);

    private static final List<Duration> WAITS = List.of(Duration.ZERO, Duration.ofMillis(50), Duration.ofSeconds(3));
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final int SLICE_MILLIS = 25;

    private final int number;
    private final List<DistributedLock> locks;
    private final Random random;
    private final CountDownLatch end;
    private final Recorder recorder;

    /**
     * Creates a client.
     *
     * @param number its number
     * @param names the names of the locks
     * @param end counted down when the client should end
     */
    SoakClient(int number, LockManager manager, List<String> names, long seed, CountDownLatch end, Recorder recorder) {
        this.number = number;
        this.locks = names.stream().map(name -> manager.lock(name).withTtl(TTL)).toList();
        this.random = new Random(seed + number);
        this.end = end;
        this.recorder = recorder;
    }

    @Override
    public void run() {
        try {
            while (!end.await(random.nextInt(10), TimeUnit.MILLISECONDS)) {
                once(random.nextInt(locks.size()));
            }
        } catch (InterruptedException | RuntimeException e) {
            recorder.recordError("client " + number + " ended with " + e + " at " + List.of(e.getStackTrace()));
        }
    }

    private void once(int lock) throws InterruptedException {
        Duration wait = WAITS.get(random.nextInt(WAITS.size()));
        DistributedLock chosen = random.nextInt(4) == 0 ? locks.get(lock).withoutRenewal() : locks.get(lock);
        long invoked = System.nanoTime();
        Outcome outcome = Outcome.CONTENDED;
        Optional<TrackedLease> holding = Optional.empty();
        try {
            holding = ask(chosen, wait)
                    .map(lease -> new TrackedLease(number, invoked, System.nanoTime(), lease, recorder));
            outcome = holding.isPresent() ? Outcome.GRANTED : Outcome.CONTENDED;
        } catch (LockTimeoutException e) {
            outcome = Outcome.CONTENDED;
        } catch (LockBackendException e) {
            outcome = Outcome.valueOf(e.outcome().name());
            if (outcome == Outcome.REFUSED) {
                recorder.recordError("the store refused: " + e);
            }
        } catch (RuntimeException | TimeoutException e) {
            outcome = Outcome.UNDOCUMENTED;
            recorder.recordError(e + " at " + List.of(e.getStackTrace()));
        }
        recorder.recordAttempt(new Attempt(number, outcome, invoked, System.nanoTime(), wait.toNanos()));
        if (holding.isPresent()) {
            hold(lock, holding.get());
        }
    }

    private Optional<Lease> ask(DistributedLock lock, Duration wait) throws InterruptedException, TimeoutException {
        if (wait.isZero()) {
            return lock.tryAcquire();
        }
        if (random.nextBoolean()) {
            return Optional.of(lock.acquire(wait));
        }
        try {
            return Optional.of(lock.acquireAsync(wait).get(LIMIT.toSeconds(), TimeUnit.SECONDS));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RuntimeException failure) {
                throw failure;
            }
            throw new IllegalStateException("an asynchronous wait ended with a checked exception", e);
        }
    }

    private void hold(int lock, TrackedLease lease) throws InterruptedException {
        recorder.recordHold(lock, lease.hold());
        OptionalLong value = recorder.read(lock, number, lease.token());
        work(lock, lease);
        if (value.isEmpty() || !recorder.write(lock, number, lease.token(), value.getAsLong() + 1)) {
            lease.refused();
        }
        recorder.recordHold(lock, lease.end());
        lease.release();
    }

    /** Takes a few milliseconds in most cases, and sometimes longer than a TTL. */
    private void work(int lock, TrackedLease lease) throws InterruptedException {
        int most = random.nextInt(60) == 0 ? 70 : 1;
        for (int slices = random.nextInt(most); slices > 0; slices--) {
            if (end.await(SLICE_MILLIS, TimeUnit.MILLISECONDS)) {
                return;
            }
            recorder.recordHold(lock, lease.hold());
        }
        boolean unused = end.await(random.nextInt(10), TimeUnit.MILLISECONDS);
    }
}
