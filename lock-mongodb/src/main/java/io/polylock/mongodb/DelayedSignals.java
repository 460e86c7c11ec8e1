// SPDX-License-Identifier: Apache-2.0
package io.polylock.mongodb;

import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.SignalListeners;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.bson.BsonArray;
import org.bson.BsonValue;

/**
 * Makes clients take turns, although each of them sees every release. The delay of a signal grows with the client's place in the lock's
 * list, and the next release starts a new delay. So the first client asks first, and the others follow if it is gone. Thread-safe.
 */
final class DelayedSignals {

    private static final long MILLIS_PER_CLIENT = 50;
    private static final long LONGEST_MILLIS = 200;

    private final Map<String, Object> delayed = new ConcurrentHashMap<>();
    private final BsonValue client;
    private final SignalListeners listeners;
    private final BackendThreads threads;

    /** @param client the id of this client in the lists */
    DelayedSignals(BsonValue client, SignalListeners listeners, BackendThreads threads) {
        this.client = client;
        this.listeners = listeners;
        this.threads = threads;
    }

    /** Signals at once if this client is the first one or is not listed. */
    void released(String name, BsonArray woken) {
        int ahead = woken.indexOf(client);
        if (ahead <= 0) {
            delayed.remove(name);
            listeners.released(name);
            return;
        }
        Object release = new Object();
        delayed.put(name, release);
        threads.after(Duration.ofMillis(Math.min(ahead * MILLIS_PER_CLIENT, LONGEST_MILLIS)), () -> {
            if (delayed.remove(name, release)) {
                listeners.released(name);
            }
        });
    }
}
