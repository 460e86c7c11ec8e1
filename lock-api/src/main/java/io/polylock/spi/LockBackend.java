// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import io.polylock.LockBackendException;
import io.polylock.internal.Discovery;
import java.util.Optional;

/**
 * A client of one store. Each operation changes one expiring record in one atomic step, which may be a read followed by
 * a conditional write. A backend does not wait, repeat requests or measure validity, because the manager does that, and it remembers a lease
 * only to write it back to a restarted store (STO-3). All
 * implementations MUST be thread-safe.
 *
 * <p>Each operation throws {@link LockBackendException} if it has no answer within {@link LockRequest#answerWithin()}.
 * The outcome is {@link LockBackendException.Outcome#UNKNOWN UNKNOWN} unless the request certainly changed nothing. A
 * missing answer must not be reported as contended or absent.
 *
 * <p>Names such as ACQ-1 are rules of the specification, which the test kit tests.
 */
public interface LockBackend extends AutoCloseable {

    /**
     * Opens a backend like {@link io.polylock.LockManager#open(String)}, for backends that use other backends. Does not
     * connect to the store.
     *
     * @param url a URL such as {@code redis://localhost:6379}
     * @return a backend that closes its client together with itself
     * @throws IllegalArgumentException if no backend or more than one opens URLs with this scheme, or if the URL is
     *     invalid; the message contains no password
     */
    static LockBackend open(BackendUrl url) {
        return Discovery.factoryOf(url).open(url);
    }

    /**
     * Grants the lock if it is free (ACQ-1), for {@link LockRequest#ttl()} by the store's clock (EXP-1). A repeated
     * request with the same owner token gets the same fencing token, and restarts the TTL (ACQ-4). After a contended
     * answer or a failure the manager uses another owner token, because an undo may still release the first one.
     *
     * @param request the lock and its new owner
     * @return granted or contended
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the lock may be held
     */
    Acquisition tryAcquire(LockRequest request);

    /**
     * Restarts the TTL if this owner holds the lock (REN-1). The record must not expire earlier than before (REN-4).
     *
     * @param request the lock and its owner
     * @return HELD if it was renewed
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the TTL may have been restarted
     */
    Ownership renew(LockRequest request);

    /**
     * Releases the lock if this owner holds it (REL-1, REL-2).
     *
     * @param request the lock and its owner
     * @return HELD if it was released
     * @throws LockBackendException if there is no answer; if the outcome is UNKNOWN, the lock may be free
     */
    Ownership release(LockRequest request);

    /**
     * Runs on the thread of the application at the start of each call. The requests of the call may run on other threads, so a backend
     * whose client reads thread-locals refuses here what those threads would do differently. Sends no request, and takes no lock
     * that requests need, because the thread may be a virtual one. Nor does {@link #feature}.
     *
     * @param name the name of the lock
     * @throws IllegalStateException to refuse the call
     */
    default void checkCaller(LockName name) {}

    /**
     * Takes the place of {@link #release} for a lease whose minimum hold ends with its TTL, so that a backend can drop what it knows
     * about it. The lock stays taken. Like {@link #checkCaller}, it sends no request and takes no lock.
     *
     * @param request the request that was granted
     */
    default void leftToExpire(LockRequest request) {}

    /**
     * Returns an additional feature of the store.
     *
     * @param type the requested feature
     * @param <F> the feature
     * @return the implementation, which does not change while the backend is open; empty if the store does not have the
     *     feature
     */
    default <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return Optional.empty();
    }

    /**
     * Closes the threads and connections that the backend opened. A client that the application passed in stays open,
     * and stored locks stay unchanged. A second call does nothing. Later operations throw
     * {@link IllegalStateException}.
     */
    @Override
    void close();
}
