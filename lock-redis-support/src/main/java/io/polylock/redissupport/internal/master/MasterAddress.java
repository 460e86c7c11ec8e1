// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal.master;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** The way to one master at a time: a server, the service of sentinels, or a node of a cluster. Thread-safe. */
public final class MasterAddress implements AutoCloseable {

    final Masters masters;
    final Master anonymous;

    private final Arbiter arbiter;
    private final Supplier<String> name;
    private final Optional<Duration> replicasWithin;

    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private volatile Optional<Master> last = Optional.empty();

    /** The cause of a failure after which the connections to the address must be closed, because new ones may lead to the master. */
    public static final class UnconfirmedMaster extends RuntimeException {

        private static final long serialVersionUID = 1;

        private UnconfirmedMaster() {
            super("the master is not confirmed", null, false, false);
        }
    }

    /**
     * Sends nothing yet.
     *
     * @param name the address of the server, for messages
     * @param replicasWithin the longest wait for replicas, or empty if the backend does not follow them
     */
    public MasterAddress(Masters masters, Arbiter arbiter, Supplier<String> name, Optional<Duration> replicasWithin) {
        this.masters = masters;
        this.arbiter = arbiter;
        this.name = name;
        this.replicasWithin = replicasWithin;
        this.anonymous = new Master(new ServerFacts(""), Optional.empty(), masters.threads, arbiter);
    }

    /** Begins a round trip on a connection that may lead to any server. */
    public RoundTrip onAnyConnection() {
        return new RoundTrip(this, last, RoundTrip.Server.PRESUMED);
    }

    /** Does the same for scripts that a master has just left undone. */
    public RoundTrip expecting(Master master) {
        return new RoundTrip(this, Optional.of(master), RoundTrip.Server.PRESUMED);
    }

    /** Begins a round trip on a connection on which a master has answered before. */
    public RoundTrip onConnectionTo(Master master) {
        return new RoundTrip(this, Optional.of(master), RoundTrip.Server.KNOWN);
    }

    /** Begins a round trip to a server that answers no INFO. A proxy may spread the scripts over several servers, so none is checked. */
    public RoundTrip unchecked() {
        warnOfAnonymity();
        return new RoundTrip(this, Optional.of(anonymous), RoundTrip.Server.HIDDEN);
    }

    /** Records that a master does not answer WAIT. */
    public void waitRefused(Master master) {
        master.replicas().waitRefused();
        masters.log.warn(
                name() + " does not permit WAIT, so a failover may lose the latest locks: add the ACL rule +wait");
    }

    @Override
    public void close() {
        arbiter.close();
    }

    String name() {
        return name.get();
    }

    Optional<Duration> replicasWithin() {
        return replicasWithin;
    }

    /** Records the facts of a server, and returns that master. */
    Master see(ServerFacts facts) {
        Master master = facts.id().isEmpty() ? anonymous : masters.identify(facts, last, arbiter);
        if (master.isAnonymous()) {
            warnOfAnonymity();
        } else if (replicasWithin.isPresent()) {
            master.replicas().see(facts);
        }
        masters.checkSettings(facts, name());
        master.heard(facts, masters.evictionOf(facts));
        last = Optional.of(master);
        return master;
    }

    LockBackendException unconfirmed(Master master, Outcome outcome) {
        return new LockBackendException(
                outcome,
                name()
                        + " may have been replaced: no replica, and neither its sentinels, its cluster nor a new connection confirm that"
                        + " it is the master; wait for the failover, or repair them" + master.confirmations.reason(),
                new UnconfirmedMaster());
    }

    private void warnOfAnonymity() {
        if (hasWarned.compareAndSet(false, true)) {
            masters.log.warn(
                    name()
                            + " does not say who it is, so a restart or a failover may lose locks: permit INFO, also in scripts");
        }
    }
}
