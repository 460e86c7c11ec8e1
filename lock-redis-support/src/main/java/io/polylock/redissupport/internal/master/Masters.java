// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.internal.DurationText;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.redissupport.internal.UrlOptions;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Optional;
import java.util.SequencedMap;

/** The masters that one backend has seen, and its leases on them. Thread-safe. */
public final class Masters {

    /** The default of the time for which holders can write their leases back before others are granted a lock. */
    public static final Duration RESTORE_WITHIN = Duration.ofSeconds(3);

    private static final int MOST_REMEMBERED = 1_024;

    final BackendThreads threads;
    final OneTimeLog log = new OneTimeLog();

    private final RememberedLeases leases;
    private final SequencedMap<String, Master> byId = new LinkedHashMap<>();
    private long firstContactNanos;
    private volatile boolean knowsAny;
    private volatile Duration restoreWithin = RESTORE_WITHIN;
    private volatile boolean acceptsEviction;

    public Masters(BackendThreads threads) {
        this.threads = threads;
        this.leases = new RememberedLeases(threads);
    }

    public RememberedLeases leases() {
        return leases;
    }

    /** Applies the options of a URL. */
    public Masters with(UrlOptions options) {
        options.restoreWithin().ifPresent(this::setRestoreWithin);
        if (options.isEvictable()) {
            acceptEviction();
        }
        return this;
    }

    /**
     * Sets the pause after a restart.
     *
     * @throws IllegalArgumentException unless it is 0 to 10 minutes
     */
    public void setRestoreWithin(Duration time) {
        if (time.isNegative() || time.compareTo(Duration.ofMinutes(10)) > 0) {
            throw new IllegalArgumentException(
                    "restoreWithin must be 0 to 10 minutes but was " + DurationText.exact(time));
        }
        restoreWithin = time;
    }

    public void takeOptionsOf(Masters other) {
        restoreWithin = other.restoreWithin;
        acceptsEviction = other.acceptsEviction;
    }

    /** Lets a server grant locks although it evicts them. */
    public void acceptEviction() {
        acceptsEviction = true;
    }

    boolean knowsAny() {
        return knowsAny;
    }

    /** Warns once of settings that can lead to a refusal. */
    public void checkSettings(ServerFacts facts, String serverName) {
        if (!acceptsEviction && Eviction.isPossible(facts)) {
            log.warn(serverName + " may evict locks when its memory is full (maxmemory-policy " + Eviction.policy(facts)
                    + "), and then grants none: set the policy to noeviction or allkeys-lru");
        }
    }

    Eviction evictionOf(ServerFacts facts) {
        return acceptsEviction ? Eviction.SPARES_LOCKS : Eviction.of(facts);
    }

    /**
     * Returns the master with these facts. An id that was seen before is never new, so a proxy that shows several servers causes no
     * lasting pause.
     *
     * @param last the master that has answered at the same address before
     */
    synchronized Master identify(ServerFacts facts, Optional<Master> last, Arbiter arbiter) {
        Master master = Optional.ofNullable(byId.get(facts.id())).orElseGet(() -> newMaster(facts, last, arbiter));
        byId.putLast(facts.id(), master);
        if (byId.size() > MOST_REMEMBERED) {
            byId.pollFirstEntry();
        }
        knowsAny = true;
        return master;
    }

    private Master newMaster(ServerFacts facts, Optional<Master> last, Arbiter arbiter) {
        Master master = new Master(facts, last, threads, arbiter);
        if (!knowsAny) { // a first master cannot be told from a new server
            firstContactNanos = threads.clock().nanoTime();
            master.adopted();
            return master;
        }
        Optional<Master> predecessor = Optional.ofNullable(byId.get(facts.formerId()));
        // A process keeps its data and takes a new id when it gets its first replica, an hour after it has lost the
        // last one, and when it
        // becomes a master again without having reached another.
        Optional<Master> same = (facts.formerId().isEmpty() ? byId.reversed().values().stream() : predecessor.stream())
                .filter(known -> known.process().equals(facts.process()))
                .findFirst();
        same.ifPresent(known -> master.confirmations.inheritFrom(known.confirmations));
        same.or(() -> predecessor).ifPresent(known -> master.pauseFor(known.remainingPause()));
        if (same.isEmpty() && mayLackLeases(facts, predecessor, last)) {
            master.pauseFor(restoreWithin);
        }
        return master;
    }

    private boolean mayLackLeases(ServerFacts facts, Optional<Master> predecessor, Optional<Master> last) {
        if (predecessor.isPresent() && !mayHaveStartedWithin(predecessor.get().silence(), facts)) {
            return predecessor.get().replicas().mayLackLeases();
        }
        Duration sinceFirstContact = Duration.ofNanos(threads.clock().nanoTime() - firstContactNanos);
        boolean hasRestarted = facts.isYoung() && mayHaveStartedWithin(sinceFirstContact, facts);
        // The data of this server has an unknown origin. On a cluster, a redirection leads to such a server too.
        boolean hasJustReplacedLast = !facts.isClusterNode()
                && last.filter(known -> !known.isAnonymous() && known.silence().compareTo(Master.RECENT) < 0)
                        .isPresent();
        return hasRestarted || hasJustReplacedLast;
    }

    private static boolean mayHaveStartedWithin(Duration time, ServerFacts facts) {
        return facts.uptime().minusSeconds(1).compareTo(time) < 0;
    }
}
