// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockEvent;
import io.polylock.LockException;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;

/** One manager with default options, and the threads that use it as a service does. Thread-safe. */
final class Client implements AutoCloseable {

    private static final int CONTENDED_LOCKS = 6;
    private static final Duration STEP = Duration.ofMillis(100);
    private static final Duration RETRY = Duration.ofMillis(5);
    private static final Duration KEEP_INTERVAL = Duration.ofMillis(400);
    private static final Duration WAIT = Duration.ofSeconds(2);
    private static final Duration LIMIT = Duration.ofSeconds(40);

    /** A manager keeps more, but the few threads of a client must not need them. Further ones count as dropped. */
    private static final int MOST_UNDOS = 1_024;

    private final String name;
    private final History history;
    private final Traffic traffic;
    private final LockManager manager;
    private final List<Thread> callers = new CopyOnWriteArrayList<>();
    private final Queue<RuntimeException> failures = new ConcurrentLinkedQueue<>();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicInteger names = new AtomicInteger();
    private final AtomicInteger runningUndos = new AtomicInteger();
    private final AtomicInteger droppedUndos = new AtomicInteger();
    private final Queue<Call> waits = new ConcurrentLinkedQueue<>();
    private volatile boolean cutOff;
    private volatile boolean hasReaders;

    Client(String name, History history, Traffic traffic, Function<ManagerOptions, LockManager> opener) {
        this.name = name;
        this.history = history;
        this.traffic = traffic;
        this.manager = opener.apply(ManagerOptions.DEFAULTS.withListener(new LockListener() {
            @Override
            public void undo(LockEvent.Undo event) {
                int running = runningUndos.addAndGet(event.step() == LockEvent.UndoStep.STARTED ? 1 : -1);
                if (event.step() == LockEvent.UndoStep.GIVEN_UP || running > MOST_UNDOS) {
                    droppedUndos.incrementAndGet();
                }
            }
        }));
    }

    /** Starts the traffic. */
    void start() {
        repeat(() -> keep(newName("kept")), traffic.paced(KEEP_INTERVAL));
        repeat(this::waitForAFreeLock, traffic.paced(STEP));
        for (Use use : List.<Use>of(this::useBlocking, this::useAsync)) {
            repeat(() -> compete(use), RETRY);
            repeat(() -> tryAFreeLock(use), RETRY);
        }
        hasReaders = manager.feature(ReadLeases.class).isPresent();
        if (hasReaders) {
            repeat(
                    () -> keep(readLock(newName("kept"))),
                    traffic.paced(KEEP_INTERVAL).multipliedBy(10));
            repeat(
                    () -> tryAFreeLock((lock, wait) -> use(readLock(lock), wait)),
                    traffic.paced(STEP).multipliedBy(3));
            repeat(this::readWithoutAGap, RETRY);
            repeat(
                    () -> useBlocking(history.sharedLock(), WAIT),
                    traffic.paced(STEP).multipliedBy(5));
        }
    }

    /** Starts a light traffic: one kept lease, calls for free locks, and updates of the counter. */
    void startLight(Counter counter) throws InterruptedException {
        String kept = newName("kept");
        long sent = System.nanoTime();
        Lease lease = lock(kept).acquire(LIMIT);
        history.keep(Call.since(sent, this, kept), lease);
        repeat(this::waitForAFreeLock, KEEP_INTERVAL);
        startCounting(counter);
    }

    void startCounting(Counter counter) {
        count(counter, STEP);
    }

    /** Updates the counter as often as the rest of the traffic uses a lock. */
    void startCountingAtPace(Counter counter) {
        count(counter, traffic.paced(STEP));
    }

    private void count(Counter counter, Duration interval) {
        repeat(
                () -> {
                    Holding holding = acquire(lock("counter"), WAIT);
                    counter.increment(this);
                    holding.release();
                },
                interval);
    }

    /** Takes one lock, so that the manager knows its primary. */
    void connect() throws InterruptedException {
        useBlocking(newName("first"), LIMIT);
    }

    /** Returns true if the traffic has readers and writers of {@link History#sharedLock}. */
    boolean hasReaders() {
        return hasReaders;
    }

    /** Calls a task on a new thread until the traffic stops. A failure of the store only ends one call. */
    void repeat(Task task, Duration interval) {
        Thread caller = new Thread(() -> {
            try {
                do {
                    try {
                        task.run();
                    } catch (LockException duringTheOutage) {
                        // the measures show the effects
                    }
                } while (!pause(interval));
            } catch (InterruptedException stopping) {
                // ends the thread
            } catch (RuntimeException e) {
                failures.add(e);
            }
        });
        caller.setDaemon(true);
        callers.add(caller);
        caller.start();
    }

    /** One call for a lock. */
    interface Task {
        void run() throws InterruptedException;
    }

    /** Tries a lock, and keeps its lease until the end. */
    void keep(String lock) throws InterruptedException {
        keep(lock(lock));
    }

    private void keep(DistributedLock lock) throws InterruptedException {
        long sent = System.nanoTime();
        lock.tryAcquire().ifPresent(lease -> history.keep(Call.since(sent, this, lock.name()), lease));
    }

    /** Asks for each lease before it releases the last one, so a writer starves unless readers are held back. */
    private void readWithoutAGap() throws InterruptedException {
        Holding last = acquire(readLock(history.sharedLock()), WAIT);
        try {
            while (!pause(traffic.paced(STEP))) {
                Holding former = last;
                last = acquire(readLock(history.sharedLock()), Duration.ZERO);
                former.release();
            }
        } finally {
            last.release();
        }
    }

    /**
     * Keeps asking for one lock during an outage, and so for one server of a cluster. Changes the lock only if it is taken, which
     * an attempt has then left behind.
     */
    private void waitForAFreeLock() throws InterruptedException {
        long first = System.nanoTime();
        String lock = newName("awaited");
        long sent = first;
        do {
            try {
                Lease lease = lock(lock).acquire(WAIT);
                waits.add(Call.since(first, this, lock));
                history.add(Call.since(sent, this, lock), lease).release();
                return;
            } catch (LockTimeoutException taken) {
                history.finish(Call.since(sent, this, lock));
                lock = newName("awaited");
                sent = System.nanoTime();
            } catch (LockBackendException outage) {
                // the next call asks for the same lock
            }
        } while (!pause(RETRY));
    }

    private void compete(Use use) throws InterruptedException {
        use.of(
                "contended/" + ThreadLocalRandom.current().nextInt(CONTENDED_LOCKS),
                traffic.paced(STEP).multipliedBy(3));
    }

    void tryAFreeLock() throws InterruptedException {
        tryAFreeLock(this::useBlocking);
    }

    /** Gives up at the first failure, so that an outage causes many failed calls. */
    private void tryAFreeLock(Use use) throws InterruptedException {
        String lock = newName("free");
        long sent = System.nanoTime();
        try {
            use.of(lock, Duration.ZERO);
        } catch (LockTimeoutException | LockBackendException e) {
            if (stopped.getCount() > 0) {
                history.fail(new Result.Failure(Call.since(sent, this, lock), String.valueOf(e.getMessage())));
            }
        } finally {
            history.finish(Call.since(sent, this, lock));
        }
    }

    /** One way to acquire a lock, work for a step, and release it. */
    private interface Use {
        void of(String lock, Duration wait) throws InterruptedException;
    }

    private void useBlocking(String lock, Duration wait) throws InterruptedException {
        use(lock(lock), wait);
    }

    private void use(DistributedLock lock, Duration wait) throws InterruptedException {
        work(acquire(lock, wait)::release);
    }

    private Holding acquire(DistributedLock lock, Duration wait) throws InterruptedException {
        long sent = System.nanoTime();
        Lease lease = lock.acquire(wait);
        return history.add(Call.since(sent, this, lock.name()), lease);
    }

    private void useAsync(String lock, Duration wait) throws InterruptedException {
        long sent = System.nanoTime();
        AsyncHold hold = new AsyncHold(lock(lock), wait);
        Lease lease = hold.lease();
        Holding holding = history.add(Call.since(sent, this, lock), lease);
        work(() -> holding.release(hold));
    }

    private void work(Runnable release) throws InterruptedException {
        try {
            var _ = pause(traffic.paced(STEP));
        } finally {
            release.run();
        }
    }

    /** Asks for the locks of all kept leases. A lock that the store has forgotten then has a second holder. */
    void challengeKeptLeases() throws InterruptedException {
        for (Holding kept : history.kept()) {
            String lock = kept.call().lock();
            long sent = System.nanoTime();
            Optional<Lease> lease = lock(lock).tryAcquire();
            if (lease.isPresent()) {
                Holding second = history.add(Call.since(sent, this, lock), lease.get());
                var _ = kept.observe();
                second.release();
            }
        }
    }

    /** Returns true if the store does not show the lock as free. */
    boolean seesTaken(String lock) {
        try {
            return manager.holder(lock).isPresent();
        } catch (LockException unanswered) {
            return true;
        }
    }

    /** Returns true if a call for a free lock has begun after this time and got it. */
    boolean hasGrantSince(long nanos) {
        return waits.stream().anyMatch(call -> call.sentNanos() > nanos);
    }

    /** The calls for a free lock that have ended after this time, and the one that waits since the last grant. */
    Stream<Call> waitsSince(long nanos) {
        long lastGrant = waits.stream().mapToLong(Call::answeredNanos).max().orElse(nanos);
        return Stream.concat(
                waits.stream().filter(call -> call.answeredNanos() > nanos),
                Stream.of(Call.since(lastGrant, this, "the last free lock")));
    }

    int droppedUndos() {
        return droppedUndos.get();
    }

    void markCutOff() {
        cutOff = true;
    }

    boolean isCutOff() {
        return cutOff;
    }

    /** Ends the traffic, and fails if a call has thrown an unexpected exception. */
    void stop() throws InterruptedException {
        stopped.countDown();
        callers.forEach(Thread::interrupt);
        for (Thread caller : callers) {
            caller.join(LIMIT.toMillis());
            assertThat(caller.isAlive()).as("a caller of %s is alive", this).isFalse();
        }
        assertThat(failures).isEmpty();
    }

    @Override
    public void close() {
        stopped.countDown();
        callers.forEach(Thread::interrupt);
        manager.close();
    }

    @Override
    public String toString() {
        return name;
    }

    /** Returns true if the traffic has stopped. */
    private boolean pause(Duration length) throws InterruptedException {
        return stopped.await(length.toNanos(), TimeUnit.NANOSECONDS);
    }

    private DistributedLock lock(String lock) {
        return manager.lock(lock).withTtl(traffic.ttl());
    }

    private DistributedLock readLock(String lock) {
        return lock(lock).withMode(LockMode.READ);
    }

    private String newName(String kind) {
        return kind + "/" + name + "/" + names.incrementAndGet();
    }
}
