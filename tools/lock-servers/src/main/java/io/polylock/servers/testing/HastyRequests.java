// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import io.polylock.ManagerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;

/**
 * Creates the requests of {@link TestRequests} with the default timeout of a manager, for tests of outages and timeouts. A stall of
 * the machine fails such a request.
 */
public final class HastyRequests {

    public static final Duration ANSWER_WITHIN = ManagerOptions.DEFAULTS.answerWithin();

    private HastyRequests() {}

    public static LockRequest by(OwnerToken owner, String name, Duration ttl) {
        return TestRequests.by(owner, name, ttl).withAnswerWithin(ANSWER_WITHIN);
    }

    /** A request with a new owner token. */
    public static LockRequest fresh(String name, Duration ttl) {
        return by(OwnerToken.random(), name, ttl);
    }

    public static LockRequest fresh(String name) {
        return fresh(name, TestRequests.TTL);
    }

    public static ReleaseSignals.Subscription watch(
            LockBackend backend, String name, ReleaseSignals.SignalListener listener) {
        return RecordingSignalListener.watch(backend, name, listener, ANSWER_WITHIN);
    }
}
