// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.request;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.RenewResult;
import io.polylock.spi.ResendingClient;
import io.polylock.spi.Sharding;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** A backend, with the features that decide how the engine sends its requests. Thread-safe. */
public final class Store {

    static final String UNKNOWN_SERVER = "";

    private final LockBackend backend;
    private final Optional<AsyncRequests> asyncRequests;
    private final Optional<BatchRenewal> batchRenewal;
    private final Optional<Sharding> sharding;

    /** Ignores the asynchronous requests that a wrapper only passes on, because they would bypass it. */
    @SuppressWarnings("ReferenceEquality")
    public Store(LockBackend backend) {
        this.backend = backend;
        this.asyncRequests = backend.feature(AsyncRequests.class).filter(feature -> feature.backend() == backend);
        this.batchRenewal = backend.feature(BatchRenewal.class);
        this.sharding = backend.feature(Sharding.class);
    }

    public LockBackend backend() {
        return backend;
    }

    /** Sends several requests only if the backend has {@link #batchRenewal}. */
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        if (requests.size() <= 1) {
            return requests.isEmpty()
                    ? List.of()
                    : List.of(new RenewResult.Answered(backend.renew(requests.getFirst())));
        }
        List<RenewResult> results = batchRenewal.orElseThrow().renewAll(requests);
        if (results.size() != requests.size()) {
            throw new LockBackendException(
                    Outcome.UNKNOWN,
                    "the backend gave " + results.size() + " results for " + requests.size() + " renewals");
        }
        return results;
    }

    public Optional<AsyncRequests> asyncRequests() {
        return asyncRequests;
    }

    public Optional<BatchRenewal> batchRenewal() {
        return batchRenewal;
    }

    /** Wraps an exception that a backend must not throw. */
    public static LockBackendException failureOf(Throwable thrown, Outcome outcome, String operation) {
        return thrown instanceof LockBackendException known
                ? known
                : new LockBackendException(outcome, "the backend failed during " + operation, thrown);
    }

    /** A client that sends requests again may report the failure of the second one after the first one was applied. */
    public boolean mayHaveBeenApplied(Throwable failure) {
        boolean isKnown = failure instanceof LockBackendException known && known.outcome() != Outcome.UNKNOWN;
        Optional<ResendingClient> client = backend.feature(ResendingClient.class);
        return !isKnown || !client.map(ResendingClient::outcomeCoversAllCopies).orElse(true);
    }

    /** All locks of a store without {@link Sharding} have the same server. Never fails, because a renewal or an undo must be sent. */
    public String serverOf(LockName name) {
        try {
            return sharding.isPresent() ? Objects.requireNonNull(sharding.get().serverOf(name)) : UNKNOWN_SERVER;
        } catch (RuntimeException | Error e) {
            SafeLog.log(Level.DEBUG, "the backend failed to name the server of lock '" + name + "'", e);
            return UNKNOWN_SERVER;
        }
    }
}
