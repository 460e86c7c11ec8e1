// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import io.polylock.internal.Discovery;
import io.polylock.internal.EngineProvider;
import io.polylock.internal.ModuleVersions;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.time.Duration;
import java.util.Collection;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Creates locks, renews their leases in the background and reports lost leases. An application opens one manager for
 * each store, and closes it when it ends. Thread-safe.
 *
 * <pre>{@code
 * try (LockManager manager = LockManager.open("redis://localhost:6379")) {
 *     manager.lock("orders/42").run(Duration.ofSeconds(5), lease -> System.out.println("order 42 is locked"));
 * }
 * }</pre>
 */
public interface LockManager extends AutoCloseable {

    /**
     * Opens a manager on the store of a URL. The scheme of the URL selects the backend module on the class path. This
     * method does not connect to the store, unless the URL asks it to create a table.
     *
     * @param url a URL such as {@code redis://localhost:6379}
     * @throws IllegalArgumentException if no backend or more than one opens URLs with this scheme, or if the URL is
     *     invalid; the message contains no password
     * @throws IllegalStateException if lock-engine is missing; no backend has been opened then
     */
    static LockManager open(String url) {
        return open(url, ManagerOptions.DEFAULTS);
    }

    /**
     * Opens a manager with options, like {@link #open(String)}.
     *
     * @param url a URL such as {@code redis://localhost:6379}
     * @param options the options of the manager
     * @throws IllegalArgumentException if no backend or more than one opens URLs with this scheme, or if the URL is
     *     invalid; the message contains no password
     * @throws IllegalStateException if lock-engine is missing; no backend has been opened then
     */
    static LockManager open(String url, ManagerOptions options) {
        Objects.requireNonNull(options, "options");
        BackendUrl store = BackendUrl.parse(url);
        LockBackendFactory factory = Discovery.factoryOf(store);
        EngineProvider engine = EngineProvider.find();
        return engine.newManager(factory.open(store), options);
    }

    /**
     * Creates a manager on a backend. The manager closes the backend together with itself.
     *
     * @param backend for example a backend on a client that the application has already
     */
    static LockManager of(LockBackend backend) {
        return of(backend, ManagerOptions.DEFAULTS);
    }

    /**
     * Creates a manager with options, like {@link #of(LockBackend)}.
     *
     * @param backend for example a backend on a client that the application has already
     * @param options the options of the manager
     */
    static LockManager of(LockBackend backend, ManagerOptions options) {
        ModuleVersions.requireEqual(LockManager.class);
        Objects.requireNonNull(options, "options");
        Objects.requireNonNull(backend, "backend");
        return EngineProvider.find().newManager(backend, options);
    }

    /**
     * Names a lock with a TTL of 30 s and renewal, but does not acquire it: {@code acquire}, {@code tryAcquire}, {@code run} and
     * {@code call} of the result do that. Sends no request to the store.
     *
     * @param name 1 to 255 code points, not blank, well-formed, without control characters
     * @throws IllegalArgumentException if the name is invalid; the message contains the reason
     */
    DistributedLock lock(String name);

    /**
     * Acquires several locks with the default options, like {@link #acquireAll(Collection, Duration, UnaryOperator)}.
     *
     * @param names the names of the locks: at least one; repeated names count once
     * @param wait the longest time to wait for all locks together: not negative; zero means one attempt for each lock
     * @return one lease for each lock
     * @throws InterruptedException if the thread was interrupted
     */
    default Leases acquireAll(Collection<String> names, Duration wait) throws InterruptedException {
        return acquireAll(names, wait, UnaryOperator.identity());
    }

    /**
     * Acquires several locks, or none of them. The call waits for them in the order of their names, so that calls with
     * common names do not wait for each other forever. With a wait of at least 100 ms it may first ask for many locks at once, and
     * release those that follow a taken one. That does not help a caller that holds another lease already. If
     * this method throws, the caller holds no lease. A minimum validity applies to each grant, not to the end of the call.
     *
     * @param names the names of the locks: at least one; repeated names count once
     * @param wait the longest time to wait for all locks together: not negative; zero means one attempt for each lock
     * @param options sets the options of each lock, for example {@code lock -> lock.withTtl(ttl)}
     * @return one lease for each lock
     * @throws LockTimeoutException if another owner held one of the locks until the end of the wait, or if earlier
     *     requests of the call used up the wait
     * @throws LockBackendException if the store did not answer until the end of the wait, or refused a request
     * @throws LeaseLostException if a lease was lost during the wait for the other locks
     * @throws InterruptedException if the thread was interrupted
     * @throws IllegalArgumentException if there is no name, if a name is invalid, if the wait is negative, or if the
     *     options of a lock contradict each other
     * @throws IllegalStateException if the manager is closed or closes during the wait
     */
    Leases acquireAll(Collection<String> names, Duration wait, UnaryOperator<DistributedLock> options)
            throws InterruptedException;

    /**
     * Returns reentrant locks of this manager, as {@link ThreadLocks#of(LockManager, UnaryOperator)} does.
     *
     * @param options sets the options of each lock
     */
    ThreadLocks threadLocks(UnaryOperator<DistributedLock> options);

    /**
     * Sends one request to the store that changes nothing, to check whether the store answers. The first call also opens
     * the connection, so that the first lock does not wait for that.
     *
     * @param answerWithin the timeout: positive, at most 365 days
     * @throws LockBackendException if the store did not answer or refused the request
     * @throws IllegalArgumentException if the timeout is out of range
     * @throws IllegalStateException if the manager is closed
     */
    void ping(Duration answerWithin);

    /** Returns the leases and the waiting calls of this manager, for operators. Sends no request to the store. */
    ManagerState describe();

    /**
     * Returns the holder of a lock, for operators. The answer may be outdated when it arrives, so do not use it to decide
     * whether to acquire the lock. It covers only permit 1; the other permits are the locks {@code NAME#permit-2} and so on.
     *
     * @param name the name of the lock
     * @return the holder; empty if the lock is free
     * @throws LockBackendException if the store did not answer or refused the request
     * @throws UnsupportedOperationException if the store cannot show holders
     * @throws IllegalStateException if the manager is closed
     */
    Optional<LockHolder> holder(String name);

    /**
     * Takes a lock away from any holder, for operators. The holder notices the loss at its next renewal, so the next owner
     * may work at the same time as the previous one for that long. Like {@link #holder}, it covers only permit 1.
     *
     * @param name the name of the lock
     * @return the previous holder; empty if the lock was free
     * @throws LockBackendException if the store did not answer or refused the request; if the outcome is UNKNOWN, the
     *     lock may have been revoked
     * @throws UnsupportedOperationException if the store cannot revoke locks
     * @throws IllegalStateException if the manager is closed
     */
    Optional<LockHolder> revoke(String name);

    /**
     * Returns an additional feature of the store, for operating tools. Its operations throw
     * {@link IllegalArgumentException} if an argument is outside the documented range.
     *
     * @param type a feature such as {@link io.polylock.spi.Inspection}
     * @param <F> the feature
     * @return empty if the store does not have the feature
     */
    <F extends BackendFeature> Optional<F> feature(Class<F> type);

    /**
     * Closes the manager and its backend. A second call does nothing.
     *
     * <ol>
     *   <li>Each {@link Leadership} is closed, within one close grace.
     *   <li>New calls are refused, and waiting calls fail.
     *   <li>Holders have the rest of the close grace to release their leases. An interrupt ends the grace early and stays set.
     *   <li>Calls and releases that are running have the timeout of one request.
     *   <li>So have the last requests, which release unused grants and let the store end minimum holds. While the store
     *       answers them, they also have the rest of the close grace.
     *   <li>The remaining leases are lost with {@link LossCause#CLOSED}. The store keeps their locks until the TTL
     *       ends, so that running work stays protected.
     *   <li>Loss actions and listeners have one second each. Calls that still wait then are dropped.
     * </ol>
     */
    @Override
    void close();
}
