// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redis.internal.connection.Polling;
import io.polylock.redis.internal.sentinel.Sentinel.Master;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Asks each sentinel for the master every 200 ms, because a former master goes on granting locks without an error until a sentinel
 * reconfigures it. A master from a newer configuration replaces the known one at once. Another one does so only if its sentinel
 * reaches a quorum and no sentinel that answers contradicts it, which means that the sentinels were set up anew.
 *
 * <p>It does not subscribe to {@code +switch-master}. That needs more permissions, and the sentinel that leads a failover publishes
 * it only after it has reconfigured all replicas. Thread-safe.
 */
final class SentinelWatch implements AutoCloseable {

    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(2);

    private final BackendThreads threads;
    private final MasterLocator locator;
    private final List<Sentinel> sentinels = new ArrayList<>();
    private final List<Polling> pollings = new ArrayList<>();
    private final Set<Host> failing = ConcurrentHashMap.newKeySet();

    /** Creates a watch without connecting. */
    SentinelWatch(
            BackendThreads threads, List<Host> addresses, Function<Host, Sentinel> sentinelAt, MasterLocator locator) {
        this.threads = threads;
        this.locator = locator;
        for (Host address : new LinkedHashSet<>(addresses)) {
            Sentinel sentinel = sentinelAt.apply(address);
            sentinels.add(sentinel);
            pollings.add(new Polling(threads, "sentinel", PAUSE, () -> poll(address, sentinel)));
        }
    }

    /** Starts the queries, unless they are running. A master must be known. */
    void start() {
        pollings.forEach(Polling::start);
    }

    /** Returns whether the last query to a sentinel failed. */
    boolean isFailing(Host sentinel) {
        return failing.contains(sentinel);
    }

    @Override
    public void close() {
        pollings.forEach(Polling::close);
        sentinels.forEach(Sentinel::close);
    }

    private void poll(Host address, Sentinel sentinel) {
        Master before = locator.known().orElseThrow();
        Master named = ask(address, sentinel);
        if (named.epoch() > before.epoch() || (!named.server().equals(before.server()) && isAgreed(sentinel, named))) {
            locator.replace(Optional.of(before), named);
        }
    }

    private Master ask(Host address, Sentinel sentinel) {
        try {
            Master named = sentinel.master(threads.deadlineIn(TIME_LIMIT));
            failing.remove(address);
            return named;
        } catch (LockBackendException e) {
            if (failing.add(address) && failing.size() == sentinels.size()) {
                SafeLog.log(
                        Level.WARNING,
                        "no sentinel answers, so locks stay on Redis at "
                                + locator.known().orElseThrow().server()
                                + ", and none is granted once it has no replica: "
                                + e.getMessage());
            }
            throw e;
        }
    }

    private boolean isAgreed(Sentinel sentinel, Master named) {
        return sentinel.hasQuorum(threads.deadlineIn(TIME_LIMIT))
                && sentinels.stream().noneMatch(other -> contradicts(other, named));
    }

    private boolean contradicts(Sentinel sentinel, Master named) {
        try {
            return !sentinel.master(threads.deadlineIn(TIME_LIMIT)).server().equals(named.server());
        } catch (LockBackendException noAnswer) {
            return false;
        }
    }
}
