// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** One connection to a store, with the commands of a {@link Design}. Used by one thread at a time. */
interface Session {

    Acquisition GRANTED = new Acquisition.Granted(OptionalLong.empty());
    Acquisition CONTENDED = new Acquisition.Contended(Optional.empty());

    /** A request as the store gets it. */
    record Lock(String name, String owner, long ttlMillis) {}

    static Acquisition contendedFor(long millis) {
        return millis < 0 ? CONTENDED : new Acquisition.Contended(Optional.of(Duration.ofMillis(millis)));
    }

    Acquisition acquire(Lock lock) throws Exception;

    Ownership renew(Lock lock) throws Exception;

    Ownership release(Lock lock) throws Exception;

    /** Begins a request with this timeout for each answer; zero for none. */
    void begin(int timeoutMillis) throws Exception;

    void ping() throws Exception;

    /** Returns the outcome of the request that has just failed. */
    Outcome outcomeOf(Exception failure);

    void close();
}
