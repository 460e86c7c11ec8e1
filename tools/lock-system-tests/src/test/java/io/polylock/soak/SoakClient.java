// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.operations.AsyncHold;
import io.polylock.soak.Recorder.Attempt;
import io.polylock.soak.Recorder.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Acquires random locks in all ways that the API offers, and increments the counter of each. Writes also after its
 * lease has ended, to check that the counter rejects the old token. A reader only reads the counter. It asks for its next lease before
 * it releases the last one, so a writer starves unless readers are held back. Used by one thread.
 */
final class SoakClient implements Runnable {

    /** Short, so that faults can last longer. */
    static final Duration TTL = Duration.ofSeconds(1);

    private static final List<Duration> WAITS = List.of(Duration.ZERO, Duration.ofMillis(50), Duration.ofSeconds(3));
    private static final int SLICE_MILLIS = 25;

    private final int number;
    private final LockManager manager;
    private final Role role;
    private final Random random;
    private final CountDownLatch end;
    private final Recorder recorder;

    /**
     * Creates a client.
     *
     * @param number its number
     * @param end counted down when the client should end
     */
    SoakClient(int number, LockManager manager, Role role, long seed, CountDownLatch end, Recorder recorder) {
        this.number = number;
        this.manager = manager;
        this.role = role;
        this.random = new Random(seed + number);
        this.end = end;
        this.recorder = recorder;
    }

    @Override
    public void run() {
        try {
            Optional<Access> open = Optional.empty();
            while (!end.await(random.nextInt(role.pauseMillis()), TimeUnit.MILLISECONDS)) {
                Optional<Access> next =
                        attempt(open.isPresent() ? Duration.ZERO : WAITS.get(random.nextInt(WAITS.size())));
                open.ifPresent(Access::finish);
                if (next.isPresent()) {
                    next.get().work();
                }
                if (role.mode() == LockMode.READ) {
                    open = next;
                } else {
                    next.ifPresent(Access::finish);
                }
            }
            open.ifPresent(Access::finish);
        } catch (InterruptedException | RuntimeException e) {
            recorder.recordError("client " + number + " ended with " + e + " at " + List.of(e.getStackTrace()));
        }
    }

    private Optional<Access> attempt(Duration wait) throws InterruptedException {
        long invoked = System.nanoTime();
        Outcome outcome = Outcome.GRANTED;
        Optional<Grant> grant = Optional.empty();
        try {
            grant = Optional.of(ask(wait));
        } catch (LockTimeoutException | LeaseLostException e) {
            outcome = Outcome.CONTENDED; // acquireAll can lose one lock while it waits for the next
        } catch (LockBackendException e) {
            outcome = Outcome.valueOf(e.outcome().name());
            if (outcome == Outcome.REFUSED) {
                recorder.recordError("the store refused: " + e);
            }
        } catch (RuntimeException e) {
            outcome = Outcome.UNDOCUMENTED;
            recorder.recordError(e + " at " + List.of(e.getStackTrace()));
        }
        long returned = System.nanoTime();
        recorder.recordAttempt(new Attempt(number, outcome, invoked, returned, wait.toNanos()));
        return grant.map(granted -> new Access(granted, invoked, returned));
    }

    /**
     * The leases of one call.
     *
     * @param closing releases them, and throws as {@link Lease#close} does
     */
    private record Grant(List<Lease> leases, Runnable closing) {

        static Grant of(Lease lease) {
            return new Grant(List.of(lease), lease::close);
        }
    }

    private Grant ask(Duration wait) throws InterruptedException {
        UnaryOperator<DistributedLock> renewed = lock -> lock.withTtl(TTL).withMode(role.mode());
        UnaryOperator<DistributedLock> options =
                random.nextInt(4) == 0 ? lock -> renewed.apply(lock).withoutRenewal() : renewed;
        DistributedLock lock = options.apply(manager.lock(anyName()));
        // without a wait, each of several locks has its own timeout, so such a call has no deadline to check
        return switch (random.nextInt(wait.isZero() ? 1 : 0, 8)) {
            case 0 -> {
                Leases all = manager.acquireAll(List.of(lock.name(), anyName()), wait, options);
                yield new Grant(all.all(), all::close);
            }
            case 1, 2 -> Grant.of(AsyncHold.await(lock.acquireAsync(wait)));
            case 3, 4 -> {
                AsyncHold hold = new AsyncHold(lock, wait);
                yield new Grant(List.of(hold.lease()), hold::close);
            }
            default -> Grant.of(lock.acquire(wait));
        };
    }

    private String anyName() {
        return role.names().get(random.nextInt(role.firstLock(), role.names().size()));
    }

    /** The use of the counters under the leases of one call. */
    private final class Access {

        private final Grant grant;
        private final Map<Integer, TrackedLease> leases = new TreeMap<>();
        private final Map<Integer, OptionalLong> values = new TreeMap<>();

        /** Records the leases, and reads their counters. */
        Access(Grant grant, long invoked, long returned) {
            this.grant = grant;
            for (Lease lease : grant.leases()) {
                leases.put(
                        role.names().indexOf(lease.lockName()),
                        new TrackedLease(number, invoked, returned, lease, recorder));
            }
            recordHolds();
            leases.forEach((lock, lease) -> values.put(lock, recorder.read(lock, number, lease.token())));
        }

        /** Takes a few milliseconds in most cases, and sometimes longer than a TTL. */
        void work() throws InterruptedException {
            int most = random.nextInt(60) == 0 ? 70 : 1;
            for (int slices = random.nextInt(most); slices > 0; slices--) {
                if (end.await(SLICE_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
                recordHolds();
            }
            var _ = end.await(random.nextInt(10), TimeUnit.MILLISECONDS);
        }

        /** Uses the counters again, and releases the leases. */
        void finish() {
            leases.forEach((lock, lease) -> {
                OptionalLong value = values.getOrDefault(lock, OptionalLong.empty());
                if (value.isEmpty() || !isAdmitted(lock, lease.token(), value.getAsLong())) {
                    lease.refused();
                }
                recorder.recordHold(lock, role.mode(), lease.end());
            });
            List<String> lost = release(grant);
            leases.forEach((lock, lease) -> {
                if (lost.contains(role.names().get(lock))) {
                    lease.foundLost();
                }
            });
        }

        private boolean isAdmitted(int lock, long token, long value) {
            return role.mode() == LockMode.READ
                    ? recorder.read(lock, number, token).isPresent()
                    : recorder.write(lock, number, token, value + 1);
        }

        private void recordHolds() {
            leases.forEach((lock, lease) -> recorder.recordHold(lock, role.mode(), lease.hold()));
        }
    }

    /** Returns the names of the locks that were lost. */
    private static List<String> release(Grant grant) {
        try {
            grant.closing().run();
            return List.of();
        } catch (LeaseLostException first) {
            return Stream.concat(Stream.of(first), Stream.of(first.getSuppressed()))
                    .filter(LeaseLostException.class::isInstance)
                    .map(loss -> ((LeaseLostException) loss).lockName())
                    .toList();
        }
    }
}
