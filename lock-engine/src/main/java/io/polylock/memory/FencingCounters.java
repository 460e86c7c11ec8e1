// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.MemoryRecords.Counter;
import io.polylock.spi.Fencing;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The last fencing token of each lock. A new token is at least the time of the store in microseconds, so a counter is needed only
 * until the clock has safely passed it. It is kept for the retention after the end of its lease. {@link MemoryRecords} guards it.
 */
final class FencingCounters {

    private final Map<String, Counter> counters = new TreeMap<>();
    private long retentionMicros;

    FencingCounters(long retentionMicros) {
        this.retentionMicros = retentionMicros;
    }

    static void requireBelowLimit(long token, String name) {
        if (token >= Fencing.TOKEN_LIMIT) {
            throw new LockBackendException(
                    Outcome.REFUSED, "the fencing counter of lock '" + name + "' has reached 2^53 and cannot grow");
        }
    }

    void setRetention(long micros) {
        retentionMicros = micros;
    }

    Optional<Long> lastToken(String name) {
        return Optional.ofNullable(counters.get(name)).map(Counter::token);
    }

    /** Returns a token above the last one, without storing it. */
    long nextToken(String name, long nowMicros) {
        return Math.max(lastToken(name).map(last -> last + 1).orElse(0L), nowMicros);
    }

    /** Stores a token. If it is ahead of the end of its lease, the retention counts from the time that the token stands for. */
    void store(String name, long token, long leaseEndMicros) {
        counters.put(name, new Counter(token, Math.max(leaseEndMicros, token) + retentionMicros));
    }

    /** A lease has ended before its TTL. The retention of its token then counts from now, if that saves more than a sixth of it. */
    void leaseEnded(String name, long nowMicros) {
        counters.computeIfPresent(name, (_, counter) -> {
            long keepUntil = Math.max(nowMicros, counter.token()) + retentionMicros;
            boolean savesEnough = counter.keepUntilMicros() - keepUntil > retentionMicros / 6;
            return savesEnough ? new Counter(counter.token(), keepUntil) : counter;
        });
    }

    void removeExpired(long nowMicros) {
        counters.values().removeIf(counter -> counter.keepUntilMicros() <= nowMicros);
    }

    void remove(String name) {
        counters.remove(name);
    }

    int size() {
        return counters.size();
    }

    Map<String, Counter> copy() {
        return Map.copyOf(counters);
    }

    void replaceAll(Map<String, Counter> others) {
        counters.clear();
        counters.putAll(others);
    }
}
