// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.spi.LockClock;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.Objects;

/**
 * A store of locks in the memory of the JVM. Tests can simulate the faults of real stores. Several
 * {@link MemoryLockBackend}s can use the same store. Thread-safe.
 */
public final class MemoryStore {

    /** The state of the simulated network between the store and its clients. */
    public enum Network {
        /** Requests and answers arrive. */
        UP,
        /** There is no connection. The client knows that its request was not applied. */
        REFUSES,
        /** Requests are lost. The client does not know whether its request was applied. */
        LOSES_REQUESTS,
        /** Requests are applied, but the answers are lost. The client does not know whether its request was applied. */
        LOSES_REPLIES
    }

    private final MemoryRecords records;
    private final MemorySignals signals = new MemorySignals();
    private volatile Network network = Network.UP;

    private MemoryStore(LockClock clock, Duration retention) {
        this.records = new MemoryRecords(clock, retention);
    }

    /**
     * Creates an empty store.
     *
     * @param clock the clock that the store uses
     */
    public static MemoryStore on(LockClock clock) {
        return new MemoryStore(Objects.requireNonNull(clock, "clock"), Retention.DEFAULT.duration());
    }

    /**
     * Changes the time for which the last fencing token of a lock is kept, for later leases of all clients.
     *
     * @param retention 1 second to 30 days; 1 hour by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public void setRetention(Duration retention) {
        records.setRetention(new Retention(retention).duration());
    }

    /** Changes the state of the simulated network. */
    public void setNetwork(Network now) {
        network = Objects.requireNonNull(now, "network");
    }

    /** Removes all locks, fencing tokens and the incarnation, as a restart without data does. */
    public void restartEmpty() {
        records.clear();
    }

    /**
     * Removes one lock but not its fencing token, as an eviction does.
     *
     * @param name the name of the lock
     */
    public void evict(String name) {
        records.dropLock(name);
    }

    /**
     * Removes the fencing token of one lock.
     *
     * @param name the name of the lock
     */
    public void dropCounter(String name) {
        records.dropCounter(name);
    }

    /**
     * Moves the clock of the store permanently.
     *
     * @param offset the time to add, which may be negative
     */
    public void moveClock(Duration offset) {
        records.moveClock(offset);
    }

    /** Returns the number of stored locks plus the number of stored fencing tokens. */
    public int size() {
        return records.size();
    }

    MemoryRecords records() {
        return records;
    }

    MemorySignals signals() {
        return signals;
    }

    Network network() {
        return network;
    }
}
