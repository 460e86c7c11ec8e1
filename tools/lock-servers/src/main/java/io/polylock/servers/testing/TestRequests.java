// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Creates requests to a backend, and checks its answers. */
public final class TestRequests {

    /** Longer than any test. */
    public static final Duration TTL = Duration.ofSeconds(60);

    /** Outlasts a stall of the machine. A request that must run out of time needs a limit of its own. */
    public static final Duration ANSWER_WITHIN = Duration.ofSeconds(30);

    private TestRequests() {}

    public static LockRequest by(OwnerToken owner, String name, Duration ttl) {
        return new LockRequest(new LockName(name), owner, "host:" + owner, ttl, ANSWER_WITHIN);
    }

    /** A request with a new owner token. */
    public static LockRequest fresh(String name, Duration ttl) {
        return by(OwnerToken.random(), name, ttl);
    }

    public static LockRequest fresh(String name) {
        return fresh(name, TTL);
    }

    public static LockRequest withTtl(LockRequest request, Duration ttl) {
        return request.withTtl(ttl);
    }

    /** The fencing token of a grant. Fails for another answer. */
    public static long token(Acquisition acquisition) {
        if (acquisition instanceof Acquisition.Granted granted) {
            return granted.fencingToken().orElseThrow();
        }
        throw new AssertionError("expected a grant but got " + acquisition);
    }

    public static Acquisition.Contended contended(Acquisition acquisition) {
        if (acquisition instanceof Acquisition.Contended contended) {
            return contended;
        }
        throw new AssertionError("expected a contended lock but got " + acquisition);
    }

    /** The exception that a request must throw. */
    public static LockBackendException failure(Runnable request) {
        try {
            request.run();
        } catch (LockBackendException e) {
            return e;
        }
        throw new AssertionError("expected a LockBackendException but the request was answered");
    }

    /** Acquires a free lock with as many attempts as it takes. All have one owner, because an unanswered one may have got the lock. */
    public static long granted(LockBackend backend, LockRequest request) {
        return token(answered(() -> backend.tryAcquire(request)));
    }

    /** Repeats a request until it is answered. A refusal fails at once, because repeating does not help. */
    public static <T> T answered(Supplier<T> request) {
        long startNanos = System.nanoTime();
        while (true) {
            try {
                return request.get();
            } catch (LockBackendException e) {
                if (e.outcome() == Outcome.REFUSED || System.nanoTime() - startNanos > TTL.toNanos()) {
                    throw new AssertionError("the request was not answered", e);
                }
                LockSupport.parkNanos(10_000_000);
            }
        }
    }
}
