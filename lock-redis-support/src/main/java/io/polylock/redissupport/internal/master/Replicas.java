// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.spi.LockClock;
import java.time.Duration;

/**
 * The number of replicas that must have a write of one master. It rises with the replicas that keep up, and falls only when the
 * {@link Arbiter} has confirmed the master. Thread-safe.
 */
public final class Replicas {

    /** After a replica has missed a WAIT, the number does not rise for this time, so that one that lags stalls few requests. */
    private static final Duration PROBATION = Duration.ofSeconds(10);

    private final ExpiringFlag probation;
    private final ExpiringFlag refusesWait;
    private final ExpiringFlag lackedLease;
    private volatile boolean permitsWait;
    private final ExpiringFlag wasLowered;
    private boolean hasMissedWait;
    private volatile boolean areCounted;
    private volatile boolean hasHadAny;
    private volatile int inSync;
    private volatile int required;

    Replicas(LockClock clock) {
        this.probation = new ExpiringFlag(clock);
        this.wasLowered = new ExpiringFlag(clock);
        this.refusesWait = new ExpiringFlag(clock);
        this.lackedLease = new ExpiringFlag(clock);
    }

    /** A new replica is awaited until it misses a WAIT. It is then loading the data, and costs no further one. */
    synchronized void see(ServerFacts facts) {
        int newReplicas = facts.newReplicas();
        hasMissedWait &= newReplicas > 0;
        see(facts.replicasOnline() - (hasMissedWait ? newReplicas : 0));
    }

    /** Records how many replicas keep up. */
    public synchronized void see(int count) {
        inSync = count;
        areCounted = true;
        hasHadAny |= count > 0;
        if (!probation.isSet()) {
            required = Math.max(required, count);
        }
    }

    /** The argument of WAIT, or 0 if no WAIT is to be sent. */
    public int toAwait() {
        int available = available();
        return available == 0 || refusesWait.isSet() ? 0 : available;
    }

    /** Returns whether the server is known to answer WAIT. Until then, a WAIT must not share a packet: a proxy may close the connection. */
    public boolean permitsWait() {
        return permitsWait;
    }

    public void waitPermitted() {
        permitsWait = true;
    }

    /** Leases go on with the count of INFO, and WAIT is tried again later. */
    void waitRefused() {
        permitsWait = false;
        refusesWait.setFor(Master.RECENT);
    }

    /** The next WAIT does not share a packet, because the server has become a replica and would fail the whole batch. */
    void doubtWait() {
        permitsWait = false;
    }

    /** Returns false if the server hides its replicas, or the application waits for none. Only an objection of the arbiter then counts. */
    public boolean areCounted() {
        return areCounted;
    }

    boolean hasHadAny() {
        return hasHadAny;
    }

    /** Returns whether a replica has just left. It may have been promoted before the address of the master moves. */
    boolean hasJustLostOne() {
        return wasLowered.isSet();
    }

    int required() {
        return required;
    }

    /** Returns whether a replica that seems to keep up is not awaited, because it has missed a WAIT. */
    boolean leavesOneOut() {
        return inSync > required && probation.isSet();
    }

    int available() {
        return Math.min(required, inSync);
    }

    synchronized void lowerTo(int acknowledged) {
        if (acknowledged < inSync) {
            probation.setFor(PROBATION);
            hasMissedWait = true;
        }
        required = Math.min(required, acknowledged);
        wasLowered.setFor(Master.RECENT);
        lackedLease.setFor(Master.RECENT);
    }

    /** Records that a grant or a renewal counts. */
    void leaseCounted() {
        if (toAwait() == 0) {
            lackedLease.setFor(Master.RECENT);
        }
    }

    /** Returns whether a lease has recently counted although a replica may not have it. */
    boolean mayLackLeases() {
        return lackedLease.isSet();
    }
}
