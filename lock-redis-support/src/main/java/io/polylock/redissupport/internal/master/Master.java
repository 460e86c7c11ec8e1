// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;

/** One server for as long as it keeps its replication id, that is until a restart or a failover. Thread-safe. */
public final class Master {

    /** For this time a restart, or a lease that a replica lacks, leads to a pause. */
    static final Duration RECENT = Duration.ofSeconds(60);

    /** The time for which facts and confirmations are used. */
    static final Duration FRESH = Duration.ofSeconds(1);

    /** One request renews the facts this much earlier, so that the concurrent ones need not. */
    private static final Duration LEAD = Duration.ofMillis(250);

    final Confirmations confirmations;
    final ReentrantLock adoption = new ReentrantLock();

    private final LockClock clock;
    private final String id;
    private final String process;
    private final Replicas replicas;
    private final ExpiringFlag hasFreshFacts;
    private final ExpiringFlag wasJustAsked;
    private final ExpiringFlag isNew;
    private final boolean hasSentinels;
    private final boolean mayHaveForgottenReplicas;
    private volatile long heardNanos;
    private volatile long endOfPauseNanos;
    private volatile Eviction eviction = Eviction.SPARES_LOCKS;
    private volatile boolean hasBacklog;
    private volatile boolean isAdopted;
    private volatile boolean hasVoted;

    /** @param last the master that has answered at the same address before */
    Master(ServerFacts facts, Optional<Master> last, BackendThreads threads, Arbiter arbiter) {
        this.clock = threads.clock();
        this.id = facts.id();
        this.process = facts.process();
        this.replicas = new Replicas(clock);
        this.hasFreshFacts = new ExpiringFlag(clock);
        this.wasJustAsked = new ExpiringFlag(clock);
        this.isNew = new ExpiringFlag(clock);
        isNew.setFor(RECENT);
        this.hasSentinels = arbiter.replacesMasters();
        this.mayHaveForgottenReplicas = facts.isYoung()
                && (facts.isClusterNode() || last.filter(Master::mayBeReplaced).isPresent());
        this.heardNanos = clock.nanoTime();
        this.endOfPauseNanos = heardNanos;
        this.isAdopted = id.isEmpty();
        this.confirmations = new Confirmations(threads, deadline -> arbiter.confirms(this, deadline));
    }

    public String id() {
        return id;
    }

    /** Returns whether the server does not say who it is. */
    public boolean isAnonymous() {
        return id.isEmpty();
    }

    public Replicas replicas() {
        return replicas;
    }

    String process() {
        return process;
    }

    void heard(ServerFacts facts, Eviction itsEviction) {
        heardNanos = clock.nanoTime();
        eviction = itsEviction;
        hasBacklog = facts.hasBacklog();
        Duration validity = isAnonymous() ? RECENT : FRESH;
        hasFreshFacts.setFor(validity);
        wasJustAsked.setFor(validity.minus(LEAD));
    }

    /** The time since its last facts. */
    Duration silence() {
        return Duration.ofNanos(clock.nanoTime() - heardNanos);
    }

    boolean hasFreshFacts() {
        return hasFreshFacts.isSet();
    }

    void forgetFacts() {
        hasFreshFacts.setFor(Duration.ZERO);
    }

    /** Returns whether the next request is to ask for the facts. */
    boolean claimQuestion() {
        return !hasFreshFacts() || wasJustAsked.trySetFor(LEAD);
    }

    Eviction eviction() {
        return eviction;
    }

    /**
     * Returns whether a replica may have taken over, although the server shows none. A backlog may come from a backup, and a restart
     * erases it. So these signs count only for the time that a failover which began before the first contact takes.
     */
    boolean mayBeReplaced() {
        return isAnonymous()
                || hasSentinels
                || (isNew.isSet() && (hasBacklog || mayHaveForgottenReplicas))
                || (hasBacklog && (replicas.hasHadAny() || !replicas.areCounted()));
    }

    void pauseFor(Duration time) {
        endOfPauseNanos = clock.nanoTime() + time.toNanos();
    }

    Duration remainingPause() {
        long nanos = endOfPauseNanos - clock.nanoTime();
        return nanos > 0 ? Duration.ofNanos(nanos) : Duration.ZERO;
    }

    /** Returns whether the backend has written its leases back to this master. */
    boolean isAdopted() {
        return isAdopted;
    }

    void adopted() {
        isAdopted = true;
    }

    /** Returns whether a checked vote has run here, which finds out whether the node has restarted. */
    boolean hasVoted() {
        return hasVoted;
    }

    void voted() {
        hasVoted = true;
    }
}
