// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import kotlin.internal.LowPriorityInOverloadResolution;
import org.jspecify.annotations.Nullable;

/**
 * The name of a lock together with the options for its leases. Locks with the same name exclude each other. This object
 * holds no resources: a successful call returns a {@link Lease}, which holds the lock.
 *
 * <pre>{@code
 * DistributedLock lock = manager.lock("reports").withTtl(Duration.ofMinutes(1));
 * try (Lease lease = lock.acquire(Duration.ofSeconds(10))) {
 *     System.out.println("locked for at least " + lease.remaining());
 * }
 * }</pre>
 *
 * <p>By default the TTL is 30 s, and the manager renews a lease after each third of the TTL until it is released. Locks
 * are not reentrant: a second call waits for the first lease, also on the same thread. Immutable.
 */
public interface DistributedLock {

    /** Returns the name of the lock. */
    String name();

    /**
     * Returns this lock with another TTL. The TTL is the time for which the store keeps the lock after its holder has
     * crashed.
     *
     * @param ttl 10 ms to 365 days; at least 300 ms unless {@link #withoutRenewal()}, which is checked when the lock is
     *     used
     * @throws IllegalArgumentException if the TTL is out of range
     */
    DistributedLock withTtl(Duration ttl);

    /** Returns this lock without renewal. Its leases end with the TTL. */
    DistributedLock withoutRenewal();

    /**
     * Returns this lock with a maximum hold. After this time a lease is lost with {@link LossCause#MAX_HOLD} and no
     * longer renewed, so that the store frees the lock at most one TTL later.
     *
     * @param longest the maximum hold, counted from the acquisition: positive
     * @throws IllegalArgumentException if the maximum hold is not positive
     */
    DistributedLock withMaxHold(Duration longest);

    /**
     * Returns this lock with a minimum hold, for jobs that must run only once although the clocks of the machines differ.
     * If a lease is released earlier, it is no longer renewed, and the manager frees the lock when the minimum hold is
     * over. Closing the manager does not wait for that: it lets the store end the minimum hold, or else the TTL.
     *
     * @param shortest the minimum hold, counted from the acquisition: not negative, at most 365 days, and at most the
     *     maximum hold, which is checked when the lock is used
     * @throws IllegalArgumentException if the minimum hold is out of range
     */
    DistributedLock withMinHold(Duration shortest);

    /**
     * Returns this lock with a minimum validity. A grant with less remaining validity, because the store answered
     * slowly, is released and not returned. Then {@link #tryAcquire} throws {@link LockBackendException}, and
     * {@link #acquire} tries again while its wait lasts.
     *
     * @param least the minimum validity: not negative, at most the TTL minus the drift (1 % and 2 ms), and at most the
     *     maximum hold; the upper limits are checked when the lock is used
     * @throws IllegalArgumentException if the minimum validity is negative
     */
    DistributedLock withMinValidity(Duration least);

    /**
     * Returns this lock with several permits: up to that many leases hold it at the same time, each with its own
     * {@link Lease#permit()}. A lock with the same name and no permits uses permit 1, so it does not exclude the holders of the
     * others. If clients use different numbers, the largest is the limit.
     *
     * @param permits the largest number of holders: 1 to 100; 1 is an exclusive lock
     * @throws IllegalArgumentException if the number is out of range, or if it is above 1 and the name has more than 240 code
     *     points
     */
    DistributedLock withPermits(int permits);

    /**
     * Returns this lock for reading or for writing. Readers share the lock with each other, and exclude writers. A lock without this
     * option writes. A waiting writer holds back new readers, so a reader must not wait for a second lease on the same lock.
     *
     * @param mode the mode of all calls on the returned lock
     * @throws IllegalArgumentException if the mode is READ and the lock has several permits
     * @throws UnsupportedOperationException if the mode is READ and the backend has no read leases
     */
    DistributedLock withMode(LockMode mode);

    /**
     * Acquires the lock, and waits until it is free if necessary. If this method throws, the caller holds no lease.
     * If the turn of the call comes just before its deadline, it still waits for the answer of the store, by default for 250 ms at most.
     * Until the store has answered the manager once, a call can take up to {@link ManagerOptions#connectWithin}.
     *
     * @param wait the longest time to wait: not negative; zero means one attempt
     * @return the lease
     * @throws LockTimeoutException if another owner held the lock until the end of the wait
     * @throws LockBackendException if the store did not answer until the end of the wait, or refused the request; a
     *     lock that it may have granted is released in the background
     * @throws InterruptedException if the thread was interrupted
     * @throws IllegalArgumentException if the wait is negative, or if the options of the lock contradict each other
     * @throws IllegalStateException if the manager is closed or closes during the wait
     */
    Lease acquire(Duration wait) throws InterruptedException;

    /**
     * Acquires the lock like {@link #acquire}, but does not block a thread. If the application completes the future
     * itself, for example by {@code cancel} or {@code orTimeout}, the wait ends, and a lock that was granted in the
     * meantime is released.
     *
     * <p>A stage without the suffix {@code Async} runs on a thread of the manager, with the context class loader of
     * the caller. It may block: while all platform threads for stages are busy, further stages run on virtual threads. Futures that are
     * not completed when the manager closes are completed on new threads.
     *
     * @param wait the longest time to wait: not negative; zero means one attempt
     * @return a future that completes with the lease, or with the exception that {@link #acquire} would throw
     * @throws IllegalArgumentException if the wait is negative, or if the options of the lock contradict each other
     */
    CompletableFuture<Lease> acquireAsync(Duration wait);

    /**
     * Tries to acquire the lock without waiting until it is free: with one request, or with up to one for each permit. If this method throws, the caller
     * holds no lease.
     *
     * @return the lease; empty if another owner holds the lock
     * @throws LockBackendException if the store did not answer, refused the request, or answered too late; a lock that
     *     it may have granted is released in the background. Also if such an earlier request may be the holder
     * @throws InterruptedException if the thread was interrupted
     * @throws IllegalArgumentException if the options of the lock contradict each other
     * @throws IllegalStateException if the manager is closed
     */
    Optional<Lease> tryAcquire() throws InterruptedException;

    /**
     * Waits for the lock like {@link #acquire}, but returns empty where that throws {@link LockTimeoutException}.
     *
     * @param wait the longest time to wait: not negative; zero means one attempt
     * @return the lease; empty if another owner held the lock until the end of the wait
     * @throws LockBackendException if the store did not answer or refused the request, so that it is unknown whether the lock is free
     * @throws InterruptedException if the thread was interrupted
     */
    default Optional<Lease> tryAcquire(Duration wait) throws InterruptedException {
        try {
            return Optional.of(acquire(wait));
        } catch (LockTimeoutException taken) {
            return Optional.empty();
        }
    }

    /**
     * Acquires the lock, runs work that returns a value, and releases the lock. The exceptions of {@link #acquire} mean
     * that the work did not run.
     *
     * @param wait the longest time to wait: not negative; zero means one attempt
     * @param body the work
     * @param <T> the type of the value
     * @param <E> the type of the exceptions of the work
     * @return the value
     * @throws E if the work threw it
     * @throws LeaseLostException if the lease was lost while the work ran; suppressed if the work threw an exception
     *     itself
     * @throws InterruptedException if the thread was interrupted during the wait
     */
    @LowPriorityInOverloadResolution // for Kotlin, which cannot infer E
    @SuppressWarnings("overloads") // Java prefers LockBody, because it is a subtype
    default <T extends @Nullable Object, E extends Exception> T call(Duration wait, LockBody<T, E> body)
            throws E, InterruptedException {
        try (Lease lease = acquire(wait)) {
            return body.call(lease);
        }
    }

    /**
     * Acquires the lock, runs work that returns nothing, and releases the lock. The exceptions of {@link #acquire} mean
     * that the work did not run.
     *
     * @param wait the longest time to wait: not negative; zero means one attempt
     * @param task the work
     * @param <E> the type of the exceptions of the work
     * @throws E if the work threw it
     * @throws LeaseLostException if the lease was lost while the work ran; suppressed if the work threw an exception
     *     itself
     * @throws InterruptedException if the thread was interrupted during the wait
     */
    @LowPriorityInOverloadResolution // for Kotlin, which cannot infer E
    @SuppressWarnings("overloads") // Java prefers LockTask, because it is a subtype
    default <E extends Exception> void run(Duration wait, LockTask<E> task) throws E, InterruptedException {
        try (Lease lease = acquire(wait)) {
            task.run(lease);
        }
    }

    /** Does the same as {@link #call(Duration, LockBody)}, for Kotlin. */
    @SuppressWarnings("overloads")
    default <T extends @Nullable Object> T call(Duration wait, LockFunction<T> body) throws Exception {
        return call(wait, (LockBody<T, Exception>) body::call);
    }

    /** Does the same as {@link #run(Duration, LockTask)}, for Kotlin. */
    @SuppressWarnings("overloads")
    default void run(Duration wait, LockAction task) throws Exception {
        run(wait, (LockTask<Exception>) task::run);
    }

    /**
     * Runs work under the lock if the lock is free, and otherwise skips it. The exceptions of {@link #tryAcquire()} mean that the work did
     * not run.
     *
     * @param task the work
     * @param <E> the type of the exceptions of the work
     * @return false if another owner holds the lock
     * @throws E if the work threw it
     * @throws LeaseLostException if the lease was lost while the work ran
     * @throws CancellationException if the thread was interrupted before the work; the interrupt stays set
     */
    @LowPriorityInOverloadResolution
    @SuppressWarnings("overloads")
    default <E extends Exception> boolean tryRun(LockTask<E> task) throws E {
        LockBody<Boolean, E> body = lease -> {
            task.run(lease);
            return true;
        };
        return tryCall(body).isPresent();
    }

    /**
     * Does the same as {@link #tryRun(LockTask)}, for work that returns a value.
     *
     * @param body the work; it must not return null, which would look like a skipped call
     * @return the value; empty if another owner holds the lock
     */
    @LowPriorityInOverloadResolution
    @SuppressWarnings("overloads")
    default <T, E extends Exception> Optional<T> tryCall(LockBody<T, E> body) throws E {
        Optional<Lease> acquired;
        try {
            acquired = tryAcquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the thread was interrupted, so the work under " + this + " did not run");
        }
        if (acquired.isEmpty()) {
            return Optional.empty();
        }
        try (Lease lease = acquired.get()) {
            return Optional.of(
                    Objects.requireNonNull(body.call(lease), "the work has run, but returned null; use tryRun"));
        }
    }

    /** Does the same as {@link #tryRun(LockTask)}, for Kotlin. */
    @SuppressWarnings("overloads")
    default boolean tryRun(LockAction task) throws Exception {
        return tryRun((LockTask<Exception>) task::run);
    }

    /** Does the same as {@link #tryCall(LockBody)}, for Kotlin. */
    @SuppressWarnings("overloads")
    default <T> Optional<T> tryCall(LockFunction<T> body) throws Exception {
        return tryCall((LockBody<T, Exception>) body::call);
    }

    /**
     * Acquires the lock without blocking a thread, runs work that returns a stage, and releases the lock when the stage
     * has completed.
     *
     * <p>If the application cancels the future, the call stops waiting for the lock. If the work is running already, its
     * stage is cancelled, and the lock is released when the stage has completed. A {@link CompletableFuture} completes
     * at once when it is cancelled, so work that cannot stop at once needs a stage that ignores the cancellation, such
     * as {@link CompletableFuture#minimalCompletionStage()}. The release runs on a thread of the manager, so it does not
     * block the thread that completes the stage. If a slow store keeps those threads busy
     * for the timeout of a request, the future completes before the release.
     *
     * <p>Completing the future in another way, for example by {@code orTimeout}, also ends the wait. Work that is running
     * already continues, and keeps the lock until its stage has completed; {@link #withMaxHold} limits that.
     *
     * @param wait the longest time to wait: not negative; zero means one attempt
     * @param body starts the work; it runs on a thread of the manager, and may block
     * @param <T> the type of the value
     * @return a future that completes after the release, with the value or exception of the stage, with the exception
     *     that {@link #acquire} would throw, or with {@link LeaseLostException} if the lease was lost during the work
     * @throws IllegalArgumentException if the wait is negative, or if the options of the lock contradict each other
     */
    <T extends @Nullable Object> CompletableFuture<T> callAsync(
            Duration wait, Function<? super Lease, ? extends CompletionStage<T>> body);

    /**
     * Renews a lease with one request, and gives it the TTL, the renewal, and the minimum and maximum hold of this lock, all
     * counted from now. For work that learns only while it runs how long it needs. The fencing token stays, and the store never
     * shortens the TTL that the lock has.
     *
     * @param lease a lease with the manager and the name of this lock
     * @throws LeaseLostException if the lease is no longer held
     * @throws LockBackendException if the store did not answer or refused the request; the lease keeps its options,
     *     although the store may have the new TTL
     * @throws IllegalArgumentException if the lease is of another lock, or if the options contradict each other
     */
    void extend(Lease lease);

    /**
     * Stands for election as the leader, and returns at once. A daemon thread of the manager repeats these steps:
     *
     * <ol>
     *   <li>It waits for the lock.
     *   <li>It runs the task. The task is interrupted when {@link Leadership#isLeader()} turns false, and must then return.
     *   <li>It releases the lock after the task has ended, so a task resigns by returning.
     *   <li>It pauses for one second, so that another candidate can lead.
     * </ol>
     *
     * <p>Failures of the task and of the store are logged, and do not end the loop. A leader that was paused, or whose lock was
     * revoked, can overlap with the next one; the fencing token of the lease numbers the terms. With {@link #withPermits}, that
     * many candidates lead at the same time.
     *
     * @param task runs once in each term
     * @return the candidate, which stands until it or the manager is closed
     * @throws IllegalArgumentException if the lock has no renewal, or if its options contradict each other
     * @throws IllegalStateException if the manager is closed
     */
    Leadership lead(LockAction task);

    /**
     * Stands for election like {@link #lead(LockAction)}, for code that only asks {@link Leadership#isLeader()}.
     *
     * @return the candidate, which stands until it or the manager is closed
     * @throws IllegalArgumentException if the lock has no renewal, or if its options contradict each other
     * @throws IllegalStateException if the manager is closed
     */
    Leadership lead();
}
